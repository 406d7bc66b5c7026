// The module for forwarding as relays serve it, with real relays and faulty pages.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { WebSocket } from 'ws';
import { Meter } from '../../src/HyperToken.Relay/Browser/forwarding/meter.js';
import { startRelay, startRelayWith } from '../compat/relay.mjs';
import { FakeConnection, Line } from './fake-webrtc.mjs';
import { download, moduleAddress, numbers, Page, until } from './page.mjs';

const relay = await startRelay();
const forwardingAddress = await download(relay, 'hypertoken-forwarding.js');
const { ForwardingSocket, ReceivingSocket } = await import(forwardingAddress);
Object.assign(globalThis, { WebSocket: Line, RTCPeerConnection: FakeConnection });
after(() => relay.stop());

// Chunks end inside these characters.
const long = '€'.repeat(33_000);
const stall = () => [];
const changeByte = bytes => [bytes.with(1000, bytes[1000] ^ 1).buffer];

/** A speaker, and pages that forward what it says. */
class Hall {
    static #count = 0;

    room = `HALL ${++Hall.#count}`;
    pages = [];
    said = 0;

    static async open(...settings) {
        const hall = await Hall.gather(...settings);
        await hall.untilForwarded();
        return hall;
    }

    static async gather(t, at = relay, options = {}, ofSpeaker = {}) {
        const hall = new Hall();
        t.after(() => [hall.speaker, ...hall.pages].forEach(({ client }) => client.close()));
        hall.speaker = new Page((ofSpeaker.at ?? at).ready.clients, { room: hall.room, direct: false, ...ofSpeaker });
        await hall.speaker.client.ready;
        await Promise.all(numbers(20).map(() => hall.enter(at, options)));

        // A relay that is slow to join lets pages in before it knows the speaker's relay.
        await until(() => [hall.speaker, ...hall.pages].every(({ client }) => client.memberCount === 21));
        return hall;
    }

    get root() { return this.pages.find(({ line }) => line.children.length > 0 && !line.parent); }

    get branch() { return this.pages.find(({ line }) => line.children.length > 0 && line.parent); }

    async enter(at, { Socket = ForwardingSocket, Client, ...options } = {}) {
        const lines = [];
        const WebSocket = class extends Socket {
            constructor(address) {
                super(address);
                lines.push(Line.last);
            }
        };
        const page = new Page(at.ready.clients, { room: this.room, direct: false, WebSocket, ...options }, Client);
        this.pages.push(Object.defineProperty(page, 'line', { get: () => lines.findLast(line => line.bytes > 0) }));
        page.first = this.said;
        await page.client.ready;
        return page;
    }

    leave(page) {
        this.pages = this.pages.filter(other => other !== page);
        page.client.close();
    }

    /** The short broadcast comes from the relay, and so is there before the long one. */
    async speak() {
        for (const text of [long, ''])
            await this.speaker.client.broadcast('said', { number: this.said++, text });
    }

    async untilHeard() {
        await until(() => this.pages.every(page => page.payloads('said').at(-1)?.number === this.said - 1));
        for (const page of this.pages) {
            assert.deepEqual(page.payloads('said').map(({ number }) => number), numbers(this.said).slice(page.first));
            assert.ok(page.payloads('said').every(({ number, text }) => text === (number % 2 ? '' : long)));
        }
    }

