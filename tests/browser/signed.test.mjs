// Pages with keys: signed messages, and claims. Browsers have the same functions for signatures as Node.js.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { WebSocket } from 'ws';
import { startRelay } from '../compat/relay.mjs';
import { joinSameRoom, Page, signed } from './page.mjs';

const { HyperToken, authorOf, createKey, keyOf } = signed;
const tomorrow = () => Date.now() + 86_400_000;
const values = ({ claims }) => claims.map(({ value }) => value).sort();
const relays = [];
let key, author;

before(async () => {
    relays.push(await startRelay('--claims-in-memory', '--public-lobby'));
    relays.push(await startRelay('--claims-in-memory', '--public-lobby', '--join', relays[0].ready.address));
    key = await createKey();
    author = await authorOf(key);
});

after(() => Promise.all(relays.map(relay => relay.stop())));

/** A client without our module, which notes what comes. */
async function connect(query = '') {
    const socket = new WebSocket(relays[0].ready.clients + query);
    const received = [];
    socket.on('message', text => received.push(JSON.parse(text)));
    await once(socket, 'open');
    return {
        received,
        send: message => socket.send(JSON.stringify(message)),
        close: () => socket.close(1000),
        async next(type) {
            while (!received.some(message => message.type === type))
                await once(socket, 'message');

            return received.splice(received.findIndex(message => message.type === type), 1)[0];
        },
    };
}

describe('signed messages', () => {
    let one, other;

    before(async () => {
        one = new Page(relays[0].ready.clients, { key }, HyperToken);
        other = new Page(relays[1].ready.clients, {}, HyperToken);
        await joinSameRoom(one, other);
    });

    after(() => [one, other].forEach(({ client }) => client.close()));

    test('show who wrote them, in the order in which they were said', async () => {
        const numbers = Array.from({ length: 500 }, (_, i) => i);
        for (const i of numbers) {
            one.client.broadcast('said', { i, text: 'grüße 🎲 \ud800' });
            one.client.send(other.client.id, 'sent', i);
        }

        const file = new Blob(['abc']);
        await one.client.send(other.client.id, 'file', file);
        await other.until(() => other.payloads('said').length === 500 && other.payloads('sent').length === 500);
        await other.until(() => other.payloads('file').length === 1);
        assert.deepEqual(other.payloads('said').map(({ i }) => i), numbers);
        assert.deepEqual(other.payloads('sent'), numbers);
        const messages = other.details('message').filter(({ type }) => type !== 'file');
        assert.ok(messages.every(message => message.author === author && message.from === one.client.id));
        assert.equal(other.details('message').find(({ type }) => type === 'file').author, null);

        await other.client.send(one.client.id, 'answer', 1);
        assert.deepEqual(one.details('message').at(-1),
            { from: other.client.id, type: 'answer', payload: 1, isBroadcast: false, author: null });
    });

    test('keep their author only where they were said, once, and unchanged', async () => {
        const listener = await connect();
        listener.send({ type: 'room:join', payload: { roomCode: one.client.room } });
        await listener.next('room:joined');
        one.client.broadcast('bid', 5);
        const { payload } = await listener.next('bid');
        await other.until(() => other.payloads('bid').length === 1);

        // Whoever hears a message can repeat it, as it was or changed.
        const text = payload['hypertoken:signed'];
        const stranger = await createKey();
        const spki = Buffer.from(await crypto.subtle.exportKey('spki', stranger.publicKey)).toString('base64');
        const copies = [
            payload,
            { ...payload, 'hypertoken:signed': text.replace('"payload":5', '"payload":6') },
            { ...payload, publicKey: spki },
            { ...payload, signature: 7 },
        ];
        copies.forEach(copy => listener.send({ type: 'bid', payload: copy }));
        listener.send({ type: 'other', payload });
        listener.send({ type: 'p2p', targetPeerId: other.client.id, payload: { type: 'bid', payload } });
        listener.send({ type: 'last', payload: { 'hypertoken:signed': 'no JSON' } });
        await other.until(() => other.payloads('last').length === 1 && other.payloads('bid').length === 6);
        assert.deepEqual(other.payloads('bid').toSorted(), [5, 5, 5, 5, 5, 6]);
        const authors = type => other.details('message').filter(message => message.type === type).map(message => message.author);
        assert.deepEqual(authors('bid'), [author, null, null, null, null, null]);
        assert.deepEqual([...authors('other'), ...authors('last')], [null, null]);

        const elsewhere = new Page(relays[1].ready.clients, {}, HyperToken);
        await elsewhere.client.ready;
        await listener.send({ type: 'room:leave' });
        await listener.next('room:left');
        listener.send({ type: 'bid', payload });
        await elsewhere.until(() => elsewhere.payloads('bid').length === 1);
        assert.equal(elsewhere.details('message')[0].author, null);
        elsewhere.client.close();
        listener.close();
    });

    test('have no author if a field is wrong, and hold up no others', async () => {
        const listener = await connect();
        listener.send({ type: 'room:join', payload: { roomCode: one.client.room } });
        await listener.next('room:joined');
        const stranger = await createKey();
        const spki = await crypto.subtle.exportKey('spki', stranger.publicKey);
        const right = { type: 'odd', to: one.client.room, at: Date.now(), id: 'x'.repeat(100), payload: 1 };
        const noText = { toString: 1, valueOf: 1 };
        for (const wrong of [{ id: noText }, { id: undefined }, { id: 'x'.repeat(101) }, { at: noText }, { at: `${right.at}` }, {}]) {
            const text = JSON.stringify({ ...right, ...wrong });
            const bytes = new TextEncoder().encode(`hypertoken client message v1\0${text}`);
            const signature = await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, stranger.privateKey, bytes);
            const [publicKey, proof] = [spki, signature].map(part => Buffer.from(part).toString('base64'));
            listener.send({ type: 'odd', payload: { 'hypertoken:signed': text, publicKey, signature: proof } });
        }

        await other.until(() => other.payloads('odd').length === 6);
        const authors = other.details('message').filter(({ type }) => type === 'odd').map(message => message.author);
        assert.deepEqual(authors, [null, null, null, null, null, await authorOf(stranger)]);
        listener.close();
    });

    test('go to the room that the page was in when it said them', async () => {
        const { room } = one.client;
        one.client.broadcast('inside', 1);
        const left = one.client.leaveRoom();
        one.client.broadcast('outside', 1);
        await left;
        await one.client.joinRoom(room);
        one.client.broadcast('inside', 2);
        await other.until(() => other.payloads('inside').length === 2);
        assert.deepEqual(other.payloads('outside'), []);
        assert.ok(other.details('message').filter(({ type }) => type === 'inside').every(message => message.author === author));
    });
});

