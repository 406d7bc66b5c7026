// What the cases with many rooms share. Their pages live in this process.
import { WebSocket } from 'ws';
import { downloadModule } from './page.mjs';

/** Returns a function that opens a page at a relay. */
export async function pageOpener(relays) {
    const HyperToken = await downloadModule(relays[0].port);
    return ({ port }, options) => new HyperToken(`ws://127.0.0.1:${port}`, { direct: false, WebSocket, ...options });
}

/** Runs an action for each index below the count. */
export async function forEachIndex(count, atOnce, act) {
    let next = 0;
    await Promise.all(Array.from({ length: atOnce }, async () => {
        while (next < count)
            await act(next++);
    }));
}

export function within(seconds, what, promise) {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`not within ${seconds} s: ${what}`)), seconds * 1000);
        promise.then(resolve, reject).finally(() => clearTimeout(timer));
    });
}

export function describeTimes(times) {
    const sorted = times.toSorted((one, other) => one - other);
    const at = share => `${sorted[Math.ceil(share * sorted.length) - 1].toFixed(1)} ms`;
    return `median ${at(0.5)}, p99 ${at(0.99)}, worst ${at(1)} of ${times.length.toLocaleString('en')}`;
}

export const peakMebibytes = relays => relays.map(relay => Math.round(relay.peakMegabytes * 1e6 / 2 ** 20));
