// What depends on data channels but not on networks. The two pages share this process, and so do their connections.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { startRelay } from '../compat/relay.mjs';
import { Network, reserveAddress } from './network.mjs';
import { connectPair, numbers, Page, until } from './page.mjs';

const connections = [];
const closeListeners = [];
let shouldDrop = () => false;

/** A page takes its channel for open once it has the statistics. */
let findPath = () => { };

/** Connects to the one whose description it gets. As in a browser, its channel closes with the other side's. */
globalThis.RTCPeerConnection = class {
    #channels = [];
    #others = [];

    localDescription = { index: connections.push(this.#channels) - 1 };
    remoteDescription = { sdp: '' };

    createDataChannel(_, { id }) {
        const send = data => shouldDrop(data) || queueMicrotask(() => this.#others[id]?.onmessage({ data: data.buffer ?? data }));
        return this.#channels[id] = { bufferedAmount: 0, readyState: 'open', send };
    }

    async setLocalDescription() { }

    async setRemoteDescription({ index }) {
        this.#others = connections[index];
        closeListeners[index] = () => this.#channels[0]?.onclose();
        queueMicrotask(() => this.#others[0] && this.#channels[0]?.onopen());
    }

    async getStats() {
        await findPath();
        return new Map();
    }

    close() {
        this.#others = [];
        this.#channels.length = 0;
        queueMicrotask(() => closeListeners[this.localDescription.index]?.());
    }
};

let relay, one, other;

before(async () => {
    relay = await startRelay();
    [one, other] = await connectPair(relay.ready.clients, relay.ready.clients);
    for (const [page, { client }] of [[one, other], [other, one]])
        await page.until(() => page.client.peers.get(client.id).path === 'direct');

    // Broadcasts take the relay until the greeting for the room is acknowledged.
    await one.client.send(other.client.id, 'hello');
});

after(async () => {
    other.client.close();
    await relay.stop();
});

test('broadcasts that are too much for a direct connection come all the same', async () => {
    const texts = ['a', 'b', 'c', 'd', 'e'].map(letter => letter.repeat(4_000_000));
    await Promise.all(texts.map(text => one.client.broadcast('text', text)));
    await other.until(() => other.payloads('text').length === texts.length);
    assert.ok(other.payloads('text').every((text, i) => text === texts[i]));
});

test('a file travels as plain bytes, and what gets lost of it comes again', async () => {
    const bytes = new Uint8Array(randomBytes(3_000_000));
    let parts = 0;
    shouldDrop = data => typeof data !== 'string' && ++parts === 30;
    await one.client.send(other.client.id, 'file', bytes);
    assert.ok(parts >= 50);
    assert.deepEqual(other.payloads('file'), [bytes.buffer]);
});

test('a position that is lost holds up nothing, and does not come again', async () => {
    shouldDrop = data => data.includes('"payload":"lost"');
    for (const position of ['lost', 'newest'])
        one.client.broadcast('position', position, { newestOnly: true });

    await one.client.send(other.client.id, 'after');
    assert.deepEqual(other.payloads('position'), ['newest']);
    shouldDrop = () => false;
});

test('a direct connection does not outlast the room', async () => {
    const own = await startRelay();
    const [stayer, leaver] = await connectPair(own.ready.clients, own.ready.clients);
    await leaver.until(() => leaver.client.peers.get(stayer.client.id)?.path === 'direct');

    await leaver.client.leaveRoom();
    await leaver.client.send(stayer.client.id, 'from', 'the lobby');
    await leaver.client.joinRoom(stayer.client.room);
    await leaver.client.send(stayer.client.id, 'from', 'the room');
    await stayer.client.broadcast('welcome back');

    await until(() => leaver.payloads('welcome back').length === 1);
    assert.deepEqual(stayer.payloads('from'), ['the room']);
    [stayer, leaver].forEach(({ client }) => client.close());
    await own.stop();
});

test('a page that closes its client still says everything', async () => {
    const text = 'x'.repeat(3_000_000);
    one.client.broadcast('long', text);
    one.client.broadcast('last');
    one.client.close();
    await other.until(() => other.client.peers.size === 0);
    assert.deepEqual([other.payloads('long'), other.payloads('last')], [[text], [null]]);
});

test('in a provisional room, neither a message nor a broadcast overtakes a write', async () => {
    const lone = await startRelay('--join', (await reserveAddress()).address);
    const [sender, receiver] = [new Page(lone.ready.clients, { room: 'LONE' }), new Page(lone.ready.clients, { room: 'LONE' })];
    await Promise.all([sender.client.ready, receiver.client.ready]);
    await sender.until(() => sender.client.peers.get(receiver.client.id)?.path === 'direct');
    await sender.client.send(receiver.client.id, 'hello');
    const seen = [];
    receiver.client.addEventListener('message', () => seen.push(receiver.client.state.turn));

    for (const turn of numbers(10)) {
        sender.client.state.turn = turn;
        await (turn % 2 === 0 ? sender.client.send(receiver.client.id, 'turn') : sender.client.broadcast('turn'));
        await until(() => seen.length > turn);
    }

    assert.deepEqual(seen, numbers(10));
    [sender, receiver].forEach(({ client }) => client.close());
    await lone.stop();
});

test('a message does not overtake a write that has taken the relay while the direct connection was opening', async () => {
    const found = Promise.withResolvers();
    const earlier = connections.length;
    findPath = () => found.promise;
    const network = await Network.to(relay);
    const [sender, receiver] = [new Page(network.address, { room: 'OPENING' }), new Page(relay.ready.clients, { room: 'OPENING' })];
    await Promise.all([sender.client.ready, receiver.client.ready, until(() => closeListeners[earlier] && closeListeners[earlier + 1])]);
    const seen = [];
    receiver.client.addEventListener('message', () => seen.push(receiver.client.state.turn));

    network.toRelay.allow(0);
    sender.client.state.turn = 1;
    const sent = sender.client.send(receiver.client.id, 'turn');
    found.resolve();
    await sent;

    assert.deepEqual(seen, [1]);
    [sender, receiver].forEach(({ client }) => client.close());
});
