export const whole = number => Math.round(number).toLocaleString('en');

export const messages = (count, bytes) => `${whole(count)} ${count === 1 ? 'message' : 'messages'} (${whole(bytes)} bytes)`;

export const print = (label, text) => console.log(`  ${label.padEnd(36)}  ${text}`);

/** Prints counts that must all be zero, and fails the run if one is not. The case goes on, because its other figures still tell. */
export function printFaults(label, counts) {
    const hasFailed = Object.values(counts).some(count => count !== 0);
    print(label, Object.entries(counts).map(([name, count]) => `${whole(count)} ${name}`).join(', ') + (hasFailed ? '  FAILED' : ''));
    if (hasFailed)
        process.exitCode = 1;
}
