// The module for forwarding as relays serve it, with real relays and faulty pages.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { WebSocket } from 'ws';
import { Meter } from '../../src/HyperToken.Relay/Browser/forwarding/meter.js';
import { startRelay, startRelayWith } from '../compat/relay.mjs';
import { FakeConnection, RecordingSocket } from './fake-webrtc.mjs';
import { jwt, keyFile } from './jwt.mjs';
import { download, moduleAddress, numbers, Page, until } from './page.mjs';

const relay = await startRelay();
const forwardingAddress = await download(relay, 'hypertoken-forwarding.js');
const { ForwardingSocket, ReceivingSocket } = await import(forwardingAddress);
Object.assign(globalThis, { WebSocket: RecordingSocket, RTCPeerConnection: FakeConnection });
after(() => relay.stop());

// Chunks end inside these characters.
const long = '€'.repeat(33_000);
const stall = () => [];
const changeByte = bytes => [bytes.with(1000, bytes[1000] ^ 1).buffer];

/** A publisher, and pages that forward its broadcasts. */
class TestRoom {
    static #count = 0;

    room = `HALL ${++TestRoom.#count}`;
    pages = [];
    published = 0;

    static async open(...settings) {
        const group = await TestRoom.populate(...settings);
        await group.untilForwarded();
        return group;
    }

    static async populate(t, at = relay, options = {}, publisherOptions = {}) {
        const group = new TestRoom();
        t.after(() => [group.publisher, ...group.pages].forEach(({ client }) => client.close()));
        group.publisher = new Page((publisherOptions.at ?? at).ready.clients, { room: group.room, direct: false, ...publisherOptions });
        await group.publisher.client.ready;
        await Promise.all(numbers(20).map(() => group.enter(at, options)));

        // A relay that is slow to join lets pages in before it knows the publisher's relay.
        await until(() => [group.publisher, ...group.pages].every(({ client }) => client.memberCount === 21));
        return group;
    }

    get root() { return this.pages.find(({ socket }) => socket.children.length > 0 && !socket.parent); }

    get branch() { return this.pages.find(({ socket }) => socket.children.length > 0 && socket.parent); }

    async enter(at, { Socket = ForwardingSocket, ...options } = {}) {
        const sockets = [];
        const WebSocket = class extends Socket {
            constructor(address, protocols) {
                super(address, protocols);
                sockets.push(RecordingSocket.last);
            }
        };
        const page = new Page(at.ready.clients, { room: this.room, direct: false, WebSocket, ...options });
        this.pages.push(Object.defineProperty(page, 'socket', { get: () => sockets.findLast(socket => socket.bytes > 0) }));
        page.first = this.published;
        await page.client.ready;
        return page;
    }

    leave(page) {
        this.pages = this.pages.filter(other => other !== page);
        page.client.close();
    }

    /** The short broadcast comes from the relay, and so is there before the long one. */
    async publish() {
        for (const text of [long, ''])
            await this.publisher.client.broadcast('said', { number: this.published++, text });
    }

    async untilReceived() {
        await until(() => this.pages.every(page => page.payloads('said').at(-1)?.number === this.published - 1));
        for (const page of this.pages) {
            assert.deepEqual(page.payloads('said').map(({ number }) => number), numbers(this.published).slice(page.first));
            assert.ok(page.payloads('said').every(({ number, text }) => text === (number % 2 ? '' : long)));
        }
    }

    /** Publishes until the relay sends a broadcast to only one of these pages. */
    async untilForwarded(pages = this.pages) {
        const areLinked = () => pages.filter(({ socket }) => !socket.parent).length <= 1;
        for (let round = 0; ; round++) {
            assert.ok(round < 200, 'the relay goes on sending several copies');
            await until(areLinked);
            const before = pages.map(({ socket }) => socket.bytes);
            await this.publish();
            await this.untilReceived();
            if (areLinked() && pages.filter(({ socket }, i) => socket.bytes - before[i] > long.length).length <= 1)
                return;
        }
    }
}

const faults = {
    'stalls': stall,
    'changes a byte': changeByte,
    'repeats chunks': bytes => [bytes.buffer, bytes.buffer],
    'sends text': () => ['{"type":"room:news","items":[]}'],
    'floods its children': () => numbers(5000).map(() => new ArrayBuffer(0)),
};

