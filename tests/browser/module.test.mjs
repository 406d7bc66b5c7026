// The module for web pages in Node.js, which has no data channels: everything goes through relays. The tests in
// tests/HyperToken.Browser.Tests have real browsers.
//   npm install && npm test            HYPERTOKEN names the executable, if it is not the release build of this repository
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { WebSocket, WebSocketServer } from 'ws';
import { startRelay } from '../compat/relay.mjs';
import { HyperToken, connectPair, numbers, Page, until } from './page.mjs';

/** Starts a relay with another limit for the messages of a client. */
function startLimitedRelay(limit, ...options) {
    const folder = mkdtempSync(join(tmpdir(), 'hypertoken-'));
    const config = join(folder, 'relay.conf');
    writeFileSync(config, `hypertoken.relay.rate-limit { ${limit} }`);
    return startRelay('--config', config, ...options).finally(() => rmSync(folder, { recursive: true }));
}

describe('two pages at two relays', () => {
    const relays = [];
    let one, other;

    before(async () => {
        relays.push(await startRelay());
        relays.push(await startRelay('--join', relays[0].ready.address));
        [one, other] = await connectPair(relays[0].ready.clients, relays[1].ready.clients);
    });

    after(async () => {
        one.client.close();
        other.client.close();
        await Promise.all(relays.map(relay => relay.stop()));
    });

    test('hear what is for them', async () => {
        const payload = { text: 'grüße 🎲', list: [1, 2.5, null, true] };
        await one.client.broadcast('greeting', payload);
        await other.until(() => other.payloads('greeting').length === 1);
        await other.client.send(one.client.id, 'answer', payload);

        const [greeting] = other.details('message').filter(({ type }) => type === 'greeting');
        assert.deepEqual(greeting, { from: one.client.id, type: 'greeting', payload, isBroadcast: true });
        const [answer] = one.details('message').filter(({ type }) => type === 'answer');
        assert.deepEqual(answer, { from: other.client.id, type: 'answer', payload, isBroadcast: false });
    });

    test('hear thousands of messages in order, more than a relay takes one by one', async () => {
        const pairs = [[one, other], [other, one]];
        for (const i of numbers(10_000)) {
            for (const [from, to] of pairs) {
                from.client.broadcast('said', i);
                from.client.send(to.client.id, 'sent', i);
            }
        }

        for (const [, to] of pairs) {
            await to.until(() => to.payloads('said').length >= 10_000 && to.payloads('sent').length >= 10_000);
            assert.deepEqual(to.payloads('said'), numbers(10_000));
            assert.deepEqual(to.payloads('sent'), numbers(10_000));
            assert.deepEqual(to.details('away'), []);
        }
    });

    test('hear a broadcast although its sender never stops to talk to somebody', async () => {
        const sending = setInterval(() => numbers(20).forEach(i => one.client.send(other.client.id, 'talk', i)), 1);
        one.client.broadcast('aside', 1);
        await other.until(() => other.payloads('aside').length === 1).finally(() => clearInterval(sending));
    });

    test('exchange long texts and files', async () => {
        const text = 'all work and no play 🎲 '.repeat(20_000);
        await one.client.send(other.client.id, 'text', text);
        assert.deepEqual(other.payloads('text'), [text]);

        const bytes = Uint8Array.from(numbers(3_000_000));
        const progress = [];
        const blob = new Blob([bytes], { type: 'image/png' });
        await one.client.broadcast('file', blob, { onProgress: ({ sent }) => progress.push(sent) });
        const [file] = other.payloads('file');
        assert.equal(file.type, 'image/png');
        assert.deepEqual(new Uint8Array(await file.arrayBuffer()), bytes);
        assert.equal(progress.at(-1), bytes.length);
        assert.deepEqual(progress, progress.toSorted((a, b) => a - b));
    });

    test('send more files at once than can wait for a peer', async () => {
        const files = numbers(15).map(i => new Uint8Array(1_300_000).fill(i));
        await Promise.all(files.map(file => one.client.send(other.client.id, 'photo', file)));
        assert.deepEqual(other.payloads('photo').map(photo => new Uint8Array(photo)), files);
    });

    test('forget what they have of a file that cannot be read to its end', async () => {
        class Lost extends Blob {
            get size() { return 200 << 20; }

            slice() { return { arrayBuffer: () => Promise.reject(new Error('The file has changed.')) }; }
        }

        for (let times = 0; times < 2; times++)
            await assert.rejects(one.client.send(other.client.id, 'lost', new Lost()), /The file has changed/);

        await one.client.send(other.client.id, 'found', new Uint8Array(1));
        assert.deepEqual(other.details('missed'), []);
    });

    test('share the room with clients of other kinds', async () => {
        const socket = new WebSocket(relays[0].ready.clients);
        const received = [];
        socket.on('message', text => received.push(JSON.parse(text)));
        await once(socket, 'open');
        socket.send(JSON.stringify({ type: 'room:join', payload: { roomCode: one.client.room } }));
        await one.until(() => one.client.peers.size === 2);

        socket.send(JSON.stringify({ type: 'chat', payload: 'hello' }));
        await other.until(() => other.payloads('chat').length === 1);
        await other.client.broadcast('chat', 'hello, too');
        while (!received.some(({ type }) => type === 'chat'))
            await once(socket, 'message');

        assert.equal(received.find(({ type }) => type === 'chat').payload, 'hello, too');
        assert.ok(received.every(message => !JSON.stringify(message.payload ?? '').includes('hypertoken:')));
        socket.close(1000);
        await one.until(() => one.client.peers.size === 1);
    });

    test('see at once who leaves the room, and hear nothing from outside', async () => {
        const { room } = one.client;
        one.client.broadcast('last words', room);
        const left = one.client.leaveRoom();
        one.client.broadcast('outside', room);
        await left;
        await other.until(() => other.client.peers.size === 0);
        await one.client.send(other.client.id, 'letter', room);

        await one.client.joinRoom(room);
        await other.until(() => other.client.peers.has(one.client.id));
        await one.client.broadcast('back', room);
        await other.until(() => other.payloads('back').length === 1);
        assert.deepEqual(['last words', 'outside', 'letter'].map(type => other.payloads(type)), [[room], [], []]);
    });

    test('survive the nonsense of others', async () => {
        const socket = new WebSocket(relays[0].ready.clients);
        await once(socket, 'open');
        socket.send(JSON.stringify({ type: 'room:join', payload: { roomCode: one.client.room } }));
        await one.until(() => one.client.peers.size === 2);

        const frame = { type: 'hypertoken:link', link: 9, at: 1, ack: [0, 0, 0], first: 1 };
        const payloads = [
            null, 5, 'text', { type: 7 }, { type: 'webrtc-offer' },
            { type: 'hypertoken:link' }, { type: 'hypertoken:link', was: 7 },
            { ...frame, items: [null, 5] },
            { ...frame, link: 10, items: [{ start: 1 }] },
            { ...frame, link: 11, items: [{ file: 1, type: 'x', size: -1 }] },
        ];
        const broadcasts = [
            { type: 'hypertoken:broadcasts', payload: [null, {}] },
            { type: 'x', broadcast: 5 },
            { type: 'x', broadcast: ['a', 1e300] },
        ];
        const messages = payloads.map(payload => ({ type: 'p2p', targetPeerId: one.client.id, payload }));
        [...messages, ...broadcasts].forEach(message => socket.send(JSON.stringify(message)));
        socket.send(JSON.stringify({ type: 'end' }));
        await one.until(() => one.payloads('end').length === 1);
        await other.client.send(one.client.id, 'still', 'here');
        assert.deepEqual(one.payloads('still'), ['here']);
        assert.match(one.details('error').at(-1).message, /has sent nonsense/);
        socket.close(1000);
        await one.until(() => one.client.peers.size === 1);
    });

    test('cannot be made to believe that somebody else has sent a message', async () => {
        const socket = new WebSocket(relays[0].ready.clients);
        await once(socket, 'open');
        socket.send(JSON.stringify({ type: 'room:join', payload: { roomCode: one.client.room } }));
        const forged = { type: 'forged', payload: 1, from: other.client.id };
        const frame = { type: 'hypertoken:link', link: 1, at: 1, ack: [0, 0, 0], first: 1, items: [forged] };
        for (const payload of [forged, frame])
            socket.send(JSON.stringify({ type: 'p2p', targetPeerId: one.client.id, payload }));

        await one.until(() => one.payloads('forged').length === 2);
        const senders = one.details('message').filter(({ type }) => type === 'forged').map(({ from }) => from);
        assert.ok(!senders.includes(other.client.id));
        socket.close(1000);
        await until(() => [one, other].every(({ client }) => client.peers.size === 1));
    });

    test('are told what does not work', async () => {
        await assert.rejects(one.client.broadcast('room:create'), TypeError);
        await assert.rejects(one.client.broadcast('text', 'x'.repeat(17_000_000)), /too long for a broadcast/);
        await assert.rejects(one.client.joinRoom('AAAA-AAAA'), /Room not found: AAAA-AAAA/);
        await assert.rejects(one.client.joinRoom(''), /Room not found/);
        assert.equal(one.client.room, other.client.room);
        await assert.rejects(one.client.send('peer-nobody', 'file', new Uint8Array(1)), /takes no files/);
        for (const id of ['', null, undefined, 7])
            await assert.rejects(one.client.send(id, 'letter'), TypeError);
    });

    test('find a room whose code was typed without its hyphen', async () => {
        const third = new Page(relays[0].ready.clients);
        await third.client.joinRoom(one.client.room.replace('-', ''));
        assert.equal(third.client.room, one.client.room);
        third.client.close();
    });

    test('send files to those who stay', async () => {
        const third = new Page(relays[0].ready.clients, { room: one.client.room });
        third.client.addEventListener('progress', () => third.client.close(), { once: true });
        await third.client.ready;
        const { id } = third.client;
        await one.until(() => one.client.peers.has(id));
        const files = other.payloads('file').length;
        const file = new Uint8Array(3_000_000);
        const direct = one.client.send(id, 'letter', file);
        await one.client.broadcast('file', file);
        assert.equal(other.payloads('file').length, files + 1);
        await assert.rejects(direct, /has left/);
        await assert.rejects(one.client.send(id, 'letter', file), /has left/);
        await assert.rejects(one.client.send(id, 'letter', 'text'), /has left/);
    });

    test('go on speaking when the clock of their computer is set back', async t => {
        const later = Date.now() + 60_000;
        const clock = t.mock.method(Date, 'now', () => later);
        await one.client.broadcast('before', null);
        clock.mock.restore();
        one.client.broadcast('after', null);
        await other.until(() => other.payloads('after').length === 1);
    });
});

