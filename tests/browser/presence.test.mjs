// Pages that sleep, go offline and are hidden. The tests set the clock forward instead of waiting.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startRelay, startRelayWith } from '../compat/relay.mjs';
import { Network, reserveAddress } from './network.mjs';
import { loadGame, mockClock, numbers, Page, until, window } from './page.mjs';

let relay;

// This relay gives a client up at once, as others do after half a minute.
before(async () => relay = await startRelayWith({ variables: { HYPERTOKEN__RELAY__RESUME_LIMIT: '0 s' } }));
after(() => relay.stop());

async function connectPairOver(network, room) {
    const [staying, leaving] = [new Page(relay.ready.clients, { room }), new Page(network.address, { room })];
    await staying.until(() => staying.client.peers.size === 1);
    await leaving.until(() => leaving.client.peers.size === 1);
    await Promise.all([staying.client.send(leaving.client.id, 'hello'), leaving.client.send(staying.client.id, 'hello')]);
    return [staying, leaving];
}

/** Lets ten seconds pass at a time until something holds. Only sleeping pages see such jumps, so it is not quicker than their ticks. */
async function passTime(advance, condition) {
    const passing = setInterval(() => advance(10), 250);
    await until(condition).finally(() => clearInterval(passing));
}

test('a page that was offline for minutes sees the others join again, and gets all broadcasts before what they send then', async t => {
    const [advance, network] = [mockClock(t), await Network.to(relay)];
    const [staying, leaving] = await connectPairOver(network, 'AWAY-2345');
    const publish = range => range.forEach(i => [staying, leaving].forEach(({ client }) => client.broadcast('said', i)));
    [staying, leaving].forEach(({ client }) => client.addEventListener('joined', ({ detail }) => client.send(detail.id, 'said', 186)));
    network.fail();
    publish(numbers(50));
    await passTime(advance, () => staying.details('left').length === 1);
    advance(100);
    publish(numbers(186).slice(50));
    network.restore();
    window.dispatchEvent(new Event('online'));

    for (const page of [staying, leaving]) {
        await page.until(() => page.details('joined').length === 2 && page.payloads('said').length === 187);
        assert.deepEqual([page.payloads('said'), page.details('left').length, page.details('missed')], [numbers(187), 1, []]);
    }

    assert.deepEqual([...staying.client.peers.keys()], [leaving.client.id]);
});

test('a hidden page notices a dead connection within two runs of its timers', async t => {
    const [advance, network, timers] = [mockClock(t), await Network.to(relay), new Map()];
    for (const kind of ['Interval', 'Timeout']) {
        t.mock.method(globalThis, `set${kind}`, action => timers.set(action, kind) && action);
        t.mock.method(globalThis, `clear${kind}`, action => timers.delete(action));
    }

    const page = new Page(network.address, { room: 'HIDE-2345' });
    await page.client.ready;
    network.fail();
    for (let minute = 0; minute < 2; minute++) {
        advance(60);
        [...timers].forEach(([action, kind]) => (kind === 'Interval' || timers.delete(action)) && action());
    }

    assert.equal(page.details('away').length, 1);
    page.client.close();
});

for (const event of ['online', 'visibilitychange'])
    test(`a page connects again at the event ${event}, without waiting for a silence`, async t => {
        const network = await Network.to(relay);
        t.mock.method(globalThis, 'setInterval', () => null);
        const page = new Page(network.address, { room: 'BACK-2345' });
        await page.client.ready;
        network.fail();
        network.restore();
        window.dispatchEvent(new Event(event));

        await page.until(() => page.details('open').length === 2);
        page.client.close();
    });

test('a page finds a relay that has come after it, although another address stays silent', async () => {
    const [first, silent] = [await startRelay(), await Network.to(relay)];
    const received = [];
    silent.fail();
    class Listening extends WebSocket {
        constructor(address, protocols) {
            super(address, protocols).on('message', text => received.push(...JSON.parse(text).relays ?? []));
        }
    }

    const page = new Page(first.ready.clients, { room: 'MOVE-2345', relays: [silent.address], WebSocket: Listening });
    await page.client.ready;
    const second = await startRelay('--join', first.ready.address);
    await until(() => received.length > 0);
    await first.stop();

    await page.until(() => page.details('open').length === 2);
    page.client.close();
    await second.stop();
});

test('a page whose relay refuses gives the next one four seconds, before it dials a third', t => {
    t.mock.timers.enable(['setTimeout']);
    t.mock.method(Math, 'random', () => 0.5);
    const sockets = [];
    class Silent {
        constructor(address) { sockets.push(Object.assign(this, { host: new URL(address).host })); }

        send() { }

        close() { }
    }

    const page = new Page('ws://first.invalid', { WebSocket: Silent });
    const dialledAfter = milliseconds => {
        t.mock.timers.tick(milliseconds);
        return sockets.map(({ host }) => host.split('.')[0]);
    };
    const relays = ['ws://third.invalid', 'ws://second.invalid'];
    sockets[0].onmessage({ data: JSON.stringify({ type: 'welcome', peerId: 'peer-1', relays }) });
    sockets.pop().onclose({});
    assert.deepEqual(dialledAfter(1000), ['first']);
    sockets.pop().onclose({});

    assert.deepEqual([dialledAfter(3999), dialledAfter(1)], [['second'], ['second', 'third']]);
    page.client.close();
});

