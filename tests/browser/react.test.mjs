// The hook useRoom, with React's own renderer and a relay.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createElement } from 'react';
import { flushSync } from 'react-dom';
import { renderToString } from 'react-dom/server';
import { startRelay, startRelayWith } from '../compat/relay.mjs';
import { Component, useRoom } from './component.mjs';
import { Network } from './network.mjs';
import { numbers, Page, until } from './page.mjs';

const relay = await startRelay();
const address = relay.ready.clients;

async function enter(room, me) {
    const { client } = new Page(address, { room, me });
    await client.ready;
    return client;
}

async function mount(options, at = address) {
    const component = new Component(at, options);
    await until(() => component.view.client);
    return component;
}

const namesIn = ({ peers }) => [...peers.values()].map(({ me }) => me?.name).sort().join();

test('the client is handed out when it has the state, and the listeners hear the first message', async () => {
    const ann = await enter('READY', { name: 'Ann' });
    ann.state.score = 41;
    ann.addEventListener('joined', ({ detail }) => ann.send(detail.id, 'hello', 'first'));
    const received = [];
    const component = await mount({ room: 'READY', me: { name: 'Bob' }, on: { message: ({ payload }) => received.push(payload) } });

    const first = component.views.findIndex(view => view.client);
    assert.ok(first > 0 && component.views.slice(0, first).every(view => view.connection === 'connecting'));
    const { client, state, connection, isHost, error, memberCount } = component.views[first];
    assert.deepEqual([client.room, state, connection, isHost, error], ['READY', { score: 41 }, 'open', false, null]);
    assert.equal(memberCount, client.memberCount);
    await until(() => received.length > 0 && namesIn(component.view) === 'Ann');
    assert.deepEqual(received, ['first']);
});

test('a write is shown as saving until the relay has confirmed it', async () => {
    const component = await mount({ room: 'SAVING' });
    component.sockets.forEach(socket => socket.pause());

    component.view.client.state.score = 41;
    await until(() => component.view.isSaving);
    component.sockets.forEach(socket => socket.resume());

    await until(() => !component.view.isSaving);
});

test('StrictMode leaves one client in the room, and unmounting none', async () => {
    const ann = await enter('STRICT');
    const component = await mount({ room: 'STRICT' });
    const { client } = component.view;
    await until(() => [...ann.peers.keys()].join() === client.id);
    await until(() => component.sockets.filter(socket => socket.readyState !== WebSocket.CLOSED).length === 1);
    assert.ok(component.views.every(view => view.error === null));

    component.unmount();
    await until(() => ann.peers.size === 0);
    await assert.rejects(client.broadcast('late'), /closed/);
});

test('the view follows the peers, their number and the host', async () => {
    const [ann, bob] = [await enter('PEERS', { name: 'Ann' }), await enter('PEERS', { name: 'Bob' })];
    const component = await mount({ room: 'PEERS', me: { name: 'Cy' } });
    await until(() => namesIn(component.view) === 'Ann,Bob' && component.view.peers.get(ann.id).isHost);
    const before = component.view;

    bob.me = { name: 'Bobby' };
    await until(() => namesIn(component.view) === 'Ann,Bobby');
    assert.equal(namesIn(before), 'Ann,Bob');
    assert.equal(component.view.peers.get(ann.id), before.peers.get(ann.id));
    assert.equal(component.view.state, before.state);

    ann.close();
    await until(() => namesIn(component.view) === 'Bobby' && component.view.peers.get(bob.id).isHost);
    assert.equal(component.view.isHost, false);
    bob.close();
    await until(() => component.view.isHost && component.view.peers.size === 0);
    await until(() => component.view.memberCount === component.view.client.memberCount);
});