test('a page that closes its client still says everything', async () => {
    const [one, other] = await joinSameRoom(
        new Page(relays[0].ready.clients, { key }, HyperToken),
        new Page(relays[1].ready.clients, {}, HyperToken));
    one.client.broadcast('last', 'words');
    one.client.close();
    const late = one.client.broadcast('late');
    await other.until(() => other.payloads('last').length === 1);
    await assert.rejects(late, /was closed/);
    await assert.rejects(one.client.findClaim('coin'), /was closed/);
    other.client.close();

    const unconnected = new HyperToken('ws://127.0.0.1:1', { key });
    unconnected.close();
    await assert.rejects(unconnected.ready, /was closed/);
});

describe('claims', () => {
    let one, other;

    before(async () => {
        one = new Page(relays[0].ready.clients, { key }, HyperToken);
        other = new Page(relays[1].ready.clients, { key: await createKey() }, HyperToken);
        await Promise.all([one.client.ready, other.client.ready]);
    });

    after(() => [one, other].forEach(({ client }) => client.close()));

    test('two pages at two relays that spend the same coin are both told', async () => {
        assert.partialDeepStrictEqual(await one.client.findClaim('coin 1'), { verdict: 'unclaimed', reason: null, keepers: 0 });
        const until = new Date(Math.floor(tomorrow() / 1000) * 1000);
        const spent = await one.client.claim('coin 1', 'to Bob', until);
        const claim = { key: await keyOf('coin 1'), author, value: 'to Bob', bytes: new TextEncoder().encode('to Bob'), until };
        const counts = { keepers: 2, answers: 2, silentKeepers: 0 };
        assert.deepEqual(spent, { verdict: 'claimed', reason: null, claims: [claim], ...counts, refusal: null, isConflict: false });
        assert.deepEqual((await other.client.findClaim('coin 1')).claims, [claim]);

        assert.partialDeepStrictEqual(await other.client.claim('coin 1', 'to Carol', until), { verdict: 'contradicted', isConflict: true });
        for (const page of [one, other]) {
            await page.until(() => page.details('contradiction').length === 1);
            const [contradiction] = page.details('contradiction');
            assert.equal(contradiction.key, claim.key);
            assert.deepEqual(values(contradiction), ['to Bob', 'to Carol']);
        }

        assert.deepEqual(values(await one.client.findClaim('coin 1')), ['to Bob', 'to Carol']);
    });

    test('a page may ask for more at once than a relay takes', async () => {
        const found = await Promise.all(Array.from({ length: 60 }, (_, i) => one.client.findClaim(`ticket ${i}`)));
        assert.ok(found.every(({ verdict, claims, answers }) => verdict === 'unclaimed' && claims.length === 0 && answers === 2));
    });

    test('bursts of claims of several pages wait their turn', async () => {
        const pages = Array.from({ length: 6 }, () => new HyperToken(relays[0].ready.clients, { key }));
        const results = await Promise.all(pages.flatMap((client, page) =>
            Array.from({ length: 60 }, (_, i) => client.claim(`seat ${page} ${i}`, 'taken', tomorrow()))));
        pages.forEach(client => client.close());
        assert.deepEqual(new Set(results.map(({ verdict }) => verdict)), new Set(['claimed']));
    });

    test('a claim fails with the remedy while no keeper has a file', async () => {
        const relay = await startRelay('--public-lobby');
        const client = new HyperToken(relay.ready.clients, { key });
        await assert.rejects(client.claim('coin 1', 'to Bob', tomorrow()), /--claims FILE.*--claims-in-memory/);
        const { verdict, reason } = await client.findClaim('coin 1');
        assert.equal(verdict, 'undecided');
        assert.match(reason, /--claims FILE/);
        client.close();
        await relay.stop();
    });

    test('a verdict that is missing, or does not fit the claims, is undecided', async () => {
        await one.client.claim('coin 7', 'to Bob', tomorrow());
        const raw = await connect('?hypertoken-claims=1');
        raw.send({ type: 'relay:find', request: 1, key: await keyOf('coin 7') });
        const { claims } = await raw.next('relay:find');
        raw.close();

        const find = client => client.findClaim('coin 7');
        const claim = client => client.claim('coin 7', 'to Eve', tomorrow());
        const cases = [
            [find, { claims: [] }, /earlier release/],
            [find, { claims }, /earlier release/],
            [find, { verdict: 'undecided', reason: 'Too few.', claims }, /^Too few\.$/],
            [find, { verdict: 'unclaimed', claims }, /does not fit/],
            [find, { verdict: 'claimed', claims: [] }, /does not fit/],
            [find, { verdict: 'contradicted', claims }, /does not fit/],
            [claim, { verdict: 'claimed', claims }, /does not fit/],
            [claim, { verdict: 'unclaimed', claims: [] }, /does not fit/],
        ];
        for (const [ask, response, reason] of cases) {
            const fakeRelay = await startFakeRelay({ keepers: 20, answers: 20, ...response });
            const client = new HyperToken(fakeRelay.address, { key });
            const result = await ask(client);
            client.close();
            await fakeRelay.stop();
            assert.equal(result.verdict, 'undecided');
            assert.match(result.reason, reason);
        }
    });

    test('wrong claims are an error', async () => {
        const wrong = [
            ['coin 2', 'x'.repeat(4097), tomorrow()], ['coin 2', 7, tomorrow()], [7, '', tomorrow()],
            ['coin 2', '', 'soon'], ['coin 2', ''],
        ];
        for (const claim of wrong)
            await assert.rejects(one.client.claim(...claim), /value|texts or bytes|date/);

        await assert.rejects(one.client.claim('coin 2', '', Date.now()), /must last for 1 minute to 366 days/);
        const keyless = new HyperToken(relays[0].ready.clients);
        await assert.rejects(keyless.claim('coin 2', '', tomorrow()), /needs the key/);
        keyless.close();
    });

    test('a client without our module makes and finds claims, too', async () => {
        const client = await connect('?hypertoken-claims=1');
        client.send({ type: 'relay:contradictions', request: 1 });
        assert.deepEqual(await client.next('relay:contradictions'), { type: 'relay:contradictions', request: 1 });
        await one.client.claim('coin 3', 'to Bob', tomorrow());
        client.send({ type: 'relay:find', request: 2, key: await keyOf('coin 3') });
        const { request, claims: [claim] } = await client.next('relay:find');
        assert.equal(request, 2);
        assert.equal(atob(claim.value), 'to Bob');

        client.send({ type: 'relay:claim', request: 3, claim });
        assert.equal((await client.next('relay:claim')).keepers, 2);
        client.send({ type: 'relay:claim', request: 4, claim: { ...claim, value: btoa('to Carol') } });
        assert.match((await client.next('relay:claim')).error, /signature/);
        await other.client.claim('coin 3', 'to Dave', tomorrow());
        assert.equal((await client.next('relay:contradiction')).claims.length, 2);
        client.close();
    });

    test('claims that have ended by the clock of the page are left out', async t => {
        await one.client.claim('coin 5', 'to Bob', tomorrow());
        const dayAfter = tomorrow() + 86_400_000;
        t.mock.method(Date, 'now', () => dayAfter);
        const { verdict, claims } = await one.client.findClaim('coin 5');
        assert.deepEqual([verdict, claims], ['undecided', []]);
    });

    test('a page notices that its relay lies', async () => {
        const found = await one.client.claim('coin 4', 'to Bob', tomorrow());
        const client = await connect('?hypertoken-claims=1');
        client.send({ type: 'relay:find', request: 1, key: found.claims[0].key });
        const { claims: [claim] } = await client.next('relay:find');
        client.close();

        const forgeries = [[{ ...claim, value: btoa('to Eve') }], [claim, claim], [{ ...claim, until: 0 }], [{}], 7];
        for (const claims of forgeries) {
            const fakeRelay = await startFakeRelay({ keepers: 20, answers: 20, claims });
            const page = new Page(fakeRelay.address, {}, HyperToken);
            const found = await page.client.findClaim('coin 4').catch(error => error.message);
            await page.until(() => page.details('error').length > 0);
            page.client.close();
            await fakeRelay.stop();
            assert.equal(found, 'The relay has sent a wrong claim.');
            assert.equal(page.details('error')[0].message, found);
            assert.deepEqual(page.details('contradiction'), []);
        }
    });
});

