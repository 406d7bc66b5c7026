// Rooms that the relays keep: what they cost, what they survive, and who may do what.
import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { WebSocket } from 'ws';
import { released, startRelay, startRelayWith } from '../compat/relay.mjs';
import { Network } from './network.mjs';
import { download, numbers, Page, until, untilReady } from './page.mjs';

const folder = mkdtempSync(join(tmpdir(), 'hypertoken-'));
let relay;

before(async () => relay = await startRelay());
after(async () => {
    await relay.stop();
    rmSync(folder, { recursive: true });
});

async function enter(at, options, Client) {
    const page = new Page(at.ready.clients, options, Client);
    await page.client.ready;
    return page;
}

const enterAll = (count, at, options) => Promise.all(numbers(count).map(() => enter(at, options)));
const closeAll = pages => pages.forEach(({ client }) => client.close());

test('25 pages that come at once all have the state when they are ready, and a write is one message', async () => {
    const sent = [];
    class Recording extends WebSocket {
        send(text) { super.send(sent[sent.length] = text); }
    }

    const first = await enter(relay, { room: 'SCORE', WebSocket: Recording });
    first.client.state.score = 41;
    await until(() => sent.some(text => text.includes('score')));
    const pages = await Promise.all(numbers(25).map(async () => {
        const page = await enter(relay, { room: 'SCORE' });
        page.client.state.score ??= 0;
        return page;
    }));

    first.client.state.round = 2;
    await until(() => pages.every(({ client }) => client.state.round === 2));
    assert.deepEqual([first, ...pages].map(({ client }) => client.state.score), numbers(26).map(() => 41));
    assert.equal(sent.filter(text => text.includes('"round"')).length, 1);
    closeAll([first, ...pages]);
});

test('40 members lose nothing and stay the same for each other when a relay is killed', async () => {
    const doomed = await startRelay('--join', relay.ready.clients);
    const options = { room: 'CROWD', relays: [relay.ready.clients] };
    const pages = [...await enterAll(20, relay, options), ...await enterAll(20, doomed, options)];
    await until(() => pages.every(({ client }) => client.peers.size === 39));
    const publishers = [pages[0], pages[39]];
    const publish = from => publishers.forEach(({ client }, i) => numbers(5).forEach(n => client.broadcast(`from ${i}`, from + n)));

    publish(0);
    await doomed.stop('SIGKILL');
    publish(5);
    pages[39].client.state.round = 2;

    const subscribers = pages.slice(1, -1);
    await until(() => subscribers.every(page =>
        [0, 1].every(i => page.payloads(`from ${i}`).includes(9)) && page.client.state.round === 2));
    for (const page of subscribers) {
        assert.deepEqual([page.payloads('from 0'), page.payloads('from 1')], [numbers(10), numbers(10)]);
        assert.deepEqual([page.details('left'), page.details('missed'), page.details('joined').length], [[], [], 39]);
    }

    assert.equal(await pages[1].client.send(pages[38].client.id, 'found'), undefined);
    closeAll(pages);
});

test('a page without the member list has their number, and can answer one that it has heard', async () => {
    const [listing, counting] = [await enter(relay, { room: 'HALL' }), await enter(relay, { room: 'HALL', memberList: false })];
    const other = await enter(relay, { room: 'HALL', memberList: false });
    other.client.addEventListener('request', ({ detail }) => detail.answer('yes'));
    other.client.broadcast('hello');
    await counting.until(() => counting.payloads('hello').length === 1);

    assert.equal(await counting.client.request(counting.details('message')[0].from, 'there?'), 'yes');
    await until(() => [listing, counting].every(({ client }) => client.memberCount === 3));
    assert.deepEqual([listing.client.peers.size, counting.client.peers.size, counting.details('joined')], [2, 0, []]);
    listing.client.close();
    await until(() => counting.client.isHost && counting.client.memberCount === 2);
});

