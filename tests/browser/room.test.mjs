// What the members of a room know of each other, and share.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { WebSocket } from 'ws';
import { released, startRelay, startRelayWith } from '../compat/relay.mjs';
import { mockClock, download, numbers, Page, until } from './page.mjs';

const token = 'a+b/c+0123456789abcdef=';
let relay, rooms = 0;

before(async () => relay = await startRelayWith({ variables: { HYPERTOKEN__RELAY__CLIENT_TOKEN: token } }));
after(() => relay.stop());

async function enter(options) {
    const page = new Page(relay.ready.clients, { token, ...options });
    await page.client.ready;
    return page;
}

/** Brings pages into a new room, one after the other. */
async function fillRoom(...options) {
    const [room, pages] = [`ROOM-${++rooms}`, []];
    for (const each of options)
        pages.push(await enter({ room, ...each }));

    await until(() => pages.every(({ client }) => client.peers.size === pages.length - 1));
    return pages;
}

test('the others know who a page is when it joins, and when that changes', async () => {
    const [ann, ben] = await fillRoom({ me: { name: 'Ann' } }, { me: { name: '<b>Ben</b>' } });
    assert.deepEqual(
        [ann.details('joined'), ben.details('joined')],
        [[{ id: ben.client.id, me: ben.client.me }], [{ id: ann.client.id, me: ann.client.me }]]);

    ben.client.me = { name: 'Benno' };
    await ann.until(() => ann.details('changed').length === 1);
    assert.deepEqual(ann.client.peers.get(ben.client.id).me, { name: 'Benno' });
    assert.throws(() => ben.client.me = 'x'.repeat(20_000), RangeError);
});