test('a page claims what it wanted to although its relay dies, and hears of contradictions at the next one', async () => {
    const relay = await startRelay('--claims-in-memory', '--public-lobby', '--join', relays[0].ready.address);
    const page = new Page(relay.ready.clients, { key, relays: [relays[1].ready.clients] }, HyperToken);
    await page.client.ready;
    await relay.stop();
    const spent = await page.client.claim('coin 5', 'to Bob', tomorrow());
    assert.equal(values(spent)[0], 'to Bob');

    const other = new Page(relays[0].ready.clients, { key }, HyperToken);
    await other.client.claim('coin 5', 'to Carol', tomorrow());
    await page.until(() => page.details('contradiction').length === 1);
    [page, other].forEach(({ client }) => client.close());
});

test('a page whose relay does not tell of contradictions hears of them at the next one', async () => {
    const relay = await startFakeRelay({ error: 'Not here.' });
    const page = new Page(relay.address, { relays: [relays[1].ready.clients] }, HyperToken);
    await page.until(() => page.details('error').length > 0);
    await relay.stop();
    await page.until(() => page.details('open').length === 2);

    // The relay answers in order, so it knows by now who wants to hear.
    await page.client.findClaim('coin 6');
    const other = new Page(relays[0].ready.clients, { key }, HyperToken);
    for (const value of ['to Bob', 'to Carol'])
        await other.client.claim('coin 6', value, tomorrow());

    await page.until(() => page.details('contradiction').length === 1);
    [page, other].forEach(({ client }) => client.close());
});

