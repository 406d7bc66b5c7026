// What a page takes for a sleep, and when it is the host again. The tests set the clocks forward instead of waiting.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startRelay } from '../compat/relay.mjs';
import { Network } from './network.mjs';
import { mockClock, Page, until } from './page.mjs';

let relay;

before(async () => relay = await startRelay());
after(() => relay.stop());

async function enter(t, room, address = relay.ready.clients) {
    const page = new Page(address, { room });
    t.after(() => page.client.close());
    await page.client.ready;
    return page;
}

async function enterAsHostOfTwo(t, room, address) {
    const host = await enter(t, room, address);
    await enter(t, room);
    await until(() => host.client.isHost && host.client.memberCount === 2);
    return host;
}

test('a host that has slept is the host again when the relay has confirmed it', async t => {
    const advance = mockClock(t);
    const host = await enterAsHostOfTwo(t, 'CONFIRMED');

    advance(6);
    assert.equal(host.client.isHost, false);

    // With a clock that stands still, no time-out can stand in for the relay.
    const now = Date.now();
    Date.now = () => now;
    await host.until(() => host.details('host').at(-1).isHost && host.details('host').length >= 3);
    assert.ok(host.client.isHost);
});

test('a host that has slept is the host again when the relay has been silent for 10 seconds', async t => {
    const network = await Network.to(relay);
    const { client } = await enterAsHostOfTwo(t, 'SILENT', network.address);
    network.fail();
    let now = Date.now();
    t.mock.method(Date, 'now', () => now);

    const isHostAfter = seconds => {
        now += seconds * 1000;
        return client.isHost;
    };

    assert.deepEqual([60, 4, 4, 4].map(isHostAfter), [false, false, false, true]);
});

test('a host that was alone in its room plays on', async t => {
    const advance = mockClock(t);
    const { client } = await enter(t, 'ALONE');

    advance(600);

    assert.ok(client.isHost);
});

test('the throttled timers of a hidden page are no sleep, but a clock that stood still is', async t => {
    globalThis.document = { visibilityState: 'hidden', onfreeze: null };
    t.after(() => delete globalThis.document);
    const advance = mockClock(t);
    const { client } = await enterAsHostOfTwo(t, 'THROTTLED');
    const uptime = performance.now() + 60_000;

    t.mock.method(performance, 'now', () => uptime);
    advance(60);
    assert.equal(client.isHost, true);

    advance(40);
    assert.equal(client.isHost, false);
});

test('a page that unloads is told that its send is too late', async t => {
    const window = new EventTarget();
    globalThis.addEventListener = window.addEventListener.bind(window);
    const leaving = await enter(t, 'UNLOADING').finally(() => delete globalThis.addEventListener);
    const staying = await enter(t, 'UNLOADING');
    await until(() => leaving.client.memberCount === 2);

    window.dispatchEvent(new Event('pagehide'));

    await assert.rejects(leaving.client.send(staying.client.id, 'bye'), /said goodbye/);
});