test('a page on its way into a room does not hear those who are in none', async () => {
    const stranger = new WebSocket(`${relay.ready.clients}?token=${encodeURIComponent(token)}`);
    await once(stranger, 'message');

    /** Begins in the lobby, and holds the page's requests back until the stranger's broadcast has arrived. */
    class Late extends WebSocket {
        #received = new Promise(resolve => this.on('message', text => String(text).includes('for nobody') && resolve()));

        constructor(address, protocols) {
            super(address.replace('hypertoken-start=room', 'hypertoken-start=lobby'), protocols);
            this.once('message', () => stranger.send('{"type":"for nobody"}'));
        }

        send(text) { this.#received.then(() => super.send(text)); }
    }

    const [page] = await fillRoom({ WebSocket: Late });
    stranger.close();
    assert.deepEqual(page.details('message'), []);
});

test('a page on its way into a room does not take a page that greets it from the lobby for a member', async () => {
    const lobbyist = await enter({});

    /** Begins in the lobby, and holds the page's requests back until the greeting has arrived, as if the room had to be fetched. */
    class Late extends WebSocket {
        #greeted = new Promise(resolve => this.on('message', text => String(text).includes('"start"') && resolve()));

        constructor(address, protocols) { super(address.replace('hypertoken-start=room', 'hypertoken-start=lobby'), protocols); }

        send(text) { this.#greeted.then(() => super.send(text)); }
    }

    const [page] = await fillRoom({ WebSocket: Late });
    lobbyist.client.close();
    assert.deepEqual([page.details('joined'), page.details('left')], [[], []]);
});

test('what members send on joined comes after the promise for the room', async () => {
    const [member] = await fillRoom({});
    member.client.addEventListener('joined', ({ detail }) => member.client.send(detail.id, 'board'));
    const [{ client }, types] = [await enter({ room: member.client.room }), []];
    client.addEventListener('message', ({ detail }) => types.push(detail.type));
    await member.client.send(client.id, 'last');

    await until(() => types.includes('last'));
    assert.deepEqual(types, ['board', 'last']);
});

test('a program may keep values of its own as state and isHost', async () => {
    const [{ client }] = await fillRoom({});
    Object.assign(client, { state: 'mine', isHost: 'mine' });
    assert.deepEqual([client.state, client.isHost], ['mine', 'mine']);
});

test('a newcomer has the state when it is ready, although its writer has left', async () => {
    const [writer, keeper] = await fillRoom({}, {});
    Object.assign(writer.client.state, { map: 'x'.repeat(200_000), round: 1, gone: true });
    delete writer.client.state.gone;
    assert.throws(() => writer.client.state.more = 'x'.repeat(100_000), RangeError);
    writer.client.close();
    await keeper.until(() => keeper.details('left').length === 1);

    const late = await enter({ room: keeper.client.room });
    assert.deepEqual({ ...late.client.state }, { map: 'x'.repeat(200_000), round: 1 });
});

test('pages that write at the same time end with the same state', async () => {
    const pages = await fillRoom({}, {}, {});
    for (const i of numbers(100))
        pages.forEach(({ client }, writer) => client.state[`key ${i % 7}`] = [writer, i]);

    await Promise.all(pages.flatMap(({ client }) => [...client.peers.keys()].map(id => client.send(id, 'done'))));
    pages.forEach(({ client }) => assert.deepEqual({ ...client.state }, { ...pages[0].client.state }));
});

test('the oldest page is the host, and the next when it leaves', async () => {
    const pages = await fillRoom({}, {}, {});
    assert.deepEqual(pages.map(({ client }) => client.isHost), [true, false, false]);

    pages[0].client.close();
    await until(() => pages[1].client.isHost && pages[2].client.peers.get(pages[1].client.id).isHost);
    assert.deepEqual(pages.slice(1).map(page => page.details('host')), [[{ isHost: true }], []]);
});

test('a request brings the answer, the failure, or the news that none comes', async () => {
    const [requester, { client }] = await fillRoom({}, {});
    const answers = { double: async number => 2 * number, fail: async () => { throw new Error('No dice.'); } };
    client.addEventListener('request', ({ detail: { type, payload, answer } }) => answers[type] && answer(answers[type](payload)));

    assert.equal(await requester.client.request(client.id, 'double', 21), 42);
    await assert.rejects(requester.client.request(client.id, 'fail'), /No dice/);
    await assert.rejects(requester.client.request(client.id, 'ignored', null, { timeout: 1 }), /answer/);
    const open = requester.client.request(client.id, 'ignored');
    client.close();
    await assert.rejects(open, /has left/);
});

test('of many positions only the newest waits for the relay', async () => {
    const [mover, other] = await fillRoom({}, {});
    numbers(1000).forEach(x => mover.client.broadcast('at', x, { newestOnly: true }));
    await other.until(() => other.payloads('at').length > 0);
    assert.deepEqual(other.payloads('at'), [999]);
});

test('binary data inside an object arrives as what it was', async () => {
    const [one, other] = await fillRoom({}, {});
    const payload = { mesh: new Float32Array([1.5, 2]), parts: [new Uint8Array([1, 2, 3]).subarray(1), new ArrayBuffer(2)] };
    one.client.broadcast('model', payload);
    one.client.send(other.client.id, 'model', payload);
    await other.until(() => other.payloads('model').length === 2);
    assert.deepEqual(other.payloads('model'), [payload, payload]);
});

test('a file for three leaves its sender once', async () => {
    let sent = 0;
    class Counting extends WebSocket {
        send(text) {
            sent += text.length;
            super.send(text);
        }
    }

    const [sender, ...others] = await fillRoom({ WebSocket: Counting }, {}, {}, {});
    const bytes = new Uint8Array(randomBytes(3_000_000));
    await sender.client.broadcast('file', bytes);
    others.forEach(page => assert.deepEqual(page.payloads('file'), [bytes.buffer]));
    assert.ok(sent < 2 * bytes.length, `${sent} characters`);
});

test('a client can be in several rooms', async () => {
    const [[both], [other]] = [await fillRoom({ me: 'Ann' }), await fillRoom({})];
    const second = both.client.openRoom({ room: other.client.room });
    await second.broadcast('hello');
    await other.until(() => other.payloads('hello').length === 1);
    both.client.close();

    await other.until(() => other.details('left').length === 1);
    assert.deepEqual(other.details('joined'), [{ id: second.id, me: 'Ann' }]);
});

test('an exact room keeps case apart, and joins the two spellings of a letter', async () => {
    const pages = await Promise.all(['aB3x9Kqz', 'Ab3X9kQZ', 'caf\u00e9', 'cafe\u0301', 'x'.repeat(500)]
        .map(exactRoom => enter({ exactRoom })));
    const codes = pages.map(({ client }) => client.room);
    assert.deepEqual(codes.map(code => codes.indexOf(code)), [0, 1, 2, 2, 4]);
    await assert.rejects(enter({ room: 'x'.repeat(65) }), /can have 64 characters/);
});

test('a wrong token says so, and a right one may stand in the address as it is', async () => {
    const refused = new Page(relay.ready.clients, { token: 'wrong' });
    await refused.until(() => refused.details('error').length > 0);
    refused.client.close();
    assert.match(refused.details('error')[0].message, /wants a token/);

    const socket = new WebSocket(`${relay.ready.clients}/?token=${token}`);
    assert.equal(await new Promise(resolve => socket.on('open', () => resolve('open')).on('close', resolve)), 'open');
    socket.close();
});

test('the round trip is measured anew while the page looks at it', async t => {
    const advance = mockClock(t);
    const [one, other] = await fillRoom({}, {});
    await one.client.send(other.client.id, 'quick');
    let isLate = true;
    t.mock.method(WebSocket.prototype, 'send', new Proxy(WebSocket.prototype.send, {
        apply: (send, socket, texts) => [send.apply(socket, texts), isLate && advance(5), isLate = false],
    }));
    await one.client.send(other.client.id, 'slow');
    const roundTrip = () => one.client.peers.get(other.client.id).roundTrip;
    assert.ok(roundTrip() >= 5000);

    await until(() => roundTrip() < 5000);
});

for (const age of ['new', 'released'])
    test(`pages with the released module share a room with new ones, at a ${age} relay`, { skip: !released }, async () => {
        const old = await startRelayWith({ program: released });
        const at = age === 'new' ? await startRelay() : old;
        const { HyperToken: Released } = await import(await download(old, 'hypertoken.js'));
        const first = new Page(at.ready.clients, { exactRoom: 'Mixed', me: 'Ann' });
        const room = await first.client.ready;
        first.client.state.round = 1;
        const pages = [first, new Page(at.ready.clients, { room }, Released), new Page(at.ready.clients, { room, me: 'Cem' })];
        await until(() => pages.every(({ client }) => client.peers.size === 2));

        for (const { client } of pages) {
            client.broadcast('said', 1);
            client.broadcast('at', 1, { newestOnly: true });
            await Promise.all([
                client.broadcast('file', new Uint8Array(100_000)),
                ...[...client.peers.keys()].map(id => client.send(id, 'sent', 1)),
            ]);
        }

        await until(() => pages.every(page => ['said', 'at', 'file', 'sent'].every(type => page.payloads(type).length === 2)));
        assert.deepEqual(pages.map(page => [page.details('message').length, page.details('error')]), pages.map(() => [8, []]));
        assert.equal(pages[2].client.state.round, 1);
        pages.forEach(({ client }) => client.close());
        await Promise.all([old.stop(), at.stop()]);
    });
