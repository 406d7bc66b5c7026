import { setTimeout as delay } from 'node:timers/promises';
import { now, secondsSince } from './clock.mjs';
import { print } from './print.mjs';
import { pollPause } from './room.mjs';

/** Kills a relay while pages at all relays broadcast and write, and prints when each kind of damage was last seen. */
export async function killRelay(room, relay, { rate, seconds, senders, hold, patience }) {
    const [, repairs] = await Promise.all([room.speak(2 * seconds * rate, { writes: true }), delay(seconds * 1000).then(async () => {
        const killedAt = now();
        await relay.stop();
        return watch(room, killedAt, hold, patience);
    })]);

    const after = value => value === null ? 'never' : `after ${value.toFixed(1)} s`;
    print(`${relay.name} is killed`, `${senders} pages broadcast and write ${rate} times a second in all, until ${seconds} s after that`);
    print('all have a relay again', after(repairs.away));
    print('lists or counts agree', after(repairs.counts));
    print('states agree', after(repairs.states));
    print('all broadcasts have come', after(repairs.deliveries));
}

/**
 * Returns for each kind of damage the seconds since which it is gone, or null. Lists are right until the other relays give up the
 * dead one, which may be long after its pages have moved. So the first agreement does not count unless it holds.
 */
async function watch(room, killedAt, hold, patience) {
    const repairs = {};
    for (; ; await delay(pollPause)) {
        const damage = { ...await room.disagreements(), deliveries: await room.undelivered() };
        const seconds = secondsSince(killedAt);
        for (const [kind, count] of Object.entries(damage))
            repairs[kind] = count > 0 ? null : repairs[kind] ?? seconds;

        const times = Object.values(repairs);
        if (times.includes(null) ? seconds > patience : seconds >= Math.max(...times) + hold)
            return repairs;
    }
}
