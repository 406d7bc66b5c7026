// Pages in channels. HyperToken.Relay.Tests has them play with .NET peers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { released, startRelay, startRelayWith } from '../compat/relay.mjs';
import { inSeconds, jwt, keyFile } from './jwt.mjs';
import { Network } from './network.mjs';
import { download, numbers, Page, signed, until, untilReady, window } from './page.mjs';

const variables = { HYPERTOKEN__RELAY__MAX_CHANNELS_PER_CLIENT: '2' };
const first = await startRelayWith({ variables }, '--public-lobby');

// On a busy machine, a long message takes longer than a relay usually waits for it.
const patient = { variables: { HYPERTOKEN__RELAY__ORDER_PATIENCE: '60 s' } };
const second = await startRelayWith(patient, '--public-lobby', '--join', first.ready.clients);
const { joinChannel } = await import(await download(first, 'hypertoken-channels.js'));
await untilReady(second);

/** A page in a channel, and everything that the channel has told it. */
class Player {
    messages = [];
    missed = [];
    closed = [];

    static async join(page, name) {
        const player = Object.assign(new Player(), { page, channel: await joinChannel(page.client, name) });
        player.channel.addEventListener('message', ({ detail }) => player.messages.push(detail));
        player.channel.addEventListener('missed', ({ detail }) => player.missed.push(detail));
        player.channel.addEventListener('closed', ({ detail }) => player.closed.push(detail));
        return player;
    }

    get payloads() { return this.messages.map(({ payload }) => payload); }

    untilHas(payload) { return until(() => this.payloads.includes(payload)); }
}

const seat = (relay, name, options) => Player.join(new Page(relay.ready.clients, options), name);

/** A relay whose part a test plays, message by message. */
class ScriptedSocket {
    static latest;
    sent = [];
    bufferedAmount = 0;

    constructor() { ScriptedSocket.latest = this; }

    static async welcome(peerId, fields = { hasChannels: true }) {
        await until(() => ScriptedSocket.latest?.onmessage);
        const socket = ScriptedSocket.latest;
        ScriptedSocket.latest = null;
        socket.tell({ type: 'welcome', peerId, rateLimit: null, ...fields });
        return socket;
    }

    tell(message) { this.onmessage({ data: JSON.stringify(message) }); }

    broadcast(from, number, message) {
        this.tell({ type: 'relay:channel-message', channel: 'poker', from, stream: from, number, message });
    }

    /** Waits for the next request about a channel. */
    async next() {
        await until(() => this.sent.length > 0);
        return this.sent.shift();
    }

    async respond(fields = { mayPublish: true }) {
        const request = await this.next();
        this.tell({ type: 'relay:channel-response', call: request.call, ...fields });
        return request;
    }

    send(text) {
        const message = JSON.parse(text);
        if (message.type.startsWith('relay:channel-'))
            this.sent.push(message);
        else if (message.payload?.type === 'hypertoken:echo')
            queueMicrotask(() => this.onmessage && this.tell({ ...message, fromPeerId: message.targetPeerId }));
    }

    close() { }
}

async function seatScripted(t) {
    const page = new Page('ws://127.0.0.1:1', { WebSocket: ScriptedSocket });
    t.after(() => page.client.close());
    const joining = Player.join(page, 'poker');
    const socket = await ScriptedSocket.welcome('me');
    await socket.respond();
    return [await joining, socket];
}

function reconnect(socket, ...welcome) {
    socket.onclose({});
    window.dispatchEvent(new Event('online'));
    return ScriptedSocket.welcome(...welcome);
}

test('pages at two relays and in any room get each message of their channel once and in order, and others get none', async () => {
    const [ann, ben, cleo] = [await seat(first, 'poker'), await seat(first, 'poker', { room: 'SIDE' }), await seat(second, 'poker')];
    const other = await seat(first, 'Poker');
    const payloads = [...numbers(20), '[1]', null, new Uint8Array([1, 255]), { hand: new Float32Array([0.5]) }, 'x'.repeat(5 << 20), 'end'];

    await Promise.all(payloads.map(payload => ann.channel.broadcast('move', payload)));

    for (const player of [ben, cleo]) {
        await player.untilHas('end');
        assert.deepEqual(player.payloads, payloads);
        assert.deepEqual(player.messages[0], { from: ann.page.client.id, type: 'move', payload: 0, bytes: null });
    }

    await ben.channel.leave();
    await cleo.channel.broadcast('move', 'after');
    await ann.untilHas('after');
    assert.deepEqual([ann.payloads, ben.payloads.at(-1), other.payloads, other.page.details('message')], [['after'], 'end', [], []]);
    await assert.rejects(ben.channel.broadcast('move'), /has left/);
});

test('the first listener gets the messages since the join, also at a signed client', async () => {
    const ann = await seat(first, 'late');
    const channel = await joinChannel(new Page(first.ready.clients, {}, signed.HyperToken).client, 'late');
    await ann.channel.broadcast('move', 1);
    await assert.rejects(channel.request('state', ''), { code: 'no-member' });

    const { detail } = await new Promise(resolve => channel.addEventListener('message', resolve));

    assert.equal(detail.payload, 1);
});

test('a client that closes sends its last broadcast', async () => {
    const [ann, ben] = [await seat(first, 'last'), await seat(second, 'last')];

    ann.channel.broadcast('move', 'bye');
    ann.page.client.close();

    await ben.untilHas('bye');
    await assert.rejects(joinChannel(ann.page.client, 'last'), /closed/);
});