test('a page that never finds a relay does not collect messages without end', async () => {
    const client = new HyperToken('ws://127.0.0.1:1', { key });
    client.ready.catch(() => { });
    const calls = Array.from({ length: 10_001 }, () => client.broadcast('said'));
    await assert.rejects(Promise.race([calls.at(-1), new Promise(resolve => setTimeout(resolve, 1000))]), /Too much data is queued/);
    client.close();
    await assert.rejects(calls[0], /was closed/);
});

test('wrong keys are an error', () => {
    for (const wrong of ['key', {}, { privateKey: 'x' }])
        assert.throws(() => new HyperToken('ws://127.0.0.1:1', { key: wrong }), TypeError);
});

/** A relay that has one answer for all requests. */
async function startFakeRelay(answer) {
    const { WebSocketServer } = await import('ws');
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    server.on('connection', socket => {
        socket.send(JSON.stringify({ type: 'welcome', peerId: 'peer-1', clientCount: 1 }));
        socket.on('message', text => {
            const message = JSON.parse(text);
            const { type, request } = message;
            if (type === 'relay:find')
                socket.send(JSON.stringify({ type: 'relay:contradiction', ...answer }));

            socket.send(JSON.stringify(request ? { type, request, ...answer } : { ...message, fromPeerId: 'peer-1' }));
        });
    });
    await once(server, 'listening');
    return {
        address: `ws://127.0.0.1:${server.address().port}`,
        stop() {
            server.clients.forEach(socket => socket.terminate());
            return new Promise(resolve => server.close(resolve));
        },
    };
}
