// A process with a part of a room's members. It carries out the commands of room.mjs.
import { setTimeout as delay } from 'node:timers/promises';
import { now } from './clock.mjs';
import { noTraffic } from './counting-socket.mjs';
import { HubClient } from './hub-client.mjs';
import { delays, tally } from './listener.mjs';
import { downloadModule, Page } from './page.mjs';

/** Brings a payload to about 100 bytes. */
const filler = 'x'.repeat(45);

const members = new Map();
let create;

const countOf = holds => [...members.values()].filter(holds).length;

const commands = {
    /** With `seats`, the pages fill rooms of that size, and each has the number of its seat. */
    async prepare({ ports, isHub, seats, ...room }) {
        const HyperToken = isHub ? null : await downloadModule(ports[0]);
        const placeOf = index => seats ? [index % seats, { ...room, code: `${room.code}-${Math.floor(index / seats)}` }] : [index, room];
        create = index => isHub
            ? new HubClient(ports[0], index, room)
            : new Page(HyperToken, ports[index % ports.length], ...placeOf(index));
    },

    async enter({ indexes, atOnce, state, patience }) {
        const result = { ready: 0, withoutState: 0 };
        const waiting = indexes.values();
        const enterInTurn = async () => {
            for (const index of waiting) {
                const member = create(index);
                members.set(index, member);
                await member.ready;
                result.ready++;
                if (member.hasState?.(state) === false)
                    result.withoutState++;
            }
        };
        await Promise.race([Promise.all(Array.from({ length: atOnce }, enterInTurn)), delay(patience * 1000)]);
        return result;
    },

    leave(index) {
        members.get(index)?.close();
        members.delete(index);
    },

    write({ index, values }) { members.get(index)?.write(values); },

    /** Takes the turns of all workers, and acts in those of its own members. */
    async speak(turns) {
        for (const { sender, seat = sender, number, at, values } of turns.filter(turn => members.has(turn.sender))) {
            await delay(Math.max(0, at - now()));
            members.get(sender).broadcast({ sender: seat, number, at: Math.round(now() * 1000) / 1000, filler });
            if (values)
                members.get(sender).write(values);
        }
    },

    tally: () => tally,

    firstError: () => [...members.values()].find(member => member.firstError)?.firstError,

    takeDelays() {
        const taken = [...delays];
        delays.fill(0);
        return taken;
    },

    cpuSeconds: () => (process.cpuUsage().user + process.cpuUsage().system) / 1e6,

    /** Of one page, or else of all. */
    traffic(index) {
        const sum = noTraffic();
        for (const [own, { traffic }] of members) {
            if (own === (index ?? own))
                Object.keys(sum).forEach(key => sum[key] += traffic[key]);
        }

        return sum;
    },

    forgetTraffic() { members.forEach(({ traffic }) => Object.assign(traffic, noTraffic())); },

    disagreements: ({ size, state }) => ({
        away: countOf(page => page.isAway),
        counts: countOf(page => !page.hasCount(size)),
        states: countOf(page => !page.hasState(state)),
    }),

    ids: () => [...members].map(([index, { id }]) => [id, index]),

    wrongLists(ids) {
        const indexes = new Map(ids);
        return countOf(page => !page.hasMembers(indexes));
    },
};

process.on('disconnect', () => process.exit());
process.on('message', async ({ id, command, argument }) => {
    try {
        process.send({ id, result: await commands[command](argument) });
    } catch (error) {
        process.send({ id, error: error.message });
    }
});