test('a page that loses its relay stays the same for the others, and misses nothing', async () => {
    // The usual rate in a longer window: a relay that stalls reads many messages at once, and would disconnect the pages.
    const limit = 'max-messages = 6000, window = 60 s';
    const first = await startLimitedRelay(limit);
    const second = await startLimitedRelay(limit, '--join', first.ready.address);
    const [one, other] = await connectPair(first.ready.clients, second.ready.clients, { relays: [second.ready.clients] });
    const { id, room } = one.client;
    const left = other.details('left').length;
    let published = 0;
    const publishing = setInterval(() => {
        for (const [from, to] of [[one, other], [other, one]]) {
            from.client.broadcast('said', published);
            from.client.send(to.client.id, 'sent', published);
        }

        published++;
    }, 10).unref();

    // Pages recognize each other at another relay only after their link has carried something both ways.
    for (const page of [one, other])
        await page.until(() => page.payloads('said').length > 20 && page.payloads('sent').length > 20);

    await first.stop();
    await one.until(() => one.details('open').length === 2);
    const until = published + 50;
    await other.until(() => other.payloads('said').length > until);
    clearInterval(publishing);

    for (const page of [one, other]) {
        await page.until(() => page.payloads('said').length === published && page.payloads('sent').length === published);
        assert.deepEqual(page.payloads('said'), numbers(published));
        assert.deepEqual(page.payloads('sent'), numbers(published));
        assert.deepEqual(page.details('missed'), []);
    }

    assert.equal(one.client.id, id);
    assert.equal(one.client.room, room);
    assert.ok(other.details('message').every(({ from }) => from === id));
    assert.deepEqual(other.details('left').slice(left), []);
    one.client.close();
    await other.until(() => other.client.peers.size === 0);
    other.client.close();
    await second.stop();
});

