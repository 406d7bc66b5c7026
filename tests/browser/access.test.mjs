// Access checks as pages see them: refusals, tokens that expire, and the lobby.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { released, startRelay, startRelayWith } from '../compat/relay.mjs';
import { folder, inSeconds, jwt, keyFile } from './jwt.mjs';
import { Network } from './network.mjs';
import { connectPair, download, loadGame, numbers, Page, until, untilReady, window } from './page.mjs';

const errorsOf = page => page.details('error').map(({ message }) => message);

/** Returns a function that opens pages at a relay, which all close with the test. */
function pagesAt(t, relay) {
    const pages = [];
    t.after(() => {
        pages.forEach(({ client }) => client.close());
        return relay.stop('SIGKILL');
    });
    return (options, address = relay.ready.clients) => pages[pages.push(new Page(address, options)) - 1];
}

test('a page that its room refuses is not in the lobby', async t => {
    const relay = await startRelayWith({ variables: { HYPERTOKEN__RELAY__ROOM__MAX_MEMBERS: '1' } });
    const [open, network] = [pagesAt(t, relay), await Network.to(relay)];
    const [lobbyist, witness] = [open(), open()];
    await Promise.all([open({ room: 'FULL' }).client.ready, lobbyist.client.ready, witness.client.ready]);
    const [ann, ben] = [open({ room: 'FULL' }, network.address), open({ room: 'KEPT', keepState: 1e10 })];
    await Promise.all([assert.rejects(ann.client.ready, /is full/), assert.rejects(ben.client.ready, /at most/)]);

    network.fail();
    network.restore();
    window.dispatchEvent(new Event('online'));
    await ann.until(() => ann.details('open').length > 1);

    // The call ends before the relay has the message, which must not find the two in the lobby later.
    await lobbyist.client.broadcast('gossip');
    await witness.until(() => witness.payloads('gossip').length > 0);
    for (const page of [ann, ben]) {
        await assert.rejects(page.client.broadcast('secret'), /may not broadcast/);
        await page.client.leaveRoom();
        await lobbyist.client.broadcast('end');
        await page.until(() => page.payloads('end').length > 0);
        assert.deepEqual(page.payloads('gossip'), []);
    }

    await ann.client.broadcast('hello');
    await lobbyist.until(() => lobbyist.payloads('hello').length === 1);
});

test('the URL of a page has neither its token nor a value that resumes its session', async t => {
    const token = 'a(token)"with",/every;kind=of%mark+';
    const relay = await startRelayWith({ variables: { HYPERTOKEN__RELAY__CLIENT_TOKEN: token } });
    const [open, network] = [pagesAt(t, relay), await Network.to(relay)];
    const addresses = [];
    class Logged extends WebSocket {
        constructor(address, protocols) {
            super(address, protocols);
            addresses.push(new URL(address));
        }
    }

    const ann = open({ token, WebSocket: Logged }, network.address);
    await ann.client.ready;
    const [logged] = addresses;
    assert.equal(logged.searchParams.get('token'), null);
    assert.ok(logged.searchParams.get('hypertoken-session'));

    for (const query of [logged.search, logged.search.replace('hypertoken-offers', 'other')]) {
        const reader = new WebSocket(relay.ready.clients + query, { headers: { Authorization: `Bearer ${token}` } });
        const [welcome] = await once(reader, 'message');
        reader.close(1000);
        assert.notEqual(JSON.parse(welcome).peerId, ann.client.id);
    }

    network.fail();
    network.restore();
    window.dispatchEvent(new Event('online'));
    await ann.until(() => ann.details('open').length > 1);
    const [first, second] = ann.details('open');
    assert.equal(second.address, first.address);
    assert.equal(addresses.at(-1).searchParams.get('hypertoken-session'), logged.searchParams.get('hypertoken-session'));
});

test('a page keeps its room for another relay if an access check has not got its token', async t => {
    const relay = await startRelay('--jwt-key-file', keyFile);
    const token = jwt({ sub: 'ann' });
    let losesToken = true;

    /** The relay then admits a user without rooms, as an application does that finds no token. */
    class Forgetful extends WebSocket {
        constructor(address, protocols) {
            super(losesToken ? `${address}&token=${jwt({ rooms: [] })}` : address, losesToken ? [] : protocols);
        }
    }

    const ann = pagesAt(t, relay)({ room: 'PLAN', token, WebSocket: Forgetful });
    await ann.until(() => errorsOf(ann).length > 0);
    assert.match(errorsOf(ann)[0], /has not got the token/);

    losesToken = false;
    assert.equal(await ann.client.ready, 'PLAN');
});

