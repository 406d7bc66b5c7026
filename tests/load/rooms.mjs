#!/usr/bin/env node
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { cpu } from './rooms/cpu.mjs';
import { crowd } from './rooms/crowd.mjs';
import { kept } from './rooms/kept.mjs';
import { list } from './rooms/list.mjs';
import { lobby } from './rooms/lobby.mjs';
import { startRelays } from './rooms/relays.mjs';
import { Room } from './rooms/room.mjs';
import { stop } from './rooms/stop.mjs';
import { tables } from './rooms/tables.mjs';
import { ServerProcess } from './server-process.mjs';

const help = `rooms: what large rooms and many rooms cost, and whether they survive the death of a relay

  npm install && node rooms.mjs [options] [crowd] [list] [cpu] [kept] [tables] [stop] [lobby]

Each case starts relays, and pages with the relays' hypertoken.js. Without a name, the first three cases run.

  crowd   a room without a member list: time to enter, messages for a broadcast and a write; then a relay is killed
  list    a room with me, state and member list: time to enter, messages when one comes or leaves; then a relay is killed
  cpu     processor time per delivery and delay, in turns with a group of ASP.NET Core SignalR (needs the .NET SDK)
  kept    rooms of 10 KB without members, in temporary folders: memory, and the time to open one, also after a restart
  tables  rooms of four: processor time, memory and delay
  stop    rooms of ten: what it costs to enter; then a relay gets SIGTERM, and nobody may get the event left
  lobby   clients of the original protocol in one lobby: frames and bytes to fill it, and after a relay is killed

The exit code is 1 if a delivery is lost, repeated or out of order, if a page gets the event missed or error, or if lists or
states disagree. Times and costs are only printed. Counts of messages leave out the periodic reports and echoes.

Options:
  --program PATH  the hypertoken command. If there are several, each case runs    this repository's release build
                  with each of them
  --members N     members of the room, or of all rooms                            10000 for crowd, stop and lobby, else 1000
  --announced N   lobby: relay.max-local-presence                                 1000000
  --rooms N       kept, tables: rooms                                             100000 for kept, else 1500
  --written N     kept: rooms that pages write; the others begin as files         1000
  --relays N      kept, tables: relays                                            9 for tables, else 3
  --memory N      kept: MiB for each relay. The case fails if one takes more      512
  --small N       list: members of the smaller room that a newcomer enters        100
  --at-once N     pages that are entering at the same time                        50 for kept and tables, else 500
  --workers N     processes with pages, besides that of the senders               2
  --senders N     pages that send, spread over the relays                         10 for cpu, else 6
  --rate N        broadcasts a second, of all senders together                    50 for cpu and stop, 300 for tables, else 6
  --seconds N     how long they send: in a round, or before and after the kill    5 for cpu, 15 for tables and stop, else 3
  --hold N        seconds for which all must still agree after the kill           40
  --no-kill       kills no relay
  --rounds N      cpu: rounds for each server                                     5
  --warm-up N     cpu, tables: seconds under load before measuring                15
  --patience N    seconds after which waiting counts as a failure                 120
  --help

Example: node rooms.mjs list --members 200 --small 20
`;

const built = fileURLToPath(new URL('../../src/HyperToken.Node/bin/Release/net11.0/hypertoken', import.meta.url));

/** The least value of each option, and its default. */
const numbers = {
    members: [3, 1000], small: [2, 100], 'at-once': [1, 500], workers: [1, 2], senders: [1, 6], rate: [1, 6],
    seconds: [1, 3], hold: [0, 40], rounds: [1, 5], 'warm-up': [0, 15], patience: [1, 120],
    rooms: [1, 1500], written: [0, 1000], relays: [1, 3], memory: [128, 512], announced: [0, 1_000_000],
};

const inOneRoom = run => async (start, settings) => {
    console.log(`${settings.members.toLocaleString('en')} members at three relays`);
    await run(await start(), settings);
};

const cases = {
    crowd: { run: inOneRoom(crowd), defaults: { members: 10_000 } },
    list: { run: inOneRoom(list), defaults: {} },
    cpu: { run: inOneRoom(cpu), defaults: { senders: 10, rate: 50, seconds: 5 } },
    kept: { run: kept, defaults: { rooms: 100_000, 'at-once': 50 } },
    tables: { run: tables, defaults: { relays: 9, 'at-once': 50, rate: 300, seconds: 15 } },
    stop: { run: stop, defaults: { members: 10_000, rate: 50, seconds: 15 } },
    lobby: { run: lobby, defaults: { members: 10_000 } },
};

function settingsOf(name, values) {
    if (!Object.hasOwn(cases, name))
        throw new Error(`"${name}" is none of ${Object.keys(cases).join(', ')}`);

    const settings = { kills: !values['no-kill'] };
    for (const [option, [least, usual]] of Object.entries(numbers)) {
        const value = Number(values[option] ?? cases[name].defaults[option] ?? usual);
        if (!Number.isInteger(value) || value < least)
            throw new Error(`--${option}: "${values[option]}" is not a whole number of at least ${least}`);

        settings[option.replace(/-(.)/, (_, letter) => letter.toUpperCase())] = value;
    }

    return { ...settings, senders: Math.min(settings.senders, settings.members), small: Math.min(settings.small, settings.members) };
}

async function main() {
    const { values, positionals } = parseArgs({
        allowPositionals: true,
        options: {
            ...Object.fromEntries(Object.keys(numbers).map(option => [option, { type: 'string' }])),
            program: { type: 'string', multiple: true, default: [built] },
            'no-kill': { type: 'boolean' },
            help: { type: 'boolean', short: 'h' },
        },
    });
    if (values.help)
        return process.stdout.write(help);

    const chosen = (positionals.length > 0 ? positionals : ['crowd', 'list', 'cpu']).map(name => [name, settingsOf(name, values)]);
    const missing = values.program.find(program => !existsSync(program));
    if (missing)
        throw new Error(`${missing} is missing.\nBuild it (dotnet build src/HyperToken.Node -c Release), or use --program.`);

    for (const [name, settings] of chosen) {
        for (const program of values.program) {
            process.stdout.write(values.program.length > 1 ? `\n${name} with ${program}: ` : `\n${name}: `);
            await runCase(cases[name], program, settings);
        }
    }
}

async function runCase({ run }, program, settings) {
    let relays = [];
    const start = async (...options) => relays = await startRelays(program, ...options);
    try {
        await run(start, settings);
    } catch (error) {
        console.log(`  FAILED: ${error.message}`);
        process.exitCode = 1;
    }

    await Room.closeAll();
    await Promise.all(relays.map(relay => relay.stop()));
}

// Workers end by themselves when this process is gone.
for (const event of ['uncaughtException', 'unhandledRejection', 'SIGINT', 'SIGTERM']) {
    process.on(event, error => {
        ServerProcess.killAll();
        console.error(`\nrooms: ${error.message ?? error}`);
        process.exit(1);
    });
}

await main();

// After a failure, relays or pages may be left.
ServerProcess.killAll();
process.exit();