test('state outlives the last page only if that has asked for it', async () => {
    for (const [keepState, expected] of [[0, undefined], [60_000, 41]]) {
        const writer = await enter(relay, { room: `KEEP ${keepState}`, keepState });
        writer.client.state.score = 41;
        await writer.client.leaveRoom();

        const witness = await enter(relay, {});
        await witness.client.joinRoom(`KEEP ${keepState}`, { create: true });
        assert.equal(witness.client.state.score, expected);
        closeAll([writer, witness]);
    }

    await assert.rejects(enter(relay, { room: 'KEEP', keepState: 1e10 }), /for at most 86400000 ms/);
});

test('a page whose browser closes with 1001 has left', async () => {
    const resumable = await startRelayWith({ variables: { HYPERTOKEN__RELAY__RESUME_LIMIT: '1 h' } });
    let socket;
    class Capturing extends WebSocket {
        constructor(address, protocols) {
            super(address, protocols);
            socket = this;
        }
    }

    const [stayer, leaver] = [await enter(resumable, { room: 'TABS' }), await enter(resumable, { room: 'TABS', WebSocket: Capturing })];
    socket.onclose = null;
    socket.close(1001);
    await stayer.until(() => stayer.details('left').length === 1);
    assert.deepEqual(stayer.details('left'), [{ id: leaver.client.id }]);
    closeAll([stayer, leaver]);
    await resumable.stop();
});

for (const who of ['sender', 'receiver']) test(`a message does not overtake a write while its ${who} resumes its session`, async () => {
    let socket;
    class Capturing extends WebSocket {
        constructor(address, protocols) {
            super(address, protocols);
            socket = this;
        }
    }

    const [steady, resuming] = [await enter(relay, { room: who }), await enter(relay, { room: who, WebSocket: Capturing })];
    const [sender, receiver] = who === 'sender' ? [resuming, steady] : [steady, resuming];
    await sender.client.send(receiver.client.id, 'hello');
    const seen = [];
    receiver.client.addEventListener('message', () => seen.push(receiver.client.state.turn));

    // The page has yet to notice, so its write is lost with the connection.
    socket.terminate();
    if (who === 'receiver')
        await resuming.until(() => resuming.details('away').length > 0);

    sender.client.state.turn = 1;
    await sender.client.send(receiver.client.id, 'turn');

    assert.deepEqual(seen, [1]);
    closeAll([steady, resuming]);
});

test('saved() rejects while the relay is silent, after a change of rooms, in the lobby and at the close', async () => {
    const network = await Network.to(relay);
    const { client } = new Page(network.address, { room: 'UNSAVED' });
    client.state.early = 1;
    await client.saved({ timeout: Infinity });

    network.toRelay.allow(0);
    client.state.score = 41;
    await assert.rejects(client.saved({ timeout: 1 }), /in time/);
    assert.ok(client.isSaving);
    const sent = client.saved({ timeout: Infinity });
    const joined = client.joinRoom('ELSEWHERE', { create: true });
    await new Promise(resolve => setImmediate(resolve));
    client.state.late = 1;
    const late = assert.rejects(client.saved({ timeout: Infinity }), /left the room/);
    network.toRelay.allow(Infinity);
    await Promise.all([sent, joined, late]);

    await client.leaveRoom();
    await assert.rejects(client.saved(), /No relay keeps/);
    await client.joinRoom('UNSAVED', { create: true });
    client.state.score = 42;
    const last = client.saved();
    client.close();
    await assert.rejects(last, /was closed/);
});

const secret = 's'.repeat(32);
const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const signers = {
    HS256: [secret, text => createHmac('sha256', secret).update(text).digest()],
    ES256: [
        publicKey.export({ type: 'spki', format: 'pem' }),
        text => sign('sha256', text, { key: privateKey, dsaEncoding: 'ieee-p1363' }),
    ],
};

