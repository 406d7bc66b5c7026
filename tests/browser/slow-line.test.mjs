// Pages whose line needs longer for one message than they wait for a sign of life. The tests move both the bytes and the pages' clock.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { WebSocket } from 'ws';
import { startRelay } from '../compat/relay.mjs';
import { Network } from './network.mjs';
import { download, numbers, Page, until } from './page.mjs';
import { mockTimers } from './timers.mjs';

const relay = await startRelay();
const { ForwardingSocket } = await import(await download(relay, 'hypertoken-forwarding.js'));
after(() => relay.stop());

// Parts would end inside these characters, and begin with the marks of parts.
const textOf = bytes => '+=€🎲é'.repeat(bytes / 11);

/** What passes in one step, and how long that takes. A page waits 10 seconds for the response to a room request. */
const STEP_BYTES = 40_000;
const STEP_SECONDS = 8;

/** A page behind a network that the test controls. */
class SlowPage extends Page {
    static async open(t, options) {
        const network = await Network.to(relay);
        const seen = { bytes: () => 0, texts: [] };
        const { WebSocket: original } = globalThis;
        t.after(() => globalThis.WebSocket = original);
        globalThis.WebSocket = class extends original {
            constructor(address, protocols) {
                super(address, protocols);
                this.on('upgrade', ({ socket }) => seen.bytes = () => socket.bytesRead).on('message', text => seen.texts.push(`${text}`));
            }
        };
        const tick = mockTimers(t);
        const page = Object.assign(new SlowPage(network.address, options), { network, seen, tick });
        t.after(() => page.client.close());
        await page.creepUntil(() => page.client.room);
        return page;
    }

    get isAway() { return this.details('away').length > 0; }

    wait(seconds) { numbers(seconds).forEach(() => this.tick(1000)); }

    /** Waits for something that may need the page's short timers. */
    creepUntil(condition) {
        return until(() => {
            this.tick(1);
            return condition();
        });
    }

    async download(steps) {
        for (let step = 0; step < steps; step++) {
            const end = this.network.toPage.passed + STEP_BYTES;
            this.wait(STEP_SECONDS);
            assert.ok(!this.isAway, `away after ${step} steps`);
            this.network.toPage.allow(STEP_BYTES);
            await until(() => this.seen.bytes() === end);
        }
    }

    async upload(steps) {
        for (let step = 0; step < steps; step++) {
            const { length } = this.seen.texts;
            this.wait(STEP_SECONDS);
            assert.ok(!this.isAway, `away after ${step} steps`);
            this.network.toRelay.allow(STEP_BYTES);
            await until(() => this.seen.texts.length > length);
        }
    }
}

async function enter(t, room, at = relay) {
    const page = new Page(at.ready.clients, { room });
    t.after(() => page.client.close());
    await page.client.ready;
    return page;
}

/** Returns a page and a slow page in a room of their own. The line is still fast. */
async function meet(t, options) {
    const fast = await enter(t, crypto.randomUUID());
    const slow = await SlowPage.open(t, { room: fast.client.room, ...options });
    await slow.until(() => slow.client.peers.size === 1);
    return [fast, slow];
}

function sayWithChat({ client }, text) {
    client.broadcast('said', text);
    client.broadcast('said', 'chat');
}

async function assertHeard(page, text) {
    await page.until(() => page.payloads('said').length === 2);
    assert.ok(page.payloads('said')[0] === text);
    assert.equal(page.payloads('said')[1], 'chat');
}

for (const [kind, options] of [['page', {}], ['page that forwards', { WebSocket: ForwardingSocket }]]) {
    test(`a long broadcast and the chat behind it reach a slow ${kind}`, async t => {
        const [fast, slow] = await meet(t, options);
        const text = textOf(5_000_000);
        slow.network.toPage.allow(0);
        sayWithChat(fast, text);

        await slow.download(10);
        slow.network.toPage.allow(Infinity);
        await assertHeard(slow, text);
        assert.ok(!slow.isAway);
    });
}

test('joinRoom waits for a state that takes longer than its time-out', async t => {
    const fast = await enter(t, 'BOARD');
    const watcher = await enter(t, 'BOARD');
    fast.client.state.board = 'x'.repeat(250_000);
    await watcher.until(() => watcher.client.state.board);
    const slow = await SlowPage.open(t, { room: 'HALL' });

    slow.network.toPage.allow(0);
    const joined = slow.client.joinRoom('BOARD');
    await slow.creepUntil(() => fast.client.memberCount === 3);
    await slow.download(5);
    slow.network.toPage.allow(Infinity);

    await slow.creepUntil(() => slow.client.room === 'BOARD');
    assert.deepEqual([await joined, slow.client.state.board.length, slow.isAway], ['BOARD', 250_000, false]);
});

for (const direction of ['download', 'upload']) {
    test(`a line that dies within a long ${direction} is noticed after 21 seconds`, async t => {
        const [fast, slow] = await meet(t);
        const [valve, sender] = direction === 'download' ? [slow.network.toPage, fast] : [slow.network.toRelay, slow];
        valve.allow(0);
        sayWithChat(sender, textOf(500_000));
        await slow[direction](3);

        slow.wait(19);
        assert.ok(!slow.isAway);
        slow.wait(2);
        assert.ok(slow.isAway);
    });
}

test('the parts of a message that a lost connection has cut off do not spoil the next', async t => {
    const [fast, slow] = await meet(t);
    const text = textOf(500_000);
    slow.network.toPage.allow(0);
    sayWithChat(fast, text);
    await slow.download(1);

    slow.wait(21);
    slow.network.toPage.allow(Infinity);
    await assertHeard(slow, text);
    assert.deepEqual([slow.details('open').length, slow.details('error')], [2, []]);
});

test('a slow page sends a long broadcast', async t => {
    const [fast, slow] = await meet(t);
    const text = textOf(500_000);
    slow.network.toRelay.allow(0);
    sayWithChat(slow, text);

    await slow.upload(4);
    slow.network.toRelay.allow(Infinity);
    await assertHeard(fast, text);
    assert.deepEqual([slow.isAway, slow.details('error')], [false, []]);
});

test('a class that wraps a WebSocket gets whole messages', async t => {
    const texts = [];
    class Wrapper {
        #socket;

        constructor(address, protocols) {
            this.#socket = new WebSocket(address, protocols);
            this.#socket.onmessage = event => texts.push(event.data) && this.onmessage?.(event);
        }

        send(text) { this.#socket.send(text); }

        close(code) { this.#socket.close(code); }
    }

    const sender = await enter(t, 'WRAPPED');
    const page = new Page(relay.ready.clients, { room: 'WRAPPED', WebSocket: Wrapper });
    await page.client.ready;
    sayWithChat(sender, textOf(500_000));
    await assertHeard(page, textOf(500_000));
    assert.ok(texts.every(text => text.startsWith('{')));
});

test('a subclass of WebSocket gets whole messages', async t => {
    const texts = [];
    class Reading extends WebSocket {
        constructor(address, protocols) {
            super(address, protocols);
            this.addEventListener('message', event => texts.push(event.data));
        }
    }

    const sender = await enter(t, 'DERIVED');
    const page = new Page(relay.ready.clients, { room: 'DERIVED', WebSocket: Reading });
    await page.client.ready;
    sayWithChat(sender, textOf(500_000));
    await assertHeard(page, textOf(500_000));
    assert.ok(texts.every(text => text.startsWith('{')));
});