test('pages with tokens keep their room and messages while a released relay is replaced', { skip: !released }, async t => {
    const options = ['--jwt-key-file', keyFile];
    const old = await startRelayWith({ program: released }, ...options, '--access', 'strict');
    const current = await startRelay(...options, '--join', old.ready.clients);
    pagesAt(t, current);
    await untilReady(current);
    const { HyperToken: Released } = await import(await download(old, 'hypertoken.js'));
    const addresses = [old.ready.clients, current.ready.clients];
    const enter = (sub, Client) => new Page(addresses[0], { room: 'PLAN', token: jwt({ sub }), relays: addresses }, Client);
    const [ann, ben] = [enter('ann', Released), enter('ben')];
    await until(() => [ann, ben].every(({ client }) => client.peers.size === 1));

    let sent = 0;
    let hasStopped = false;
    old.stop().then(() => hasStopped = true);
    await until(() => {
        [ann, ben].forEach(({ client }) => client.broadcast('number', sent));
        sent++;
        return hasStopped;
    });

    await until(() => [ann, ben].every(page => page.payloads('number').length === sent));
    for (const page of [ann, ben]) {
        assert.deepEqual([page.payloads('number'), page.details('left')], [numbers(sent), []]);
        page.client.close();
    }
});

test('visitors in the lobbies of a released relay and of a new one hear each other', { skip: !released }, async t => {
    const old = await startRelayWith({ program: released }, '--access', 'strict');
    const current = await startRelay('--join', old.ready.clients);
    const pages = [pagesAt(t, old)(), pagesAt(t, current)()];
    await until(() => pages.every(({ client }) => client.peers.size === 1));

    pages.forEach(({ client }) => client.broadcast('hello'));

    await until(() => pages.every(page => page.payloads('hello').length === 1));
});

test('a page renews its token unnoticed, and one that cannot is told why it is out', async t => {
    const open = pagesAt(t, await startRelay('--jwt-key-file', keyFile));
    const ben = open({ room: 'PLAN', token: jwt({ sub: 'ben' }) });
    await ben.client.ready;
    const exp = inSeconds(16);
    const tokens = [jwt({ sub: 'ann', exp })];
    const ann = open({ room: 'PLAN', token: () => tokens.pop() ?? jwt({ sub: 'ann' }) });
    const eve = open({ room: 'PLAN', token: jwt({ sub: 'eve', exp }) });
    await ann.client.ready;

    let sent = 0;
    await until(() => ann.client.broadcast('number', sent++) && errorsOf(eve).length === 2);

    await ben.until(() => ben.payloads('number').length === sent);
    assert.deepEqual(ben.payloads('number'), numbers(sent));
    assert.deepEqual([ann.details('away'), errorsOf(ann)], [[], []]);
    errorsOf(eve).forEach(error => assert.match(error, /The token has expired/));
});

test('pages at all relays see the user of an original client, and not the one that it claims to be', async t => {
    const options = ['--jwt-key-file', keyFile];
    const first = await startRelay(...options);
    const openers = [pagesAt(t, first), pagesAt(t, await startRelay(...options, '--join', first.ready.clients))];
    const enter = () => openers.map(open => open({ room: 'PLAN-2345', token: jwt({ sub: 'page' }) }));
    const seeAnn = pages => until(() => pages.every(page => page.details('joined').some(({ user }) => user === 'ann')));
    const early = enter();
    await Promise.all(early.map(({ client }) => client.ready));

    const ann = new WebSocket(`${first.ready.clients}?token=${jwt({ sub: 'ann' })}`);
    t.after(() => ann.terminate());
    ann.once('message', () => ann.send(JSON.stringify({ type: 'room:join', payload: { roomCode: 'PLAN-2345' } })));
    await seeAnn(early);
    const pages = [...early, ...enter()];
    await seeAnn(pages);
    ann.send(JSON.stringify({ type: 'move', payload: 1, user: 'admin' }));

    await until(() => pages.every(page => page.payloads('move').length === 1));
    for (const page of pages) {
        const { from, user } = page.details('message').find(({ type }) => type === 'move');
        assert.deepEqual([user, page.client.peers.get(from).user], ['ann', 'ann']);
    }
});

