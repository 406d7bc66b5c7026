import { setTimeout as delay } from 'node:timers/promises';
import { now, secondsSince } from './clock.mjs';
import { print, printFaults, whole } from './print.mjs';
import { pollPause } from './room.mjs';
import { Workers } from './workers.mjs';

const seats = 10;

/** Many pages enter rooms of ten, which span all relays. Then one relay gets SIGTERM while some pages broadcast. */
export async function stop(start, settings) {
    const rooms = Math.ceil(settings.members / seats);
    console.log(`${whole(rooms * seats)} pages in rooms of ten at three relays`);
    const relays = await start();
    const workers = new Workers(settings.workers);
    try {
        await workers.ask('prepare', { code: 'TEN', hasList: true, seats, senders: seats, ports: relays.map(({ port }) => port) });
        await enter(workers, relays, rooms, settings);
        await stopRelay(workers, relays[0], rooms, settings);
    } finally {
        await workers.stop();
    }
}

async function enter(workers, relays, rooms, { workers: count, atOnce, patience }) {
    const pages = rooms * seats;
    const relaySeconds = () => relays.reduce((sum, relay) => sum + relay.cpuSeconds, 0);
    const [began, before] = [now(), relaySeconds()];
    const { ready } = await workers.sum('enter', worker => ({
        indexes: Array.from({ length: pages }, (_, index) => index).filter(index => index % count === worker),
        atOnce: Math.ceil(atOnce / count),
        state: {},
        patience,
    }));
    if (ready < pages)
        throw new Error(`${whole(ready)} of ${whole(pages)} are ready after ${patience} s`);

    print('all are ready', `after ${secondsSince(began).toFixed(1)} s`);
    await untilQuiet(workers, patience);
    const { sent, received } = await workers.sum('traffic');
    print('each page has cost the relays', `${((relaySeconds() - before) * 1000 / pages).toFixed(1)} ms of processor time`);
    print('messages of each page', `${(sent / pages).toFixed(1)} sent, ${(received / pages).toFixed(1)} received`);
}

async function stopRelay(workers, relay, rooms, { rate, seconds, patience }) {
    await workers.ask('forgetTraffic');
    const began = now();
    const turns = Array.from({ length: rate * seconds }, (_, i) => {
        const [room, round] = [i % rooms, Math.floor(i / rooms)];
        return { sender: room * seats, seat: 0, number: round + 1, at: began + i * 1000 / rate };
    });
    const speaking = workers.ask('speak', turns);
    await relay.stop('SIGTERM');
    print(`${relay.name} gets SIGTERM, and ends`, `after ${secondsSince(began).toFixed(1)} s`);
    await untilAgreed(workers, patience);
    print('all are in their rooms', `after ${secondsSince(began).toFixed(1)} s`);
    await speaking;
    await untilQuiet(workers, patience);

    const { delivered, twice, outOfOrder, missed, errors, left } = await workers.sum('tally');
    const due = turns.length * (seats - 1);
    print('dials', whole((await workers.sum('traffic')).dials));
    printFaults('events', { left, missed, errors });
    printFaults(`of ${whole(due)} deliveries`, { lost: due - delivered, twice, 'out of order': outOfOrder });
}

async function untilAgreed(workers, patience) {
    for (const began = now(); secondsSince(began) < patience; await delay(pollPause)) {
        if (!Object.values(await workers.sum('disagreements', { size: seats, state: {} })).some(Boolean))
            return;
    }

    throw new Error(`the members do not agree after ${patience} s`);
}

/** Waits for longer than a link's first time-out, so that the counts include what pages repeat. */
async function untilQuiet(workers, patience) {
    const traffic = async () => JSON.stringify(await workers.sum('traffic'));
    for (const began = now(); secondsSince(began) < patience;) {
        const before = await traffic();
        await delay(3000);
        if (before === await traffic())
            return untilAgreed(workers, patience);
    }

    throw new Error(`the pages do not fall silent within ${patience} s`);
}
