#!/usr/bin/env node
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { measure } from './measure.mjs';
import { NatsClient } from './nats-client.mjs';
import { printTable } from './report.mjs';
import { ServerProcess } from './server-process.mjs';
import { WebSocketClient } from './websocket-client.mjs';

const help = `relay-load: how much a HyperToken relay carries, and what it costs

  npm install && node relay-load.mjs [options]

Clients in one process connect to a relay; each message of one goes to all others. The same is done with a plain
broadcast server on Node's ws library (node-relay.mjs) and with nats-server over NATS's own protocol, in turns.
Figures are medians of the rounds. Processor time and memory are the server's, as /proc tells them.

  under load    as many messages as get through: the next is sent when an earlier one has reached everybody
  at a rate     so many messages a second, however fast the server is: time from sending to each delivery
  stuck reader  messages of 10,000 bytes, and one client more that never reads: what the server then holds at most

Options:
  --clients N,N     clients connected                                    10,100,500
  --servers A,B     which of relay, node, nats                           relay,node,nats
  --relay COMMAND   starts the relay; {port} is the port to listen on    this repository's release build
  --also NAME=COMMAND  one more server of HyperToken's protocol; may be repeated
  --rounds N        measurements of each kind and server                 3
  --seconds N       length of one measurement                            3
  --warm-up N       seconds under load before the first                  5
  --rate N          messages a second for the latencies                  100
  --senders N       clients that send, one after the other                all
  --in-flight N     deliveries on their way at once under load           50000
  --size N          bytes of a message, 60 to 60000                      200
  --json            every round's figures too, as one JSON object
  --help

Example: node relay-load.mjs --clients 100 --rounds 5 --json > figures.json
`;

const folder = dirname(fileURLToPath(import.meta.url));
const built = join(folder, '../../src/HyperToken.Node/bin/Release/net11.0/hypertoken');

const options = {
    clients: { type: 'string', default: '10,100,500' },
    servers: { type: 'string', default: 'relay,node,nats' },
    relay: { type: 'string' },
    also: { type: 'string', multiple: true, default: [] },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '5' },
    rate: { type: 'string', default: '100' },
    senders: { type: 'string' },
    'in-flight': { type: 'string', default: '50000' },
    size: { type: 'string', default: '200' },
    json: { type: 'boolean', default: false },
    help: { type: 'boolean', short: 'h', default: false },
};

function number(text, name, least, most = 1e6) {
    const value = Number(text);
    if (!(value >= least && value <= most))
        throw new Error(`--${name}: "${text}" is not a number from ${least} to ${most}`);

    return value;
}

function relayCommand(command) {
    if (command === undefined && !existsSync(built))
        throw new Error(`${built} is missing.\nBuild it (dotnet build src/HyperToken.Node -c Release), or name another by --relay.`);

    return command ?? `${built} relay --listen 127.0.0.1:{port} --rate-limit off`;
}

function serversOf(values) {
    const known = {
        relay: () => ({ Client: WebSocketClient, command: relayCommand(values.relay) }),
        node: () => ({ Client: WebSocketClient, command: `"${process.execPath}" "${join(folder, 'node-relay.mjs')}" {port}` }),
        nats: () => ({ Client: NatsClient, command: 'nats-server -a 127.0.0.1 -p {port}' }),
    };

    const chosen = values.servers.split(',').filter(name => name !== '').map(name => {
        if (!(name in known))
            throw new Error(`--servers: "${name}" is none of ${Object.keys(known).join(', ')}`);

        return { name, ...known[name]() };
    });

    const others = values.also.map(text => {
        const [name, ...command] = text.split('=');
        if (command.length === 0)
            throw new Error(`--also: "${text}" is not NAME=COMMAND`);

        return { name, Client: WebSocketClient, command: command.join('=') };
    });

    return [...chosen, ...others];
}

async function main() {
    const { values } = parseArgs({ options });
    if (values.help) {
        process.stdout.write(help);
        return;
    }

    const settings = {
        rounds: number(values.rounds, 'rounds', 1),
        seconds: number(values.seconds, 'seconds', 0.5),
        warmUp: number(values['warm-up'], 'warm-up', 0),
        rate: number(values.rate, 'rate', 1, 1000),
        senders: values.senders === undefined ? undefined : number(values.senders, 'senders', 1),
        inFlight: number(values['in-flight'], 'in-flight', 1),
        size: number(values.size, 'size', 60, 60_000),
    };
    const sizes = values.clients.split(',').map(text => number(text, 'clients', 2, 10_000));
    const servers = serversOf(values);
    const results = [];
    for (const clients of sizes) {
        const result = await measure(servers, clients, settings, text => process.stderr.isTTY && process.stderr.write(`\r\x1b[K${text}`));
        results.push(result);
        if (!values.json)
            printTable(result, settings);
    }

    if (values.json)
        console.log(JSON.stringify({ cores: availableParallelism(), ...settings, results }, null, 1));
}

for (const event of ['uncaughtException', 'unhandledRejection', 'SIGINT', 'SIGTERM']) {
    process.on(event, error => {
        ServerProcess.killAll();
        console.error(`\nrelay-load: ${error.message ?? error}`);
        process.exit(1);
    });
}

await main();
