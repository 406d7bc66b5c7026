#!/usr/bin/env node
// Sets a network of peer processes beside its simulation. Each link takes 10 to 100 ms, as in the simulator.
// It needs Linux for its loopback addresses, which allow 250 peers. Two cores are too few for 200.
//   node tests/load/live-and-simulated.mjs [PEERS] [PROGRAM]
import { execFileSync, fork, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const peerCount = Number(process.argv[2] ?? 60);
const program = process.argv[3] ?? fileURLToPath(new URL('../../src/HyperToken.Node/bin/Release/net11.0/hypertoken', import.meta.url));
const broadcasts = 50;

/** Each line takes two descriptors for each link of its peer. */
const linesPerProcess = 25;

const port = 24_100;
const hostOf = number => `127.71.1.${number}`;
const lineOf = number => `127.71.2.${number}`;
const addressOf = number => `ws://${lineOf(number)}:${port}/overlay`;

/** Otherwise each process compiles its code several times. Run .ci/precompile on the program too. */
const env = { ...process.env, DOTNET_TieredCompilation: '0', DOTNET_gcServer: '0' };

const children = [];
const peers = [];
const publishedAt = new Map();
let copies = [];

async function startPeer(number) {
    const join = number > 1 ? ['--join', addressOf(1)] : [];
    const options = ['--listen', `${hostOf(number)}:${port}`, '--advertise', addressOf(number), '--admin', '127.0.0.1:0', '--json', ...join];
    const child = spawn(program, ['peer', ...options], { env, stdio: ['pipe', 'pipe', 'ignore'] });
    children.push(child);
    const admin = await new Promise((resolve, reject) => {
        child.on('error', reject).on('exit', code => reject(new Error(`A peer has ended with code ${code}.`)));
        createInterface(child.stdout).on('line', line => {
            const event = JSON.parse(line);
            if (event.event === 'ready')
                resolve(event.admin);
            else if (event.event === 'message' && publishedAt.has(event.text))
                copies.push({ milliseconds: performance.now() - publishedAt.get(event.text), hops: event.hops });
        });
    });
    peers.push({ child, admin });
}

/** Publishes one message a second at random peers, and waits for the last. */
async function publish(round) {
    publishedAt.clear();
    copies = [];
    for (let number = 0; number < broadcasts; number++) {
        const text = `${round} ${number} `.padEnd(256, '.');
        publishedAt.set(text, performance.now());
        peers[Math.floor(Math.random() * peers.length)].child.stdin.write(`${text}\n`);
        await delay(1000);
    }
}

/** Returns the sums of all peers' counters, by their names in Prometheus. */
async function readCounters() {
    const sums = new Map();
    for (const { admin } of peers) {
        for (const [, name, value] of (await (await fetch(`${admin}metrics`)).text()).matchAll(/^hypertoken_(\w+)(?:\{.*\})? (\S+)$/gm))
            sums.set(name, (sums.get(name) ?? 0) + Number(value));
    }

    return sums;
}

async function measureLive() {
    // The first broadcasts make the runtime load code, and the tables are still being topped up.
    await publish('first');
    await readCounters();
    const start = await readCounters();
    await publish('measured');
    const busy = await readCounters();
    const times = copies.map(copy => copy.milliseconds).sort((one, other) => one - other);
    await delay(broadcasts * 1000);
    const quiet = await readCounters();

    const due = broadcasts * (peerCount - 1);
    const grown = (name, from = start, to = busy) => (to.get(name) - from.get(name)) / due;
    const others = (from, to) => grown('frame_received_total', from, to) - grown('payload_received_total', from, to) - grown('repair_digest_received_total', from, to);
    const percentile = share => times[Math.ceil(share * times.length) - 1];
    return {
        deliveryRate: times.length / due,
        copiesPerPeer: grown('payload_received_total'),
        // Peers have no counter for acknowledgements. What they also send in a quiet minute belongs to no broadcast.
        controlFramesPerPeer: others(start, busy) - others(busy, quiet),
        hops: { avg: copies.reduce((sum, copy) => sum + copy.hops, 0) / copies.length },
        latencyMs: { p50: percentile(0.5), p90: percentile(0.9), p99: percentile(0.99) },
        connections: { avg: busy.get('link_open') / peerCount },
    };
}

function print(name, { deliveryRate, copiesPerPeer, controlFramesPerPeer, hops, latencyMs, connections }) {
    const figures = [copiesPerPeer, controlFramesPerPeer, hops.avg].map(figure => figure.toFixed(2));
    const times = [latencyMs.p50, latencyMs.p90, latencyMs.p99].map(Math.round).join(' / ');
    console.log(`| ${name} | ${(100 * deliveryRate).toFixed(2)} % | ${figures.join(' | ')} | ${times} | ${Math.round(connections.avg)} |`);
}

try {
    const numbers = Array.from({ length: peerCount }, (_, index) => index + 1);
    for (let first = 0; first < peerCount; first += linesPerProcess) {
        const lines = numbers.slice(first, first + linesPerProcess).map(number => `${lineOf(number)}=${hostOf(number)}`);
        children.push(fork(new URL('delay-lines.mjs', import.meta.url), [String(port), ...lines]));
    }

    for (const number of numbers)
        await startPeer(number);

    console.log('| | delivery | copies | control frames | hops | p50 / p90 / p99, ms | links |\n|---|--:|--:|--:|--:|--:|--:|');
    print('live', await measureLive());
} finally {
    children.forEach(child => child.kill('SIGKILL'));
}

const options = ['--peers', peerCount, '--broadcasts', broadcasts, '--rate', 1, '--settle', 1, '--max-links', 128, '--dial-cost', '--json'];
print('simulated', JSON.parse(execFileSync(program, ['simulate', ...options.map(String)]))[0]);
