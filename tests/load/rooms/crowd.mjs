import { killRelay } from './kill.mjs';
import { messages, print } from './print.mjs';
import { Room } from './room.mjs';

/** A room without a member list. */
export async function crowd(relays, settings) {
    const room = await Room.open(relays, settings, { code: 'CROWD', hasList: false });
    const { seconds } = await room.growTo(settings.members);
    print('all are ready', `after ${seconds.toFixed(1)} s`);
    print('all have the right count', `${(await room.agreed()).toFixed(1)} s later`);
    await room.settled();

    for (const [label, act] of [['a broadcast', () => room.speak(1)], ['a write', () => room.write(0, { round: 2 })]]) {
        const { own, others } = await room.trafficOf(0, act);
        print(label, `its page sends ${messages(own.sent, own.sentBytes)}; `
            + `the others get ${messages(others.received, others.receivedBytes)} and send ${messages(others.sent, others.sentBytes)}`);
    }

    if (settings.kills)
        await killRelay(room, relays[0], settings);

    await room.printDeliveries();
    await room.printAgreement();
}