test('bad calls and limits are refused with their cause, and later calls work', async () => {
    const { page, channel } = await seat(first, 'one');

    await assert.rejects(joinChannel(page.client, 'one'), /already joined/);
    await assert.rejects(joinChannel(page.client, '\ud800'), TypeError);
    await assert.rejects(joinChannel({}, 'two'), TypeError);
    await assert.rejects(joinChannel(page.client, 'x'.repeat(257)), { code: 'invalid', message: /256 bytes/ });
    await assert.rejects(channel.broadcast('hypertoken:relay'), { code: 'invalid' });
    await assert.rejects(channel.broadcast('move', new Blob()), TypeError);
    await assert.rejects(channel.broadcast('move', 'x'.repeat(17 << 20)), RangeError);
    await joinChannel(page.client, 'two');
    await assert.rejects(joinChannel(page.client, 'three'), { code: 'limit', message: /max-channels-per-client/ });

    await channel.broadcast('move');
    assert.equal(page.details('error').length, 3);
});

test('a page whose relay is lost goes on at another, and is told that it may have missed messages', async () => {
    const network = await Network.to(first);
    const ann = await Player.join(new Page(network.address, { relays: [second.ready.clients] }), 'moving');
    const ben = await seat(first, 'moving');

    network.fail();
    const lost = assert.rejects(ann.channel.broadcast('move', 'lost'), { code: 'uncertain' });
    window.dispatchEvent(new Event('online'));
    await ann.page.until(() => ann.page.details('away').length > 0);
    await Promise.all([lost, ann.channel.broadcast('move', 'queued')]);

    await ben.untilHas('queued');
    await ben.channel.broadcast('move', 'reply');
    await ann.untilHas('reply');
    assert.deepEqual([ann.payloads, ben.payloads, ann.missed[0]], [['reply'], ['queued'], { from: null, count: null }]);
});

test('a page drops the messages that its next relay gets later than the previous one, and its own', async t => {
    const [player, socket] = await seatScripted(t);
    socket.broadcast('ben', 1, { type: 'move', payload: 1 });

    const next = await reconnect(socket, 'moved');
    await next.respond();
    [['ben', 1], ['me', 1], ['ben', 2]].forEach(([from, number]) => next.broadcast(from, number, { type: 'move', payload: number }));

    assert.deepEqual(player.payloads, [1, 2]);
});

test("a peer's payload and answer are JSON, text or bytes, and a request is repeated on a new connection", async t => {
    const [player, socket] = await seatScripted(t);
    const sources = ['{"a":1}', '{no', '7', [255]].map(source => Buffer.from(source));
    sources.forEach((bytes, i) => socket.broadcast('dealer', i + 1, { type: 'move', base64: bytes.toString('base64') }));
    socket.tell({ type: 'relay:channel-missed', channel: 'poker', from: 'dealer', count: 2 });
    assert.deepEqual(player.payloads, [{ a: 1 }, '{no', '7', new Uint8Array([255])]);
    assert.deepEqual([player.messages[2].bytes, player.missed], [new Uint8Array([55]), [{ from: 'dealer', count: 2 }]]);

    const answer = player.channel.request('state', 'all', { asBytes: true, timeout: 120_000 });
    const request = await socket.next();
    const next = await reconnect(socket, 'moved');
    await next.respond();

    assert.deepEqual(await next.respond({ base64: 'Nw==' }), request);
    assert.deepEqual(await answer, new Uint8Array([55]));
});

test('a page that meets a relay without channels gets errors, and joins at the next one that has them', async t => {
    const [player, socket] = await seatScripted(t);

    const old = await reconnect(socket, 'old', {});
    await assert.rejects(player.channel.broadcast('move'), { code: 'unsupported' });
    await assert.rejects(joinChannel(player.page.client, 'chess'), { code: 'unsupported' });
    assert.deepEqual([old.sent, player.page.details('error')[0].code], [[], 'unsupported']);

    await (await reconnect(old, 'new')).respond();
    await until(() => player.missed.length > 0);
});

test('a page joins again after a failure that may pass', async t => {
    const [player, socket] = await seatScripted(t);
    const next = await reconnect(socket, 'moved');

    await next.respond({ code: 'limit', error: 'Full.' });
    await next.respond();

    await until(() => player.missed.length > 0);
    assert.deepEqual([player.page.details('error').map(({ code }) => code), player.closed], [['limit'], []]);
});

test('a relay of the release refuses at once', { skip: !released }, async t => {
    const relay = await startRelayWith({ program: released });
    t.after(() => relay.stop('SIGKILL'));

    await assert.rejects(seat(relay, 'poker'), { code: 'unsupported' });
});

test('a JWT grants only the channels that it names, and a page loses one that its new token lacks', async t => {
    const relay = await startRelay('--jwt-key-file', keyFile);
    t.after(() => relay.stop('SIGKILL'));
    await assert.rejects(seat(relay, 'poker', { token: jwt({ sub: 'ann' }) }), { code: 'forbidden' });
    const reader = await seat(relay, 'poker', { token: jwt({ sub: 'ben', channels: '*', publish: 'POKER' }) });
    assert.equal(reader.channel.mayPublish, false);

    let channels = ['poker'];
    const cleo = await seat(relay, 'poker', { token: () => jwt({ sub: 'cleo', channels, exp: inSeconds(20) }) });
    await cleo.channel.broadcast('move', 'ace');
    await reader.untilHas('ace');
    channels = [];

    await until(() => cleo.closed.length > 0);
    assert.equal(cleo.closed[0].code, 'forbidden');
});
