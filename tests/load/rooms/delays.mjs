// Delays are counted in buckets that are 1 % wide, so that millions of deliveries take no memory.
const step = Math.log(1.01);
const shortest = 0.01;
const buckets = 2000;

export const noDelays = () => new Array(buckets).fill(0);

export function addDelay(counts, milliseconds) {
    counts[Math.min(buckets - 1, Math.round(Math.log(Math.max(1, milliseconds / shortest)) / step))]++;
}

/** The milliseconds within which this share of the deliveries came. */
export function quantile(counts, share) {
    let left = share * counts.reduce((sum, count) => sum + count);
    return shortest * Math.exp(step * counts.findIndex(count => (left -= count) <= 0));
}