    /** Speaks until the relay sends a broadcast to only one of these pages. */
    async untilForwarded(pages = this.pages) {
        const areLinked = () => pages.filter(({ line }) => !line.parent).length <= 1;
        for (let round = 0; ; round++) {
            assert.ok(round < 200, 'the relay goes on sending several copies');
            await until(areLinked);
            const before = pages.map(({ line }) => line.bytes);
            await this.speak();
            await this.untilHeard();
            if (areLinked() && pages.filter(({ line }, i) => line.bytes - before[i] > long.length).length <= 1)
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
        const hall = await Hall.open(t);
        const { line } = hall.branch;
        line.tamper = tamper;
        await hall.untilForwarded();
        assert.equal(line.children.length, 0);
        assert.deepEqual(hall.pages.flatMap(page => page.details('error')), []);
    })),

    t.test('the root leaves with a broadcast, and a branch changes the repair', async t => {
        const hall = await Hall.open(t);
        const { root, branch } = hall;
        [root.line.tamper, branch.line.tamper] = [stall, changeByte];
        await hall.speak();
        await root.until(() => root.payloads('said').length === hall.said);
        hall.leave(root);
        await hall.untilForwarded();
        assert.equal(branch.line.children.length, 0);
    }),

    t.test('a forwarder that waits for a broadcast loses its connection, and resumes its session', async t => {
        const hall = await Hall.open(t);
        const { root, branch } = hall;
        root.line.tamper = stall;
        branch.line.on('message', function (data) { return data.includes('"note"') && this.terminate(); });
        await hall.speak();
        await hall.speaker.client.send(branch.client.id, 'note', 1, { newestOnly: true });
        await branch.until(() => branch.details('open').length === 2);
        await hall.untilForwarded();
        assert.deepEqual([branch.payloads('note'), branch.details('open')[1].address], [[1], branch.client.id]);
    }),

    t.test('a page that gives up a silent connection delivers the messages that waited behind a broadcast', async t => {
        const hall = await Hall.open(t);
        const { root, branch } = hall;
        root.line.tamper = stall;
        branch.line.on('message', function (data) { return data.includes('"note"') && this.removeAllListeners('message'); });
        await hall.speak();
        await hall.speaker.client.send(branch.client.id, 'note', 1, { newestOnly: true });
        await until(() => branch.details('away').length > 0);
        assert.deepEqual(branch.payloads('note'), [1]);
    }),

    t.test('a page refuses a parent that offers more than a data channel', async t => {
        const hall = await Hall.open(t);
        hall.pages.forEach(({ line }) => line.sdp += '\r\nm=video');
        const { line } = await hall.enter(relay);
        await until(() => line.reports.length > 0);
        assert.match(line.reports[0].events.join(), /closed.*more than a data channel/);
        await hall.speak();
        await hall.untilHeard();
    }),

    t.test('the relay dies while the root stalls', async t => {
        const doomed = await startRelay('--join', relay.ready.clients);
        const hall = await Hall.open(t, doomed, { relays: [relay.ready.clients] }, { at: relay });
        const { root } = hall;
        root.line.tamper = stall;
        await hall.speak();
        await root.until(() => root.payloads('said').length === hall.said);
        await doomed.stop('SIGKILL');
        await hall.speak();
        await hall.untilHeard();
        await hall.untilForwarded();
    }),

    t.test('pages that may not broadcast forward, but cannot put in words of their own', async t => {
        const [folder, secret] = [mkdtempSync(join(tmpdir(), 'hypertoken-')), 's'.repeat(32)];
        t.after(() => rmSync(folder, { recursive: true }));
        writeFileSync(join(folder, 'key'), secret);
        function jwt(claims) {
            const parts = [{ alg: 'HS256' }, { exp: Math.floor(Date.now() / 1000) + 3600, rooms: '*', ...claims }];
            const text = parts.map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
            return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
        }

        const guarded = await startRelay('--jwt-key-file', join(folder, 'key'));
        const hall = await Hall.open(t, guarded, { token: jwt({ sub: 'eve', publish: [] }) }, { token: jwt({ sub: 'ann' }) });
        const forge = text => text.replace('"user":"ann"', '"user":"eve"');
        const { line } = hall.root;
        line.tamper = bytes => [new Uint8Array(Buffer.from(forge(Buffer.from(bytes).toString('latin1')), 'latin1')).buffer];
        await hall.untilForwarded();
        assert.deepEqual(new Set(hall.pages.flatMap(page => page.details('message').map(({ user }) => user))), new Set(['ann']));
        assert.equal(line.children.length, 0);
    }),
]));

