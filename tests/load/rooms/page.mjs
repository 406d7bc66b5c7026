import { isDeepStrictEqual } from 'node:util';
import { noTraffic, socketCounting } from './counting-socket.mjs';
import { Listener, tally } from './listener.mjs';

const nameOf = index => `Player ${index}`;

/** Loads the module as a relay serves it, because the build has joined and shortened its source. */
export async function downloadModule(port) {
    const text = await (await fetch(`http://127.0.0.1:${port}/hypertoken.js`)).text();
    return (await import(`data:text/javascript;base64,${Buffer.from(text).toString('base64')}`)).HyperToken;
}

/** A member that uses hypertoken.js. It keeps counts and no events, so that a process can hold thousands. */
export class Page {
    traffic = noTraffic();
    isAway = false;
    firstError;

    #client;
    #hasList;
    #othersByEvents = 0;
    #lastWrites = {};

    constructor(HyperToken, port, index, { code, senders, hasList, hasMe }) {
        const me = hasMe ? { name: nameOf(index), color: '#3a7bd5' } : null;
        const options = { room: code, me, memberList: hasList, direct: false, WebSocket: socketCounting(this.traffic) };
        this.#client = new HyperToken(`ws://127.0.0.1:${port}`, options);
        this.#hasList = hasList;
        this.ready = this.#client.ready;

        const listener = new Listener(index, senders);
        const on = (type, handle) => this.#client.addEventListener(type, ({ detail }) => handle(detail));
        on('message', ({ payload }) => listener.hear(payload));
        on('state', ({ key, value }) => this.#checkWrite(key, value));
        on('joined', () => this.#othersByEvents++);
        on('left', () => {
            this.#othersByEvents--;
            tally.left++;
        });
        on('away', () => this.isAway = true);
        on('open', () => this.isAway = false);
        on('missed', ({ count }) => tally.missed += count);
        on('error', error => {
            if (error.message === 'Relay is stopping')
                return;

            tally.errors++;
            this.firstError ??= error.message;
        });
    }

    get id() { return this.#client.id; }

    /** A failure is also the event `error`. */
    broadcast(payload) { this.#client.broadcast('number', payload); }

    write(values) { Object.assign(this.#client.state, values); }

    close() { this.#client.close(); }

    /** Cheap enough to be asked often, unlike `hasMembers`. Modules without `memberCount` have a list. */
    hasCount(size) {
        const count = this.#client.memberCount ?? this.#client.peers.size + 1;
        return count === size && (!this.#hasList || this.#othersByEvents === size - 1);
    }

    /** Takes the index of each member by its id. */
    hasMembers(indexes) {
        const { peers, id, me: own } = this.#client;
        const isRight = ([other, { me }]) => other !== id && indexes.has(other) && (!own || me?.name === nameOf(indexes.get(other)));
        return peers.size === indexes.size - 1 && [...peers].every(isRight);
    }

    hasState(values) {
        const { state } = this.#client;
        const keys = Object.keys(values);
        return Object.keys(state).length === keys.length
            && keys.every(key => state[key] === values[key] || isDeepStrictEqual(state[key], values[key]));
    }

    /** Each number has one writer, who only raises it. A page may skip a value, but must not see one again or go back. */
    #checkWrite(key, value) {
        const last = this.#lastWrites[key];
        if (last !== undefined && value === last)
            tally.twice++;
        else if (last !== undefined && !(value > last))
            tally.outOfOrder++;
        else if (typeof value === 'number')
            this.#lastWrites[key] = value;
    }
}
