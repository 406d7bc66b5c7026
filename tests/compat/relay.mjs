import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { after } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const built = fileURLToPath(new URL('../../src/HyperToken.Node/bin/Release/net11.0/hypertoken', import.meta.url));
const hypertoken = process.env.HYPERTOKEN ?? built;

const releasedPath = `${process.env.RELEASED_PROGRAMS}/9c241c00/hypertoken`;

/** The program of the release that still links with today's, or undefined if .ci/build-released has not built it. */
export const released = existsSync(releasedPath) ? releasedPath : undefined;

// On a busy machine, relays answer each other late. None of these tests waits for a relay to notice that another is dead.
const env = {
    ...process.env,
    HYPERTOKEN__KADEMLIA__PING_TIMEOUT: '20 s',
    HYPERTOKEN__KADEMLIA__QUERY_GIVE_UP: '20 s',
    HYPERTOKEN__LINK__HANDSHAKE_TIMEOUT: '30 s',
    HYPERTOKEN__NETWORK_SECRET: 'the-secret-of-these-relays',
    HYPERTOKEN__RELAY__ROOM_PATIENCE: '5 s',
    HYPERTOKEN__RELAY__SILENCE_LIMIT: '30 s',
};

// The relays of a failed test would keep the run from ending.
const children = [];
after(() => children.forEach(child => child.kill('SIGKILL')));

/** Whether all threads of a process have stopped. Works on Linux only. */
function hasStopped(pid) {
    try {
        return readdirSync(`/proc/${pid}/task`).every(thread => readFileSync(`/proc/${pid}/task/${thread}/stat`, 'utf8').includes(') T '));
    } catch (error) {
        // A thread has ended since the folder was listed.
        if (existsSync(`/proc/${pid}`))
            return false;

        throw error;
    }
}

/** Starts `hypertoken relay` on a free port, and waits until it says that it is there. */
export const startRelay = (...options) => startRelayWith({}, ...options);

/** Does the same with another program, or with settings in further variables. */
export async function startRelayWith({ program = hypertoken, variables }, ...options) {
    const child = spawn(program, ['relay', '--listen', '127.0.0.1:0', '--json', ...options], { env: { ...env, ...variables }, stdio: ['ignore', 'pipe', 'inherit'] });
    children.push(child);
    const ended = once(child, 'exit');
    const events = createInterface({ input: child.stdout });
    const ready = await Promise.race([
        new Promise(resolve => events.on('line', line => line.includes('"event":"ready"') && resolve(JSON.parse(line)))),
        ended.then(([code]) => { throw new Error(`${program} relay ended with exit code ${code}`); }),
    ]);

    return {
        ready,
        async stall() {
            child.kill('SIGSTOP');

            // On a busy machine, threads run for some milliseconds after the signal, which is enough to answer a page.
            while (!hasStopped(child.pid))
                await setImmediate();
        },
        wake: () => child.kill('SIGCONT'),

        /** The relay needs the option `--admin`. */
        drain: () => promisify(execFile)(program, ['drain', ready.admin]),
        async stop(signal = 'SIGTERM') {
            child.kill(signal);
            await ended;
        },
    };
}
