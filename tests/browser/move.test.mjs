// Pages whose relay drains or stops.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { released, startRelay, startRelayWith } from '../compat/relay.mjs';
import { download, numbers, Page, until } from './page.mjs';

/** Starts two relays that know each other. The first is the one that stays. */
async function startRelays(t) {
    const staying = await startRelay();
    const leaving = await startRelay('--join', staying.ready.clients, '--admin', '127.0.0.1:0');
    t.after(() => Promise.all([staying.stop('SIGKILL'), leaving.stop('SIGKILL')]));
    await until(async () => (await welcomeOf(leaving)).relays?.length > 0);
    return [staying, leaving];
}

function welcomeOf(relay) {
    const socket = new WebSocket(`${relay.ready.clients}?hypertoken-client=2&hypertoken-start=room`);
    return new Promise(resolve => socket.on('message', text => resolve(JSON.parse(text))).on('error', () => resolve({})))
        .finally(() => socket.close(1000));
}

async function enter(t, relay, options, Client) {
    const page = new Page(relay.ready.clients, options, Client);
    t.after(() => page.client.close());
    await page.client.ready;
    return page;
}

const typesOf = page => page.events.map(({ type }) => type);

/** Sends numbers to a page, and broadcasts them, until a promise settles. Returns how many it has sent. */
async function countUntil(settled, from, to) {
    let count = 0;
    const timer = setInterval(() => {
        from.client.send(to.client.id, 'letter', count);
        from.client.broadcast('broadcast', count++);
    }, 40);
    await settled.finally(() => clearInterval(timer));
    return count;
}

async function assertHasAll(page, count) {
    await page.until(() => page.payloads('letter').length >= count && page.payloads('broadcast').length >= count);
    assert.deepEqual([page.payloads('letter'), page.payloads('broadcast')], [numbers(count), numbers(count)]);
}

for (const verb of ['drain', 'stop']) test(`a page moves unnoticed and loses nothing when its relay has to ${verb}`, async t => {
    const [staying, leaving] = await startRelays(t);
    const mover = await enter(t, leaving, { room: 'MOVE' });
    const other = await enter(t, staying, { room: 'MOVE' });
    await until(() => mover.client.memberCount === 2);

    const ended = leaving[verb]();
    const [toMover, toOther] = await Promise.all([countUntil(ended, other, mover), countUntil(ended, mover, other)]);

    assert.equal(mover.details('open').length, 2);
    await assertHasAll(mover, toMover);
    await assertHasAll(other, toOther);
    assert.ok(mover.client.isHost);
    for (const page of [mover, other])
        assert.deepEqual(typesOf(page).filter(type => ['away', 'left', 'missed', 'error'].includes(type)), []);
});

test('a page that reaches no other relay stays at one that drains, and is disconnected when that one stops', async t => {
    const [staying, leaving] = await startRelays(t);
    class Walled extends WebSocket {
        constructor(address, protocols) {
            if (address.startsWith(staying.ready.clients))
                throw new Error('A firewall is in the way.');

            super(address, protocols);
            this.on('error', () => { });
        }
    }
    const page = await enter(t, leaving, { room: 'WALLED', WebSocket: Walled });

    await leaving.drain();
    page.client.state.score = 1;
    await page.client.saved();
    assert.deepEqual(typesOf(page).filter(type => ['open', 'away', 'error'].includes(type)), ['open']);

    await leaving.stop();
    await page.until(() => page.details('away').length > 0);
});

test('a page with the released module moves unseen when its relay drains', { skip: !released }, async t => {
    const source = await startRelayWith({ program: released });
    const { HyperToken: Released } = await import(await download(source, 'hypertoken.js'));
    await source.stop('SIGKILL');
    const [staying, leaving] = await startRelays(t);
    const mover = await enter(t, leaving, { room: 'EARLIER' }, Released);
    const other = await enter(t, staying, { room: 'EARLIER' });

    await assertHasAll(mover, await countUntil(leaving.drain(), other, mover));
    await mover.until(() => mover.details('open').length === 2);
    assert.deepEqual([mover.details('away'), other.details('left')], [[], []]);
});
