// Pages that write to kept rooms, and leave them. A write counts once a second page has received it, and then gets a line in LOG.
//   rooms.mjs fill LOG RELAY…     creates 600 rooms of 30 KB
//   rooms.mjs write LOG RELAY…    creates further rooms, and adds keys to the earlier ones, until SIGTERM
//   rooms.mjs check LOG RELAY…    opens each room, and compares it with LOG
import { createHash } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { HyperToken } from '../../src/HyperToken.Relay/Browser/hypertoken.js';

const ROOMS = 600;
const TIMEOUT = 60_000;
const [verb, log, ...relays] = process.argv.slice(2);

/** The keys that each room must have. */
const written = new Map();
const faults = [];

/** The relays also advertise names, which do not exist on the testbed. */
class TestbedSocket extends WebSocket {
    constructor(url) {
        if (!relays.some(relay => new URL(relay).host === new URL(url).host))
            throw new Error(`${url} is not on the testbed.`);

        super(url);
    }
}

const pick = items => items[Math.floor(Math.random() * items.length)];
const remember = (room, key) => written.set(room, [...written.get(room) ?? [], key]);
const valueOf = (room, key) => createHash('shake256', { outputLength: key === 'first' ? 15_000 : 50 }).update(room + key).digest('hex');

async function until(isDone, what) {
    for (const end = Date.now() + TIMEOUT; !isDone(); await sleep(10)) {
        if (Date.now() > end)
            throw new Error(`${what}: not within ${TIMEOUT / 1000} s`);
    }
}

/** Opens a page in a room, and records a fault if it lacks an earlier write at the moment when it is ready. */
async function visit(room, use) {
    const keys = written.get(room) ?? [];
    const page = new HyperToken(pick(relays), { room, relays, keepState: 3_600_000, WebSocket: TestbedSocket });
    try {
        let isReady = false;
        page.ready.then(() => isReady = true, error => faults.push(`${room} refuses a page: ${error.message}`));
        await until(() => isReady, `entering ${room}`);
        const lacking = keys.filter(key => page.state[key] !== valueOf(room, key));
        if (lacking.length > 0)
            faults.push(`${new Date().toISOString()} ${room} opens without ${lacking.join(', ')}`);

        await use?.(page);
    } finally {
        page.close();
    }
}

const write = (room, key) => visit(room, writer => visit(room, async witness => {
    writer.state[key] = valueOf(room, key);
    await until(() => witness.state[key] === valueOf(room, key), `the write of ${key} in ${room}`);
    remember(room, key);
    appendFileSync(log, `${room} ${key}\n`);
}));

/** Several at a time, because each visit mostly waits. */
async function forEach(items, action) {
    const queue = items.values();
    await Promise.all(Array.from({ length: 8 }, async () => {
        for (const item of queue)
            await action(item);
    }));
}

const verbs = {
    fill: () => forEach(Array.from({ length: ROOMS }, (_, index) => `BEFORE${index}`), room => write(room, 'first')),

    async write() {
        let isStopped = false;
        process.on('SIGTERM', () => isStopped = true);
        for (let round = 0; !isStopped; round++)
            await Promise.all([write(`DURING${round}`, 'first'), write(pick([...written.keys()]), `key${round}`), sleep(200)]);
    },

    async check() {
        await forEach([...written.keys()], visit);
        const later = [...written.values()].flat().length - ROOMS;
        console.log(`${written.size - faults.length} of ${written.size} kept rooms are whole, with ${later} writes during the replacement`);
    },
};

readFileSync(log, 'utf8').split('\n').filter(Boolean).forEach(line => remember(...line.split(' ')));
await verbs[verb]();
faults.slice(0, 20).forEach(fault => console.error(fault));
process.exit(faults.length === 0 ? 0 : 1);
