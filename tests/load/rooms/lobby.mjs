import { setTimeout as delay } from 'node:timers/promises';
import { WebSocketClient } from '../websocket-client.mjs';
import { now, secondsSince } from './clock.mjs';
import { forEachIndex } from './many.mjs';
import { print, whole } from './print.mjs';
import { relayCount } from './relays.mjs';

/** Longer than a relay's silence limit, after which the others report a dead relay's clients. */
const quietSeconds = 8;

const ignoreMessages = { count() { }, afterRead() { } };

/** Clients of the original protocol fill one lobby. Then a relay is killed, and its clients connect to the others. */
export async function lobby(start, { members, atOnce, announced, patience }) {
    console.log(`${whole(members)} original clients in one lobby at three relays`);
    const relays = await start(relayCount, () => [`HYPERTOKEN__RELAY__MAX_LOCAL_PRESENCE=${announced}`]);
    print('max-local-presence', whole(announced));
    const clients = [];
    const total = () => clients.reduce(
        (sum, { received, socket }) => ({ frames: sum.frames + received, bytes: sum.bytes + socket.bytesRead }), { frames: 0, bytes: 0 });

    try {
        await measure('the lobby fills', () => connect(members, relays));
        await measure(`${relays[0].name} is killed`, async () => {
            await relays[0].stop();
            await connect(Math.ceil(members / relays.length), relays.slice(1));
        });
    } finally {
        clients.forEach(client => client.end('the case has ended'));
    }

    function connect(count, targets) {
        return forEachIndex(count, atOnce, async index => {
            const client = new WebSocketClient(targets[index % targets.length].port, ignoreMessages);
            clients.push(client);
            for (const began = now(); !client.isReady; await delay(20)) {
                if (client.ended || secondsSince(began) > patience)
                    throw new Error(`a client is not welcomed: ${client.ended ?? `no answer within ${patience} s`}`);
            }
        });
    }

    async function measure(label, act) {
        const before = total();
        await act();
        for (let frames; frames !== total().frames; await delay(quietSeconds * 1000))
            frames = total().frames;

        const { frames, bytes } = total();
        print(label, `${whole(frames - before.frames)} frames, ${whole((bytes - before.bytes) / 1e6)} MB`);
    }
}