test('a page with HTTPS does not try the addresses without', async t => {
    const tried = [];
    class Refusing {
        constructor(address) {
            const data = JSON.stringify({ type: 'welcome', peerId: 'peer-1', relays: ['ws://inner.invalid', 'wss://outer.invalid'] });
            if (tried.push(new URL(address).host) === 1)
                queueMicrotask(() => this.onmessage({ data }));

            setImmediate(() => this.onclose?.({}));
        }

        send() { }

        close() { }
    }

    globalThis.location = { protocol: 'https:' };
    t.after(() => delete globalThis.location);
    t.mock.method(globalThis, 'fetch', () => Promise.reject(new Error('no network')));
    const page = new Page('wss://first.invalid', { WebSocket: Refusing });
    await until(() => tried.length > 3);
    page.client.close();

    assert.deepEqual(new Set(tried), new Set(['first.invalid', 'outer.invalid']));
});

/** Opens a page that sends its data on `joined`, and drops another's on `left`, as the demo does. */
function openBoard(t, address, room) {
    const page = Object.assign(new Page(address, { room }), { strokes: new Map() });
    const { client, strokes } = page;
    client.addEventListener('joined', ({ detail: { id } }) => {
        strokes.set(id, null);
        client.send(id, 'show', client.id);
    });
    client.addEventListener('left', ({ detail: { id } }) => strokes.delete(id));
    client.addEventListener('message', ({ detail: { from, payload } }) => strokes.has(from) && strokes.set(from, payload));
    t.after(() => client.close());
    return page;
}

const haveAllStrokes = pages => pages.every(({ strokes }) =>
    strokes.size === pages.length - 1 && [...strokes].every(([id, stroke]) => stroke === id));

test('two pages that return far apart to a restarted relay both see the other leave and join', async t => {
    const [advance, first, lines] = [mockClock(t), await startRelay(), [await reserveAddress(), await reserveAddress()]];
    lines.forEach(line => line.leadTo(first));
    const [early, late] = lines.map(({ address }) => openBoard(t, address, 'BOARD'));
    await until(() => haveAllStrokes([early, late]));
    await first.stop('SIGKILL');
    const restarted = await startRelay();
    t.after(() => restarted.stop('SIGKILL'));

    lines[0].leadTo(restarted);
    window.dispatchEvent(new Event('online'));
    await early.until(() => early.details('open').length === 2);
    await passTime(advance, () => early.details('left').length === 1);
    lines[1].leadTo(restarted);
    window.dispatchEvent(new Event('online'));
    await early.until(() => early.details('joined').length === 2);
    await early.client.send(late.client.id, 'show', early.client.id);

    assert.deepEqual([early, late].map(page => [page.details('left').length, page.details('joined').length]), [[1, 2], [1, 2]]);
    await until(() => haveAllStrokes([early, late]));
});

test('the four players of the docs see each other, although one is late, one sleeps and one reloads', async t => {
    const { html, play } = await loadGame();
    assert.ok(html.trim().split('\n').length <= 60);
    const [advance, network, screens, players] = [mockClock(t), await Network.to(relay), {}, {}];
    t.after(() => Object.values(players).forEach(({ client }) => client.close()));
    const open = async (name, address = relay.ready.clients) => players[name] = await play(address, name, (all, world) =>
        screens[name] = `${all.map(each => `${each.name} ${each.at}`).sort().join('; ')}; coin ${world.coin}`);
    const allSee = expected =>
        until(() => Object.keys(players).every(name => screens[name] === `${expected}; coin ${players.Ann.client.state.coin}`));

    await open('Ann');
    await Promise.all([open('Ben', network.address), open('Cem')]);
    players.Ann.moveTo([1, 1]);
    players.Ben.moveTo([2, 2]);
    await open('Dia');
    assert.deepEqual(players.Dia.client.state.coin, players.Ann.client.state.coin);
    await allSee('Ann 1,1; Ben 2,2; Cem 0,0; Dia 0,0');

    network.fail();
    await passTime(advance, () => !screens.Ann.includes('Ben'));
    advance(120);
    players.Dia.moveTo([4, 4]);
    players.Cem.client.close();
    await open('Cem');
    network.restore();
    window.dispatchEvent(new Event('online'));
    await allSee('Ann 1,1; Ben 2,2; Cem 0,0; Dia 4,4');
});
