import { setTimeout as delay } from 'node:timers/promises';
import { describeTimes, forEachIndex, pageOpener, peakMebibytes, within } from './many.mjs';
import { print } from './print.mjs';

const seats = 4;

/** Many rooms of four, whose pages share a relay. */
export async function tables(start, { rooms, relays: count, atOnce, rate, seconds, warmUp, patience }) {
    console.log(`${rooms.toLocaleString('en')} rooms of four at ${count} relays`);
    const relays = await start(count);
    const open = await pageOpener(relays);
    const cpuSeconds = () => relays.reduce((sum, relay) => sum + relay.cpuSeconds, 0);
    const pages = [];
    let [delays, sent, faults] = [[], 0, 0];

    const began = Date.now();
    await forEachIndex(rooms * seats, atOnce, index => {
        const table = Math.floor(index / seats);
        const page = pages[index] = open(relays[table % count], { room: `TABLE-${table}`, me: { name: `Player ${index}` } });
        let round = 0;
        page.addEventListener('message', ({ detail: { payload } }) => {
            delays.push(performance.now() - payload.at);
            faults += payload.round === round++ ? 0 : 1;
        });
        ['missed', 'error'].forEach(type => page.addEventListener(type, () => faults++));
        return within(patience, `page ${index} is ready`, page.ready);
    });
    print('all are ready', `after ${((Date.now() - began) / 1000).toFixed(1)} s`);

    await within(warmUp + patience, 'all broadcasts arrive', play(warmUp));
    const before = cpuSeconds();
    await within(seconds + patience, 'all broadcasts arrive', play(seconds));
    print('processor time', `${((cpuSeconds() - before) * 1000 / (rate * seconds)).toFixed(2)} ms a broadcast, of all relays together`);
    print('delay', describeTimes(delays));
    print('peak resident memory', `${peakMebibytes(relays).join(', ')} MiB`);
    pages.forEach(page => page.close());
    if (faults > 0)
        throw new Error(`${faults} errors, or deliveries that were missed, repeated or out of order`);

    async function play(duration) {
        delays = [];
        for (let turn = 0, from = performance.now(); turn < rate * duration; turn++, sent++) {
            const early = from + turn * 1000 / rate - performance.now();
            if (early > 0)
                await delay(early);

            pages[sent % rooms * seats].broadcast('move', { round: Math.floor(sent / rooms), at: performance.now() });
        }

        while (delays.length < rate * duration * (seats - 1))
            await delay(20);
    }
}
