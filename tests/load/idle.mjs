#!/usr/bin/env node
// Measures what idle processes cost: a peer, a relay and nats-server, each alone, and three peers that are linked. All run at the same time.
//   node tests/load/idle.mjs [SECONDS] [PROGRAM]
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { ServerProcess } from './server-process.mjs';

const seconds = Number(process.argv[2] ?? 60);
const program = process.argv[3] ?? fileURLToPath(new URL('../../src/HyperToken.Node/bin/Release/net11.0/hypertoken', import.meta.url));
const field = (file, name) => Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(readFileSync(file, 'latin1'))[1]);

/** How often each thread has gone to sleep. Threads that end between two calls are not counted. */
const sleepsOf = ({ child }) => new Map(readdirSync(`/proc/${child.pid}/task`).map(thread => [thread, field(`/proc/${child.pid}/task/${thread}/status`, 'voluntary_ctxt_switches')]));

try {
    const listen = '--listen 127.0.0.1:{port}';
    const first = await ServerProcess.start('peer, linked to two others', `${program} peer ${listen}`);
    for (const name of ['second', 'third'])
        await ServerProcess.start(name, `${program} peer ${listen} --join 127.0.0.1:${first.port}`);

    const servers = [
        await ServerProcess.start('peer', `${program} peer ${listen}`),
        first,
        await ServerProcess.start('relay', `${program} relay ${listen}`),
        await ServerProcess.start('nats-server', 'nats-server --addr 127.0.0.1 --port {port}'),
    ];

    // Until then the runtime still compiles, and the process has not given back the memory of its start.
    await delay(seconds * 1000);
    const before = servers.map(server => ({ cpu: server.cpuSeconds, sleeps: sleepsOf(server) }));
    await delay(seconds * 1000);
    console.log('| idle | CPU, % of a core | wake-ups a second | resident, MiB | without shared files, MiB |\n|---|--:|--:|--:|--:|');
    for (const [index, server] of servers.entries()) {
        const cpu = 100 * (server.cpuSeconds - before[index].cpu) / seconds;
        const wakeUps = [...sleepsOf(server)].reduce((sum, [thread, count]) => sum + count - (before[index].sleeps.get(thread) ?? 0), 0) / seconds;
        const [resident, files] = ['VmRSS', 'RssFile'].map(name => field(`/proc/${server.child.pid}/status`, name) / 1024);
        console.log(`| ${server.name} | ${cpu.toFixed(2)} | ${wakeUps.toFixed(1)} | ${resident.toFixed(0)} | ${(resident - files).toFixed(0)} |`);
    }
} finally {
    ServerProcess.killAll();
}