test('a page that closes its client still says everything, and nothing after that', async () => {
    const relay = await startRelay();
    const [one, other] = await connectPair(relay.ready.clients, relay.ready.clients);
    const text = 'x'.repeat(3_000_000);
    one.client.broadcast('text', text);
    one.client.send(other.client.id, 'letter', text);
    one.client.broadcast('last');
    const room = one.client.joinRoom('ELSE-2345', { create: true });
    one.client.close();
    await other.until(() => other.client.peers.size === 0);
    assert.deepEqual(['text', 'letter', 'last'].map(type => other.payloads(type)), [[text], [text], [null]]);

    assert.equal(one.client.room, null);
    assert.equal(one.client.peers.size, 0);
    const calls = [
        room, one.client.broadcast('text'), one.client.broadcast('file', new Blob()), one.client.send(other.client.id, 'text'),
        one.client.createRoom(), one.client.joinRoom('ELSE-2345'), one.client.leaveRoom(),
    ];
    for (const call of calls)
        await assert.rejects(call, /This client was closed/);

    assert.deepEqual(one.details('error'), []);
    const early = new Page(relay.ready.clients);
    early.client.close();
    await assert.rejects(early.client.ready, /This client was closed/);
    other.client.close();
    await relay.stop();
});

test('wrong options are an error', () => {
    const address = 'ws://127.0.0.1:1';
    for (const wrong of [[], [{ room: 'ELSE-2345' }], ['ftp://127.0.0.1'], ['localhost:3000'], [address, 'ELSE-2345'], [address, null],
        [address, { room: '' }], [address, { room: 7 }], [address, { relays: 'ws://127.0.0.1:2' }]])
        assert.throws(() => new HyperToken(...wrong), TypeError, JSON.stringify(wrong));
});