test('the view shows a new host that says so only after the old one has left', async t => {
    const empty = await startRelay();
    t.after(() => empty.stop());
    let held = null;
    class Holding extends WebSocket {
        send(text) { return held ? held.push(() => super.send(text)) : super.send(text); }
    }

    // Outside rooms, each page says itself that it is the host.
    const { client: ann } = new Page(empty.ready.clients);
    await until(() => ann.isHost);
    const { client: bob } = new Page(empty.ready.clients, { WebSocket: Holding });

    // Until he is ready, Bob would take a page that connects for an older one.
    await bob.ready;
    await until(() => bob.peers.get(ann.id)?.isHost);
    const component = await mount({}, empty.ready.clients);
    await until(() => component.view.peers.get(ann.id)?.isHost && component.view.peers.has(bob.id));

    held = [];
    ann.close();
    await until(() => bob.isHost && component.view.peers.size === 1 && component.view.memberCount === 2);
    assert.equal(component.view.peers.get(bob.id).isHost, false);
    held.splice(0).forEach(send => send());
    held = null;
    await until(() => component.view.peers.get(bob.id).isHost);
});

test('a page that is greeted before it is in the lobby stays older than the next', async t => {
    const empty = await startRelay();
    t.after(() => empty.stop());
    let held = [];
    class Holding extends WebSocket {
        send(text) { return held ? held.push(() => super.send(text)) : super.send(text); }
    }

    const { client: ann } = new Page(empty.ready.clients);
    await until(() => ann.isHost);
    const { client: bob } = new Page(empty.ready.clients, { WebSocket: Holding });
    await until(() => bob.peers.get(ann.id)?.isHost);
    held.splice(0).forEach(send => send());
    held = null;
    await bob.ready;
    const component = await mount({}, empty.ready.clients);
    await until(() => component.view.peers.get(ann.id)?.isHost && component.view.peers.has(bob.id));

    ann.close();
    await until(() => bob.isHost || component.view.isHost);
    assert.ok(bob.isHost);
});

test('the view follows the state, and shows a write of its own at once', async () => {
    const ann = await enter('STATE');
    const component = await mount({ room: 'STATE' });
    await until(() => component.view.peers.get(ann.id)?.isHost);
    const before = component.view;

    ann.state.round = 1;
    await until(() => component.view.state.round === 1);
    flushSync(() => component.view.client.state.text = 'typed');
    assert.deepEqual(component.view.state, { round: 1, text: 'typed' });
    delete ann.state.round;
    await until(() => !('round' in component.view.state));

    assert.deepEqual(before.state, {});
    assert.equal(component.view.peers, before.peers);
    assert.throws(() => component.view.state.round = 2, TypeError);
});

test('options that are made anew keep the client, a changed me is assigned, and the newest listener is called', async () => {
    const ann = new Page(address, { room: 'INLINE' });
    const received = [];
    const component = await mount({ room: 'INLINE', me: { name: 'Bob' }, relays: [], token: () => 'old' });
    const { client } = component.view;
    const [{ me }, sockets] = [client, component.sockets.length];

    component.render(address, { token: () => 'new', relays: [], me: { name: 'Bob' }, room: 'INLINE', direct: undefined });
    assert.equal(client.me, me);
    for (const name of ['Bobby', 'Robert'])
        component.render(address,
            { room: 'INLINE', me: { name }, relays: [], token: () => name, on: { message: () => received.push(name) } });

    await until(() => namesIn(ann.client) === 'Robert');
    await ann.client.send(client.id, 'hello');
    await until(() => received.length > 0);
    assert.deepEqual([received, component.sockets.length], [['Robert'], sockets]);
    assert.equal(component.view.client, client);
});

test('another room or address makes another client, and no render shows the old one', async () => {
    const [ann, bob] = [await enter('FIRST', { name: 'Ann' }), await enter('SECOND', { name: 'Bob' })];
    ann.state.place = 'first';
    bob.state.place = 'second';
    const component = await mount({ room: 'FIRST' });
    const { address: detour } = await Network.to(relay);
    for (const [at, room, there, gone] of [[address, 'SECOND', bob, ann], [address, 'FIRST', ann, bob], [detour, 'FIRST', ann, bob]]) {
        const [old, renders] = [component.view.client, component.views.length];
        component.render(at, { room });
        const { client, peers, state, connection } = component.views[renders];
        assert.deepEqual([client, peers.size, state, connection], [null, 0, {}, 'connecting']);

        await until(() => component.view.state.place === there.state.place && namesIn(component.view) === there.me.name);
        await until(() => gone.peers.size === 0 && [...there.peers.keys()].join() === component.view.client.id);
        assert.ok(component.views.slice(renders).every(view => view.client !== old));
    }

    component.render(null, { room: 'FIRST' });
    assert.deepEqual([component.view.client, component.view.connection], [null, 'closed']);
    await until(() => ann.peers.size === 0);
});