test('a page is told that its token is too long', async t => {
    const page = pagesAt(t, await startRelay('--jwt-key-file', keyFile))({ token: jwt({ rooms: numbers(20_000) }) });

    await page.until(() => errorsOf(page).length > 0);

    assert.match(errorsOf(page)[0], /token may be too long/);
});

test('a token for a crafted name does not open the room with the same code, not even after a restart', async t => {
    const [name, crafted] = ['hHO4T0Ms78t3x3A8lpEm7S91k4GdoT', 'hOCyEgF1rdlH57KlP2Lxw4x606Nj9k'];
    const options = ['--jwt-key-file', keyFile, '--room-folder', join(folder, 'rooms')];
    const first = await startRelay(...options);
    const ann = pagesAt(t, first)({ exactRoom: name, keepState: 3_600_000, token: jwt({ rooms: name }) });
    await ann.client.ready;
    ann.client.state.plan = 1;
    await ann.client.leaveRoom();
    await first.stop();

    const open = pagesAt(t, await startRelay(...options));
    const token = jwt({ rooms: crafted });
    await assert.rejects(open({ exactRoom: crafted, token }).client.ready, /another name has the same code/);
    await assert.rejects(open({ exactRoom: name, token }).client.ready, /may not enter/);
    await assert.rejects(open({ room: await ann.client.ready, token }).client.ready, /may not enter/);

    const { client } = open({ exactRoom: name, token: jwt({ rooms: name }) });
    await client.ready;
    assert.equal(client.state.plan, 1);
});

test('the lobby has only the pages that are in it', async t => {
    const first = await startRelay();
    const second = await startRelay('--join', first.ready.clients);
    const [open] = [pagesAt(t, first), pagesAt(t, second)];
    const [ann, ben] = await connectPair(first.ready.clients, second.ready.clients);
    await ben.client.send(ann.client.id, 'in the room');
    const lobbyist = open();
    await lobbyist.client.ready;
    assert.deepEqual([...lobbyist.client.peers.keys()], []);

    await ben.client.leaveRoom();

    await until(() => lobbyist.client.peers.has(ben.client.id) && ben.client.peers.has(lobbyist.client.id));
    await lobbyist.client.send(ben.client.id, 'in the lobby');
    assert.deepEqual(lobbyist.details('joined').map(({ id }) => id), [ben.client.id]);
});

test('a page that leaves its room cannot broadcast if the lobby refuses it', async t => {
    const open = pagesAt(t, await startRelay('--jwt-key-file', keyFile));
    const { client } = open({ room: 'PLAN', token: jwt({ rooms: 'PLAN' }) });

    await client.leaveRoom();
    await assert.rejects(client.broadcast('lost'), /may not broadcast/);

    await client.joinRoom('PLAN', { create: true });
    assert.equal(client.access.mayPublish, true);
});

test('a page is told of a claim that the relay cannot use', async t => {
    const open = pagesAt(t, await startRelay('--jwt-key-file', keyFile));
    for (const [claims, cause] of [[{ rooms: ['\ud800', 'PLAN'] }, /malformed/], [{ sub: 'a'.repeat(300) }, /id is too long/]]) {
        const page = open({ room: 'PLAN', token: jwt(claims) });
        await page.until(() => errorsOf(page).length > 0);
        assert.match(errorsOf(page)[0], cause);
    }
});

test('the game of the docs has a coin although a spectator is first, who can move without errors', async t => {
    const { play } = await loadGame();
    const [relay, coins, errors] = [await startRelay('--jwt-key-file', keyFile), {}, []];
    t.after(() => relay.stop('SIGKILL'));
    async function open(sub, rights) {
        const player = await play(`${relay.ready.clients}?token=${jwt({ sub, ...rights })}`, sub, (_, { coin }) => coins[sub] = coin);
        player.client.addEventListener('error', ({ detail }) => errors.push(detail));
        t.after(() => player.client.close());
        return player;
    }

    const [spectator, player] = [await open('ann', { publish: [], write: [] }), await open('ben')];
    assert.ok(coins.ben);
    await until(() => coins.ann);
    spectator.moveTo(coins.ann);
    await spectator.client.send(player.client.id, 'at', [0, 0]);
    assert.deepEqual([coins.ann, errors], [coins.ben, []]);
});