for (const [alg, [key, signText]] of Object.entries(signers)) test(`a JWT with ${alg} says who a page is and what it may do`, async () => {
    function jwt(claims) {
        const parts = [{ alg, typ: 'JWT' }, { exp: Math.floor(Date.now() / 1000) + 3600, ...claims }];
        const text = parts.map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
        return `${text}.${signText(Buffer.from(text)).toString('base64url')}`;
    }

    writeFileSync(join(folder, alg), key);
    const guarded = await startRelay('--jwt-key-file', join(folder, alg));
    const ann = await enter(guarded, { exactRoom: 'Doc 17', token: async () => jwt({ sub: 'ann', rooms: ['Doc 17'] }) });
    const ben = await enter(guarded, { exactRoom: 'Doc 17', token: jwt({ sub: 'ben', rooms: '*', publish: [], write: [] }) });
    await assert.rejects(enter(guarded, { exactRoom: 'Doc 17', token: jwt({ sub: 'eve', rooms: ['Doc 18'] }) }), /may not enter/);
    for (const token of [jwt({ sub: 'eve', rooms: '*', exp: 1 }), `${jwt({ sub: 'eve', rooms: '*' }).slice(0, -8)}AAAAAAAA`]) {
        const refused = new Page(guarded.ready.clients, { token });
        await refused.until(() => refused.details('error').length > 0);
        refused.client.close();
        assert.match(refused.details('error')[0].message, /wants a token/);
    }

    assert.deepEqual(ben.client.access, { user: 'ben', mayPublish: false, mayWrite: false });
    assert.throws(() => ben.client.state.score = 99, /may not write/);
    await assert.rejects(ben.client.broadcast('boo'), /may not broadcast/);

    // A page can send anything, so the others must not rely on its own checks.
    const frame = { type: 'hypertoken:link', link: 1e9, at: 1, ack: [0, 0, 0], first: 1 };
    const items = [{ state: [['score', Date.now(), '99']], room: ann.client.room }, { type: 'boo', broadcast: [9, 1] }];
    const toAnn = payload => ben.client.askRelay({ type: 'p2p', targetPeerId: ann.client.id, payload });
    await ben.client.askRelay({ type: 'boo' });
    await toAnn({ ...frame, items: [{ start: [9, 1, 0], room: ann.client.room }, ...items] });
    await ben.client.askRelay({ type: 'boo', targetPeerId: ann.client.id, broadcast: [9, 1] });
    const file = { file: 1, type: 'boo', size: 1, part: 'AA==', isBroadcast: true };
    await ben.client.askRelay({ type: 'hypertoken:file', targetPeerId: ann.client.id, payload: file });
    await toAnn({ type: 'end', payload: 1, user: 'admin' });
    await ann.until(() => ann.payloads('end').length === 1);

    assert.deepEqual(ann.details('message').map(({ type, user }) => [type, user]), [['end', 'ben']]);
    assert.deepEqual([ann.client.state.score, ann.client.peers.get(ben.client.id).user], [undefined, 'ben']);
    closeAll([ann, ben]);
    await guarded.stop();
});

test('released pages and new ones share state and one host, over both kinds of relay', { skip: !released }, async () => {
    const current = await startRelay();
    const old = await startRelayWith({ program: released }, '--join', current.ready.clients);
    await untilReady(old);
    const { HyperToken: Released } = await import(await download(old, 'hypertoken.js'));
    const pages = [];
    for (const [at, Client] of [[current, Released], [current], [old], [old, Released], [current]]) {
        pages.push(await enter(at, { room: 'MIXED', me: pages.length }, Client));
        pages.at(-1).client.state[pages.length] = true;
        await until(() => pages.every(({ client }) => client.peers.size === pages.length - 1 && client.state[pages.length]));
    }

    const atOld = pages[2].client;
    atOld.state[3] = 'again';
    await atOld.saved({ timeout: Infinity });
    pages.forEach(({ client }) => client.broadcast('said', client.me));
    await until(() => pages.every(page => page.payloads('said').length === 4 && Object.keys(page.client.state).length === 5));
    await until(() => pages.filter(({ client }) => client.isHost).length === 1);
    for (const page of pages) {
        const others = numbers(5).filter(me => me !== page.client.me);
        assert.deepEqual([page.details('joined').map(({ me }) => me).sort(), page.details('error')], [others, []]);
    }

    closeAll(pages);
    await Promise.all([old.stop(), current.stop()]);
});