test('a lost connection is away until it is back, with the same client', async () => {
    const network = await Network.to(relay);
    const component = await mount({ room: 'AWAY' }, network.address);
    const { client } = component.view;

    component.sockets.forEach(socket => socket.terminate());
    await until(() => component.views.some(view => view.connection === 'away' && view.client === client));
    await until(() => component.view.connection === 'open');
    assert.equal(component.view.client, client);
});

test('a client that may not enter its room again is closed', async t => {
    const variables = { HYPERTOKEN__RELAY__ROOM__MAX_MEMBERS: '2', HYPERTOKEN__RELAY__RESUME_LIMIT: '0 s' };
    const small = await startRelayWith({ variables });
    t.after(() => small.stop());
    const network = await Network.to(small);
    const received = [];
    const { client: staying } = new Page(small.ready.clients, { room: 'FULL' });
    const component = await mount({ room: 'FULL', on: { error: ({ message }) => received.push(message) } }, network.address);
    await until(() => staying.memberCount === 2);

    network.fail();
    await until(() => staying.memberCount === 1);
    await new Page(small.ready.clients, { room: 'FULL' }).client.ready;
    network.restore();
    component.sockets.forEach(socket => socket.terminate());

    await until(() => /full/.test(component.view.error?.message));
    assert.deepEqual([component.view.connection, component.view.client, received.at(-1)], ['closed', null, component.view.error.message]);
});

test('failures are handed out, not thrown', async () => {
    const component = await mount({ room: 'ERRORS' });
    component.view.client.broadcast('welcome');
    await until(() => /meaning for relays/.test(component.view.error?.message));
    component.render(address, { room: 'ERRORS', me: 'x'.repeat(20_000) });
    await until(() => component.view.error instanceof RangeError);
    assert.equal(component.view.connection, 'open');

    for (const room of ['', 'x'.repeat(65)]) {
        component.render(address, { room });
        await until(() => component.view.connection === 'closed');
        assert.match(component.view.error.message, /code of a room/);
        assert.equal(component.view.client, null);
    }

    component.render(address, { room: 'ERRORS' });
    await until(() => component.view.client);
    assert.equal(component.view.error, null);
});

test('the token is passed on, and a wrong one is an error', async () => {
    const guarded = await startRelayWith({ variables: { HYPERTOKEN__RELAY__CLIENT_TOKEN: 'the-right-token-of-this-test' } });
    const component = new Component(guarded.ready.clients, { room: 'TOKEN', token: 'wrong' });
    await until(() => component.view.error);
    assert.equal(component.view.client, null);

    component.render(guarded.ready.clients, { room: 'TOKEN', token: 'the-right-token-of-this-test' });
    await until(() => component.view.client);
    component.unmount();
    await guarded.stop();
});

test('a thousand newcomers cause one render and one reading of the peers, and other events cause no reading', async () => {
    const component = await mount({ room: 'CROWD' });
    const { client } = component.view;
    await until(() => component.view.isHost);
    const crowd = new Map(numbers(1000).map(n => [`peer ${n}`, { me: null, isHost: false, path: 'relay', roundTrip: null }]));
    const emit = (type, detail) => client.dispatchEvent(new CustomEvent(type, { detail }));
    let readings = 0;
    Object.defineProperties(client, { peers: { get: () => ++readings && new Map(crowd) }, memberCount: { value: 1, writable: true } });
    const renders = component.views.length;

    for (const id of crowd.keys())
        await emit('joined', { id, me: null });

    await until(() => component.view.peers.size === 1000);
    assert.equal(new Set(component.views.slice(renders)).size, 1);
    client.state.round = 1;
    await until(() => component.view.state.round === 1);
    client.memberCount = 1001;
    emit('memberCount', {});
    await until(() => component.view.memberCount === 1001);
    assert.equal(readings, 1);
});

test('a server renders the component without connecting', () => {
    const Body = () => useRoom(address, { room: 'SERVER', WebSocket: assert.fail }).connection;
    assert.equal(renderToString(createElement(Body)), 'connecting');
});