test('a page hears which relay it has not reached', async () => {
    const page = new Page('ws://127.0.0.1:1');
    await page.until(() => page.details('error').length > 0);
    assert.match(page.details('error')[0].message, /No relay answers.*ws:\/\/127\.0\.0\.1:1\//);
    page.client.close();
});

test('a page that has left its room stays outside when it loses its relay', async () => {
    const first = await startRelay();
    const second = await startRelay('--join', first.ready.address);
    const page = new Page(first.ready.clients, { room: 'ELSE-2345', relays: [second.ready.clients] });
    await page.client.ready;
    await page.client.leaveRoom();
    await first.stop();
    await page.until(() => page.details('open').length === 2);

    // What it says now goes out after the relay has told it where it is.
    await page.client.broadcast('outside');
    assert.equal(page.client.room, null);
    page.client.close();
    await second.stop();
});

test('a page enters its room however often the connection breaks before', async t => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    let connections = 0;
    server.on('connection', socket => {
        const send = message => socket.send(JSON.stringify(message));
        connections++;
        if (connections === 2 || connections === 3)
            return socket.close();

        send({ type: 'welcome', peerId: 'peer-1', clientCount: 1 });
        socket.on('message', text => {
            const message = JSON.parse(text);
            if (connections === 1) {
                // The page must not mind how long it was away.
                const later = Date.now() + 60_000;
                t.mock.method(Date, 'now', () => later);
                socket.close();
            } else if (message.type === 'p2p') {
                send({ ...message, fromPeerId: 'peer-1' });
            } else if (message.type === 'room:join') {
                send({ type: 'room:joined', roomCode: message.payload.roomCode });
            }
        });
    });

    const page = new Page(`ws://127.0.0.1:${server.address().port}`, { room: 'ELSE-2345' });
    assert.equal(await page.client.ready, 'ELSE-2345');
    assert.equal(page.client.room, 'ELSE-2345');
    page.client.close();
    server.close();
});

test('members of a large room hear somebody who speaks and leaves at once', async () => {
    const relay = await startRelay();
    const members = [];
    for (const _ of numbers(18)) {
        const member = new Page(relay.ready.clients, { room: 'ELSE-2345' });
        members.push(member);
        await member.client.ready;
    }

    const guest = new Page(relay.ready.clients, { room: 'ELSE-2345' });
    await guest.client.ready;
    await guest.client.broadcast('vote', 1);
    guest.client.close();
    for (const member of members) {
        await member.until(() => member.payloads('vote').length === 1);
        member.client.close();
    }

    await relay.stop();
});

test('a page keeps to the small limit of its relay', async () => {
    const relay = await startLimitedRelay('max-messages = 20, window = 4 s');
    const [one, other] = await connectPair(relay.ready.clients, relay.ready.clients);
    let published = 0;
    const publishing = setInterval(() => one.client.broadcast('said', published++), 10).unref();
    await other.until(() => other.payloads('said').length > 600);
    clearInterval(publishing);
    assert.deepEqual(one.details('away'), []);
    one.client.close();
    other.client.close();
    await relay.stop();
});

test('a page without a relay says when too much waits', async () => {
    const page = new Page('ws://127.0.0.1:1');
    const sent = numbers(10_002).map(i => page.client.broadcast('early', i));
    await assert.rejects(sent[10_000], /Too much data is queued/);
    page.client.close();
    await assert.rejects(sent[10_001], /Too much data is queued/);
});
