import { setTimeout as delay } from 'node:timers/promises';
import { now, secondsSince } from './clock.mjs';
import { print, printFaults, whole } from './print.mjs';
import { relayCount } from './relays.mjs';
import { Workers } from './workers.mjs';

export const pollPause = 200;

/** Longer than the tick of a page, in which it sends what it has put off. */
const quietPause = 1500;

/** The members of one room, spread over workers and servers, and what they should have by now. Members are numbered from 0. */
export class Room {
    static #open = new Set();

    /** The kind has the room's `code`, and the flags `hasList`, `hasMe` and `isHub`. */
    static async open(servers, settings, kind) {
        const room = new Room(settings, kind);
        this.#open.add(room);
        await room.workers.ask('prepare', { ...kind, ports: servers.map(({ port }) => port), senders: settings.senders });
        return room;
    }

    static closeAll() { return Promise.all([...this.#open].map(room => room.close())); }

    size = 0;

    /** The deliveries that the broadcasts so far should cause. */
    due = 0;

    #settings;
    #kind;
    #state = {};
    #turns = 0;

    constructor(settings, kind) {
        this.#settings = settings;
        this.#kind = kind;
        this.workers = new Workers(settings.workers + 1);
    }

    /** Lets pages in until the room has this size. Returns the seconds for that, and how many were ready without the state. */
    async growTo(size) {
        const { workers, atOnce, patience } = this.#settings;
        const newcomers = Array.from({ length: size - this.size }, (_, i) => this.size + i);
        const start = now();
        const { ready, withoutState } = await this.workers.sum('enter', worker => ({
            indexes: newcomers.filter(index => this.#workerOf(index) === worker),
            atOnce: Math.ceil(atOnce / workers),
            state: this.#state,
            patience,
        }));
        if (ready < newcomers.length) {
            await this.printDeliveries();
            throw new Error(`${whole(ready)} of ${whole(newcomers.length)} are ready after ${patience} s`);
        }

        this.size = size;
        return { seconds: secondsSince(start), withoutState };
    }

    async dismissLast() { await this.workers.ask('leave', --this.size); }

    async write(index, values) {
        Object.assign(this.#state, values);
        await this.workers.ask('write', { index, values });
    }

    /** The senders broadcast in turns, at a steady rate. With `writes`, each also puts its number into the state. */
    async speak(count, { writes = false } = {}) {
        const { senders, rate } = this.#settings;
        const start = now() + 50;
        const turns = Array.from({ length: count }, (_, i) => {
            const sender = this.#turns % senders;
            const number = Math.floor(this.#turns++ / senders) + 1;
            return { sender, number, at: start + i * 1000 / rate, values: writes ? { [`sender ${sender}`]: number } : null };
        });
        turns.forEach(({ values }) => Object.assign(this.#state, values));
        this.due += count * (this.size - 1);
        await this.workers.ask('speak', turns);
    }

    async undelivered() { return this.due - (await this.workers.sum('tally')).delivered; }

    /** How many pages have no relay, a wrong count of members, or a wrong state. */
    disagreements() { return this.workers.sum('disagreements', { size: this.size, state: this.#state }); }

    /** Waits until all have what they should. Returns the seconds for that. */
    async agreed() {
        const start = now();
        for (; secondsSince(start) < this.#settings.patience; await delay(pollPause)) {
            if (await this.undelivered() <= 0 && (this.#kind.isHub || !Object.values(await this.disagreements()).some(Boolean)))
                return secondsSince(start);
        }

        await this.printDeliveries();
        await this.printAgreement();
        throw new Error(`the members do not agree after ${this.#settings.patience} s`);
    }

    /** Waits until all agree, and the pages have nothing more to send or receive. */
    async settled() {
        await this.agreed();
        const total = async () => JSON.stringify(await this.workers.sum('traffic'));
        for (const start = now(); secondsSince(start) < this.#settings.patience;) {
            const before = await total();
            await delay(quietPause);
            if (before === await total())
                return;
        }

        print('the room does not fall silent', 'so the counts of messages include others');
    }

    /** The messages that an action causes, for the page with this index and for all others. The room must have settled before. */
    async trafficOf(index, act) {
        await this.workers.ask('forgetTraffic');
        await act();
        await this.settled();
        const own = await this.workers.sum('traffic', index);
        const all = await this.workers.sum('traffic');
        return { own, others: Object.fromEntries(Object.keys(all).map(key => [key, all[key] - own[key]])) };
    }

    async printDeliveries(label = `of ${whole(this.due)} deliveries`) {
        const { delivered, twice, outOfOrder, missed, errors } = await this.workers.sum('tally');
        printFaults(label, { lost: this.due - delivered, twice, 'out of order': outOfOrder, missed, errors });
        if (errors > 0)
            print('one of the errors', (await this.workers.ask('firstError')).find(Boolean) ?? 'came to a page that has left');
    }

    async printAgreement() {
        if (this.#kind.isHub)
            return;

        const { away, counts, states } = await this.disagreements();
        const faults = { away, 'wrong counts': counts, 'wrong states': states };
        if (this.#kind.hasList)
            faults['wrong lists'] = await this.workers.sum('wrongLists', (await this.workers.ask('ids')).flat());

        printFaults(`of ${whole(this.size)} pages`, faults);
    }

    async close() {
        Room.#open.delete(this);
        await this.workers.stop();
    }

    /**
     * Relays take turns by the index, and each worker gets pages at all of them. The senders have the last worker to themselves:
     * among thousands of pages that reconnect, they would send many seconds late.
     */
    #workerOf(index) {
        const { senders, workers } = this.#settings;
        return index < senders ? workers : Math.floor(index / relayCount) % workers;
    }
}