test('faults cost no broadcast', { concurrency: 5 }, t => Promise.all([
    ...Object.entries(faults).map(([fault, tamper]) => t.test(`a forwarder that ${fault} is replaced`, async t => {
        const group = await TestRoom.open(t);
        const { socket } = group.branch;
        socket.tamper = tamper;
        await group.untilForwarded();
        assert.equal(socket.children.length, 0);
        assert.deepEqual(group.pages.flatMap(page => page.details('error')), []);
    })),

    t.test('the root leaves with a broadcast, and a branch changes the repair', async t => {
        const group = await TestRoom.open(t);
        const { root, branch } = group;
        [root.socket.tamper, branch.socket.tamper] = [stall, changeByte];
        await group.publish();
        await root.until(() => root.payloads('said').length === group.published);
        group.leave(root);
        await group.untilForwarded();
        assert.equal(branch.socket.children.length, 0);
    }),

    t.test('a forwarder that waits for a broadcast loses its connection, and resumes its session', async t => {
        const group = await TestRoom.open(t);
        const { root, branch } = group;
        root.socket.tamper = stall;
        branch.socket.on('message', function (data) { return data.includes('"note"') && this.terminate(); });
        await group.publish();
        await group.publisher.client.send(branch.client.id, 'note', 1, { newestOnly: true });
        await branch.until(() => branch.details('open').length === 2);
        await group.untilForwarded();
        assert.deepEqual([branch.payloads('note'), branch.details('open')[1].address], [[1], branch.client.id]);
    }),

    t.test('a page that gives up a silent connection delivers the messages that waited behind a broadcast', async t => {
        const group = await TestRoom.open(t);
        const { root, branch } = group;
        root.socket.tamper = stall;
        branch.socket.on('message', function (data) { return data.includes('"note"') && this.removeAllListeners('message'); });
        await group.publish();
        await group.publisher.client.send(branch.client.id, 'note', 1, { newestOnly: true });
        await until(() => branch.details('away').length > 0);
        assert.deepEqual(branch.payloads('note'), [1]);
    }),

    t.test('a page refuses a parent that offers more than a data channel', async t => {
        const group = await TestRoom.open(t);
        group.pages.forEach(({ socket }) => socket.sdp += '\r\nm=video');
        const { socket } = await group.enter(relay);
        await until(() => socket.reports.length > 0);
        assert.match(socket.reports[0].events.join(), /closed.*more than a data channel/);
        await group.publish();
        await group.untilReceived();
    }),

    t.test('the relay dies while the root stalls', async t => {
        const doomed = await startRelay('--join', relay.ready.clients);
        const group = await TestRoom.open(t, doomed, { relays: [relay.ready.clients] }, { at: relay });
        const { root } = group;
        root.socket.tamper = stall;
        await group.publish();
        await root.until(() => root.payloads('said').length === group.published);
        await doomed.stop('SIGKILL');
        await group.publish();
        await group.untilReceived();
        await group.untilForwarded();
    }),

    t.test('pages that may not broadcast forward, but cannot put in words of their own', async t => {
        const guarded = await startRelay('--jwt-key-file', keyFile);
        const group = await TestRoom.open(t, guarded, { token: jwt({ sub: 'eve', publish: [] }) }, { token: jwt({ sub: 'ann' }) });
        const forge = text => text.replace('"user":"ann"', '"user":"eve"');
        const { socket } = group.root;
        socket.tamper = bytes => [new Uint8Array(Buffer.from(forge(Buffer.from(bytes).toString('latin1')), 'latin1')).buffer];
        await group.untilForwarded();
        assert.deepEqual(new Set(group.pages.flatMap(page => page.details('message').map(({ user }) => user))), new Set(['ann']));
        assert.equal(socket.children.length, 0);
    }),
]));

test('the page of the docs takes part, and an original client hears everything but cannot pose as the relay', async t => {
    const group = await TestRoom.open(t);
    const docs = readFileSync(new URL('../../docs/recipes/rooms.md', import.meta.url), 'utf8');
    const [, example] = docs.match(/## Let pages forward[^]*?```js\n([^]*?)```/);
    const linked = example.replace(/http:\S*hypertoken.js/, moduleAddress).replace(/http:\S*forwarding.js/, forwardingAddress)
        .replace('ws://127.0.0.1:3000', relay.ready.clients).replace('HALL-2345', group.room);
    const { client } = await import(`data:text/javascript,${encodeURIComponent(`${linked}export { client };`)}`);
    t.after(() => client.close());
    const socket = RecordingSocket.last;
    await until(() => socket.parent);
    const metered = await group.enter(relay, { Socket: ReceivingSocket });
    assert.match(metered.socket.url, /hypertoken-forwarding=receive/);

    const received = [];
    const original = new WebSocket(relay.ready.clients).on('message', data => received.push(JSON.parse(data)));
    t.after(() => original.close());
    await until(() => received.length > 0);
    original.send(JSON.stringify({ type: 'room:join', payload: { roomCode: group.room } }));
    original.send(JSON.stringify({ type: 'relay:forwarding', expect: 1e9, length: 1, hash: '', to: [], fromPeerId: '' }));
    await metered.until(() => metered.payloads('relay:forwarding').length === 1);
    await group.untilForwarded();
    await until(() => received.some(({ payload }) => payload?.text === long));
});

test('links use the STUN servers of the relay, and not those for TURN', async t => {
    const variables = {
        HYPERTOKEN__RELAY__ICE__SERVERS: '["stun:127.0.0.1:3478", "turn:127.0.0.1:3478"]',
        HYPERTOKEN__RELAY__ICE__TURN_SECRET: 's'.repeat(16),
    };
    const group = await TestRoom.open(t, await startRelayWith({ variables }));
    assert.deepEqual(group.root.socket.iceServers, [{ urls: ['stun:127.0.0.1:3478'] }]);
});

test('a link\'s rate leaves out idle time and round trips, and its loss the checks from before it was open', async t => {
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    const meter = new Meter();
    async function transfer(bytesSent, requestsSent, responsesReceived) {
        now += 60_000;
        meter.noteSent();
        now += 300;
        meter.noteReceipt();
        const pair = { id: 'a', type: 'candidate-pair', nominated: true, state: 'succeeded', currentRoundTripTime: 0.05 };
        await meter.sample({ getStats: () => [{ ...pair, requestsSent, responsesReceived }, { type: 'data-channel', bytesSent }] });
        return [meter.rate, meter.loss];
    }

    assert.deepEqual(await transfer(200_000, 9, 1), [NaN, 0]);
    assert.deepEqual(await transfer(400_000, 19, 8), [800_000, 0.2]);
});
