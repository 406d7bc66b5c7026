import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { ServerProcess } from '../server-process.mjs';

export const relayCount = 3;
const joinLimit = 60_000;
const secret = `HYPERTOKEN__NETWORK_SECRET=${crypto.randomUUID()}`;

const quote = text => `'${text.replaceAll("'", "'\\''")}'`;

/** Starts relays that let all pages come from one address, and waits until they know each other. */
export async function startRelays(program, count = relayCount, variablesOf = () => []) {
    const relays = [];
    while (relays.length < count) {
        const variables = [secret, 'HYPERTOKEN__RELAY__MAX_CLIENTS_PER_ADDRESS=1000000', ...variablesOf(relays.length)];
        const command = `env ${[...variables, program].map(quote).join(' ')} relay`;
        const join = relays.map(({ port }) => `--join ws://127.0.0.1:${port}`).join(' ');
        relays.push(await ServerProcess.start(`relay ${relays.length + 1}`, `${command} --listen 127.0.0.1:{port} ${join}`));
    }

    const end = Date.now() + joinLimit;
    for (const relay of relays) {
        while (await relaysNamedBy(relay) < Math.min(count, relayCount) - 1) {
            if (Date.now() > end)
                throw new Error(`${relay.name} has not found the others within ${joinLimit / 1000} s`);

            await delay(200);
        }
    }

    return relays;
}

/** Pages can only move to the relays that theirs has named. */
async function relaysNamedBy({ port }) {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/?hypertoken-client=2`);
    try {
        const [welcome] = await once(socket, 'message', { signal: AbortSignal.timeout(joinLimit) });
        return JSON.parse(welcome).relays.filter(address => Number(new URL(address).port) !== port).length;
    } catch {
        // It listens before it takes clients.
        return 0;
    } finally {
        socket.on('error', () => { }).close(1000);
    }
}
