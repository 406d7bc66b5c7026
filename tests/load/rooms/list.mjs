import { killRelay } from './kill.mjs';
import { messages, print, printFaults, whole } from './print.mjs';
import { Room } from './room.mjs';

const state = { score: 41, title: 'A quiz', board: Array.from({ length: 20 }, (_, i) => ({ card: i, isOpen: false })) };

/** A room with `me`, state and member list. A small room first shows whether the cost of a newcomer grows with the size. */
export async function list(relays, settings) {
    const small = await fill(relays, settings, 'SMALL', settings.small);
    await comeAndGo(small);
    await small.printDeliveries('in the small room');
    await small.printAgreement();

    // Pages that vanish without a goodbye would keep the relays busy during the next measurement.
    while (small.size > 0)
        await small.dismissLast();

    const room = await fill(relays, settings, 'LARGE', settings.members);
    await small.close();
    await comeAndGo(room);
    if (settings.kills)
        await killRelay(room, relays[0], settings);

    await room.printDeliveries();
    await room.printAgreement();
}

async function fill(relays, settings, code, size) {
    const room = await Room.open(relays, settings, { code, hasList: true, hasMe: true });
    await room.growTo(1);
    await room.write(0, state);
    await room.settled();

    const { seconds, withoutState } = await room.growTo(size);
    printFaults(`${whole(size)} are ready after ${seconds.toFixed(1)} s`, { 'without the state': withoutState });
    print('all have the whole list', `${(await room.agreed()).toFixed(1)} s later`);
    await room.settled();
    return room;
}

async function comeAndGo(room) {
    const { size } = room;
    const ofOthers = ({ others }) =>
        `the others get ${messages(others.received, others.receivedBytes)} and send ${messages(others.sent, others.sentBytes)}`;

    let entry;
    const coming = await room.trafficOf(size, async () => entry = await room.growTo(size + 1));
    const { sent, sentBytes, received, receivedBytes } = coming.own;
    printFaults(`one more is ready after ${entry.seconds.toFixed(2)} s`, { 'without the state': entry.withoutState });
    print('', `it sends ${messages(sent, sentBytes)} and gets ${messages(received, receivedBytes)}`);
    print('', ofOthers(coming));
    print('it leaves', ofOthers(await room.trafficOf(size, () => room.dismissLast())));
}
