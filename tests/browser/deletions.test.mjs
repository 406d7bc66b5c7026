// Pages delete more keys than a room remembers.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startRelay } from '../compat/relay.mjs';
import { Network } from './network.mjs';
import { numbers, Page, until, untilReady, window } from './page.mjs';

let relay, other;

before(async () => {
    relay = await startRelay();
    other = await startRelay('--join', relay.ready.clients);
    await untilReady(other);
});

after(() => Promise.all([relay, other].map(each => each.stop('SIGKILL'))));

async function enter(t, address, room) {
    const { client } = new Page(address, { room });
    t.after(() => client.close());
    await client.ready;
    return client;
}

async function fill(writer, reader, count) {
    numbers(count).forEach(key => writer.state[key] = 1);
    await until(() => reader.state[count - 1] === 1);
    await writer.saved({ timeout: Infinity });
}

/** Deletes all keys, and then writes one, which tells when the deletions have arrived. */
function wipe({ state }) {
    Object.keys(state).forEach(key => delete state[key]);
    state.wiped = true;
}

function reconnect(network) {
    network.restore();
    window.dispatchEvent(new Event('online'));
}

// 40,000 deletions take several messages.
for (const count of [1600, 40_000]) test(`${count} keys that are deleted in one loop are gone for all`, async t => {
    const room = `WIPE ${count}`;
    const [writer, reader] = [await enter(t, relay.ready.clients, room), await enter(t, other.ready.clients, room)];
    await fill(writer, reader, count);

    wipe(writer);
    await until(() => reader.state.wiped);

    const newcomer = await enter(t, relay.ready.clients, room);
    assert.deepEqual([writer, reader, newcomer].map(({ state }) => Object.keys(state).length), [1, 1, 1]);
});

test('a page that was offline restores no deleted key, and keeps its own write', async t => {
    const network = await Network.to(relay);
    const [writer, away] = [await enter(t, relay.ready.clients, 'AWAY'), await enter(t, network.address, 'AWAY')];
    await fill(writer, away, 1600);
    network.fail();
    away.state.note = 'mine';
    wipe(writer);
    await writer.saved({ timeout: Infinity });

    reconnect(network);
    await until(() => writer.state.note && away.state.wiped);

    assert.deepEqual([writer, away].map(({ state }) => Object.keys(state).length), [2, 2]);
});

test('all deletions of a page that is offline arrive', async t => {
    const network = await Network.to(relay);
    const [reader, away] = [await enter(t, relay.ready.clients, 'OFFLINE'), await enter(t, network.address, 'OFFLINE')];
    await fill(away, reader, 1600);
    network.fail();
    wipe(away);

    reconnect(network);
    await until(() => reader.state.wiped);

    assert.deepEqual([reader, away].map(({ state }) => Object.keys(state).length), [1, 1]);
});
