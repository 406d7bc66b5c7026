import { median } from '../measure.mjs';
import { now, secondsSince } from './clock.mjs';
import { quantile } from './delays.mjs';
import { startHub } from './hub.mjs';
import { print, whole } from './print.mjs';
import { Room } from './room.mjs';

/** The same load on the relays and on a SignalR group, in turns, so that whatever else the machine does meets both. */
export async function cpu(relays, settings) {
    const hub = await startHub();
    try {
        const ours = await prepare('relays', relays, settings, { hasList: true });
        const rival = await prepare('SignalR', [hub], settings, { isHub: true });
        print('load', `${settings.senders} senders, ${settings.rate} broadcasts of 100 bytes a second in all, `
            + `${whole(settings.rate * (settings.members - 1))} deliveries a second`);

        for (let round = 0; round < settings.rounds; round++) {
            for (const subject of round % 2 === 0 ? [ours, rival] : [rival, ours]) {
                subject.rounds.push(await measureRound(subject, settings));
                printFigures(`round ${round + 1}, ${subject.name}`, name => subject.rounds[round][name]);
            }
        }

        await printResult(ours, rival);
    } finally {
        await hub.stop();
    }
}

async function prepare(name, servers, settings, kind) {
    const room = await Room.open(servers, settings, { code: 'LOAD', ...kind });
    await room.growTo(settings.members);
    await room.agreed();
    await room.speak(settings.warmUp * settings.rate);
    await room.agreed();
    return { name, servers, room, rounds: [] };
}

async function measureRound({ servers, room }, { seconds, rate, workers }) {
    const serverSeconds = () => servers.reduce((sum, server) => sum + server.cpuSeconds, 0);
    await room.workers.ask('takeDelays');
    const before = { own: await room.workers.sum('cpuSeconds'), servers: serverSeconds(), due: room.due, at: now() };
    await room.speak(seconds * rate);
    await room.agreed();

    const micros = (serverSeconds() - before.servers) * 1e6 / (room.due - before.due);
    const busy = (await room.workers.sum('cpuSeconds') - before.own) / secondsSince(before.at) / workers;
    const delays = await room.workers.sum('takeDelays');
    return { micros, busy, p50: quantile(delays, 0.5), p99: quantile(delays, 0.99) };
}

/** If the workers are busy nearly all the time, the delay is theirs and not the server's. */
function printFigures(label, figure) {
    print(label, `${figure('micros').toFixed(2)} µs of CPU a delivery; delay p50 ${figure('p50').toFixed(1)} ms, `
        + `p99 ${figure('p99').toFixed(1)} ms; workers ${whole(figure('busy') * 100)} % busy`);
}

async function printResult(ours, rival) {
    for (const { name, rounds } of [ours, rival])
        printFigures(`median, ${name}`, figure => median(rounds.map(round => round[figure])));

    for (const [figure, label] of [['micros', 'CPU a delivery'], ['p50', 'delay p50'], ['p99', 'delay p99']]) {
        const ratios = ours.rounds.map((round, i) => round[figure] / rival.rounds[i][figure]);
        print(`relays ÷ SignalR, ${label}`, `median ${median(ratios).toFixed(2)}, worst ${Math.max(...ratios).toFixed(2)}`);
    }

    for (const { name, room } of [ours, rival]) {
        await room.printDeliveries(`${name}, ${whole(room.due)} deliveries`);
        await room.printAgreement();
    }
}