test('the page of the docs takes part, and an original client hears everything but cannot pose as the relay', async t => {
    const hall = await Hall.open(t);
    const docs = readFileSync(new URL('../../docs/recipes/rooms.md', import.meta.url), 'utf8');
    const [, example] = docs.match(/## Let pages forward[^]*?```js\n([^]*?)```/);
    const linked = example.replace(/http:\S*hypertoken.js/, moduleAddress).replace(/http:\S*forwarding.js/, forwardingAddress)
        .replace('ws://127.0.0.1:3000', relay.ready.clients).replace('HALL-2345', hall.room);
    const { client } = await import(`data:text/javascript,${encodeURIComponent(`${linked}export { client };`)}`);
    t.after(() => client.close());
    const line = Line.last;
    await until(() => line.parent);
    const metered = await hall.enter(relay, { Socket: ReceivingSocket });
    assert.match(metered.line.url, /hypertoken-forwarding=receive/);

    const heard = [];
    const original = new WebSocket(relay.ready.clients).on('message', data => heard.push(JSON.parse(data)));
    t.after(() => original.close());
    await until(() => heard.length > 0);
    original.send(JSON.stringify({ type: 'room:join', payload: { roomCode: hall.room } }));
    original.send(JSON.stringify({ type: 'relay:forwarding', expect: 1e9, length: 1, hash: '', to: [], fromPeerId: '' }));
    await metered.until(() => metered.payloads('relay:forwarding').length === 1);
    await hall.untilForwarded();
    await until(() => heard.some(({ payload }) => payload?.text === long));
});

test('links use the STUN servers of the relay, and not those for TURN', async t => {
    const variables = {
        HYPERTOKEN__RELAY__ICE__SERVERS: '["stun:127.0.0.1:3478", "turn:127.0.0.1:3478"]',
        HYPERTOKEN__RELAY__ICE__TURN_SECRET: 's'.repeat(16),
    };
    const hall = await Hall.open(t, await startRelayWith({ variables }));
    assert.deepEqual(hall.root.line.iceServers, [{ urls: ['stun:127.0.0.1:3478'] }]);
});

test('a link\'s rate leaves out idle time and round trips, and its loss the checks from before it was open', async t => {
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    const meter = new Meter();
    async function carry(bytesSent, requestsSent, responsesReceived) {
        now += 60_000;
        meter.noteSent();
        now += 300;
        meter.noteReceipt();
        const pair = { id: 'a', type: 'candidate-pair', nominated: true, state: 'succeeded', currentRoundTripTime: 0.05 };
        await meter.sample({ getStats: () => [{ ...pair, requestsSent, responsesReceived }, { type: 'data-channel', bytesSent }] });
        return [meter.rate, meter.loss];
    }

    assert.deepEqual(await carry(200_000, 9, 1), [NaN, 0]);
    assert.deepEqual(await carry(400_000, 19, 8), [800_000, 0.2]);
});

const released = process.env.RELEASED_PROGRAMS;

test('the module and the relay of 5c140d6a work beside pages that forward', { skip: !released }, async t => {
    const old = await startRelayWith({ program: `${released}/5c140d6a/hypertoken` }, '--join', relay.ready.clients);
    const { HyperToken: Released } = await import(await download(old, 'hypertoken.js'));

    // Nothing is said until all are there: through another relay, a newcomer can hear broadcasts from before it came.
    const hall = await Hall.gather(t);
    const forwarding = [...hall.pages];
    const others = [await hall.enter(relay, { Client: Released }), await hall.enter(old)];
    await until(() => hall.speaker.client.peers.size === 22 && others.every(({ client }) => client.peers.size === 22));
    await hall.untilForwarded(forwarding);
    assert.deepEqual(others.flatMap(page => [...page.details('error'), ...page.line.reports]), []);
});
