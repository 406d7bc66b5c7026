import { spawn } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

const ticksPerSecond = 100;
const startLimit = 30_000;

/** A server under measurement, and what the system says it has used. */
export class ServerProcess {
    static #running = new Set();

    /** Starts a command in which `{port}` stands for the port it is to listen on, and waits until it does. */
    static async start(name, command) {
        const port = await freePort();
        const child = spawn('sh', ['-c', `exec ${command.replaceAll('{port}', port)}`], { stdio: ['ignore', 'pipe', 'pipe'] });
        const server = new ServerProcess(name, port, child);
        this.#running.add(server);
        await server.#listening();
        return server;
    }

    /** Ends all that still run: for when the measurement itself fails. */
    static killAll() {
        for (const server of this.#running)
            server.child.kill('SIGKILL');
    }

    #said = '';
    #threadSeconds = new Map();
    #unseenSeconds = 0;

    constructor(name, port, child) {
        this.name = name;
        this.port = port;
        this.child = child;
        for (const stream of [child.stdout, child.stderr])
            stream.on('data', text => { this.#said = (this.#said + text).slice(-2000); });
    }

    get hasEnded() {
        return this.child.exitCode !== null || this.child.signalCode !== null;
    }

    /**
     * Processor time used so far, in seconds, of all its threads. A quiet server uses only a few of the ticks in which Linux reports a process's
     * time, so this adds up the threads' nanoseconds. The ticks supply the time of threads that have ended since the last call.
     */
    get cpuSeconds() {
        const stat = this.#proc('stat');
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        const atLeast = (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
        const seen = this.#sumOfThreads();
        this.#unseenSeconds = Math.max(this.#unseenSeconds, atLeast - seen);
        return seen + this.#unseenSeconds;
    }

    /** The most memory it has held since `forgetPeak`, in MB. */
    get peakMegabytes() {
        return Number(/VmHWM:\s+(\d+)/.exec(this.#proc('status'))[1]) * 1024 / 1e6;
    }

    forgetPeak() {
        writeFileSync(`/proc/${this.child.pid}/clear_refs`, '5');
    }

    async stop(signal = 'SIGKILL') {
        if (!this.hasEnded) {
            this.child.kill(signal);
            await once(this.child, 'exit');
        }

        ServerProcess.#running.delete(this);
    }

    #sumOfThreads() {
        for (const thread of readdirSync(`/proc/${this.child.pid}/task`)) {
            try {
                this.#threadSeconds.set(thread, parseInt(this.#proc(`task/${thread}/schedstat`)) / 1e9);
            } catch (error) {
                // The thread has just ended, or this kernel keeps no such figures.
                if (error.code !== 'ENOENT' && error.code !== 'ESRCH')
                    throw error;
            }
        }

        return [...this.#threadSeconds.values()].reduce((sum, seconds) => sum + seconds, 0);
    }

    #proc(file) {
        if (this.hasEnded)
            throw new Error(`server "${this.name}" has ended: ${this.#said.trim()}`);

        return readFileSync(`/proc/${this.child.pid}/${file}`, 'latin1');
    }

    async #listening() {
        for (const start = Date.now(); Date.now() - start < startLimit; await delay(50)) {
            if (this.hasEnded)
                throw new Error(`server "${this.name}" did not start: ${this.#said.trim() || `exit code ${this.child.exitCode}`}`);

            if (await accepts(this.port))
                return;
        }

        throw new Error(`server "${this.name}" did not listen on port ${this.port} within ${startLimit / 1000} s: ${this.#said.trim()}`);
    }
}

async function freePort() {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address();
    server.close();
    await once(server, 'close');
    return port;
}

function accepts(port) {
    return new Promise(resolve => {
        const socket = connect({ host: '127.0.0.1', port });
        socket.on('connect', () => { socket.destroy(); resolve(true); });
        socket.on('error', () => resolve(false));
    });
}
