import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';
import { WebSocket } from 'ws';
import { startRelay } from '../compat/relay.mjs';

// What browsers have, and not every version of Node.js.
globalThis.WebSocket = class extends WebSocket {
    constructor(address, protocols) {
        super(address, protocols);
        this.on('error', () => { });
    }
};
export const window = new EventTarget();
globalThis.addEventListener = window.addEventListener.bind(window);
setMaxListeners(0, window);

/** Loads a module as a relay serves it, because the build has joined and shortened its source. */
export async function download(relay, name) {
    const text = await (await fetch(`${relay.ready.clients.replace('ws:', 'http:')}/${name}`)).text();
    const linked = text.includes('"./hypertoken.js"') ? text.replace('./hypertoken.js', await download(relay, 'hypertoken.js')) : text;
    return `data:text/javascript;base64,${Buffer.from(linked).toString('base64')}`;
}

const relay = await startRelay();
export const moduleAddress = await download(relay, 'hypertoken.js');
export const { HyperToken } = await import(moduleAddress);
export const signed = await import(await download(relay, 'hypertoken-signed.js'));
await relay.stop();

const timeout = 120_000;

// Some tests replace the timers of pages.
const { clearTimeout, setTimeout } = globalThis;

export const numbers = count => Array.from({ length: count }, (_, i) => i);

/** Waits for something that no event tells of. */
export async function until(condition) {
    for (const end = performance.now() + timeout; !await condition(); await new Promise(resolve => setTimeout(resolve, 10))) {
        if (performance.now() > end)
            throw new Error(`never came true: ${condition}`);
    }
}

/** Waits until a relay has joined its network. */
export const untilReady = relay => until(async () => (await fetch(`${relay.ready.clients.replace('ws:', 'http:')}/ready`)).ok);

/** Loads the function that plays the tutorial's game, without the part of its page that needs a browser. */
export async function loadGame() {
    const docs = readFileSync(new URL('../../docs/tutorials/web-page.md', import.meta.url), 'utf8');
    const [, html] = docs.match(/## Four players[^]*?```html\n([^]*?)```/);
    const script = html.slice(html.indexOf('import '), html.indexOf('const pen')).replace(/http:\S*hypertoken.js/, moduleAddress);
    const { play } = await import(`data:text/javascript,${encodeURIComponent(`${script} export { play };`)}`);
    return { html, play };
}

/** Returns a function that sets the clock of all pages forward, for the length of a test. */
export function mockClock(test) {
    const { now } = Date;
    let offset = 0;
    Date.now = () => now() + offset;
    test.after(() => Date.now = now);
    return seconds => offset += seconds * 1000;
}

// The clients of a failed test would keep the run from ending.
const clients = [];
after(() => clients.forEach(client => client.close()));

/** A client as pages have it, and everything that it has told them. */
export class Page {
    events = [];
    #payloads = new Map();
    #waiting = new Set();

    constructor(address, options, Client = HyperToken) {
        this.client = new Client(address, options);
        clients.push(this.client);
        for (const type of [
            'open', 'away', 'message', 'path', 'progress', 'joined', 'left', 'missed', 'error', 'contradiction', 'changed', 'host',
            'state',
        ])
            this.client.addEventListener(type, ({ detail }) => {
                if (type === 'message')
                    this.payloads(detail.type).push(detail.payload);

                this.events.push({ type, detail });
                this.#waiting.forEach(check => check());
            });
    }

    /** The payloads of the messages of one type. */
    payloads(type) { return this.#payloads.get(type) ?? this.#payloads.set(type, []).get(type); }

    details(type) { return this.events.filter(event => event.type === type).map(({ detail }) => detail); }

    /** Waits until something holds, which can change with any event. */
    async until(condition) {
        let check;
        const satisfied = new Promise(resolve => this.#waiting.add(check = () => condition() && resolve(true)));
        check();
        let timer;
        const timedOut = new Promise(resolve => timer = setTimeout(resolve, timeout, false));
        const isSatisfied = await Promise.race([satisfied, timedOut]);
        clearTimeout(timer);
        this.#waiting.delete(check);
        if (!isSatisfied)
            throw new Error(`never came true: ${condition}; the last events: ${JSON.stringify(this.events.slice(-5))}`);
    }
}

/** Two pages in one room. */
export const connectPair = (first, second, options) => joinSameRoom(new Page(first, options), new Page(second, options));

/** Brings two pages into one room. */
export async function joinSameRoom(one, other) {
    const pages = [one, other];
    await Promise.all(pages.map(({ client }) => client.ready));
    await one.until(() => one.client.peers.has(other.client.id));
    await other.until(() => other.client.peers.has(one.client.id));
    await other.client.joinRoom(await one.client.createRoom());
    await one.until(() => one.client.peers.size === 1);
    return pages;
}
