// Pages that cannot be in their room for a while.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { startRelay } from '../compat/relay.mjs';
import { jwt, keyFile } from './jwt.mjs';
import { Network } from './network.mjs';
import { mockClock, Page, window } from './page.mjs';

const relays = {};
before(async () => [relays.with, relays.without] = await Promise.all([startRelay('--jwt-key-file', keyFile), startRelay()]));
after(() => Promise.all(Object.values(relays).map(relay => relay.stop('SIGKILL'))));

async function enter(t, address, options) {
    const page = new Page(address, { token: jwt({ sub: 'ann' }), ...options });
    t.after(() => page.client.close());
    await page.client.ready;
    return page;
}

for (const check of ['without', 'with']) test(`a page gets the lines of one that has left meanwhile, ${check} an access check`, async t => {
    const [relay, room, advance] = [relays[check], 'LINES', mockClock(t)];
    const network = await Network.to(relay);
    const [reader, writer] = [await enter(t, network.address, { room }), await enter(t, relay.ready.clients, { room })];
    await writer.client.send(reader.client.id, 'hello');

    // A relay with an access check keeps no session, so the room is empty once the writer has left.
    network.fail();
    if (check === 'with')
        await writer.until(() => writer.client.memberCount === 1);

    await Promise.all([1, 2, 3].map(line => writer.client.broadcast('line', line)));
    await writer.client.leaveRoom();
    writer.client.close();
    advance(15);
    network.restore();
    window.dispatchEvent(new Event('online'));
    await reader.until(() => reader.details('open').length === 2);

    const witness = await enter(t, relay.ready.clients, { room });
    await witness.until(() => witness.client.peers.has(reader.client.id));
    witness.client.broadcast('end');
    await reader.until(() => reader.payloads('end').length === 1);
    assert.deepEqual([reader.payloads('line'), reader.details('missed')], [[1, 2, 3], []]);
});

test('a page keeps its edit if the relay answers its return by closing the connection, as after a failed access check', async t => {
    let socket, requests = 0;
    class FailingOnce extends WebSocket {
        send(text) {
            socket = this;
            if (text.includes('"room:join"') && ++requests === 2)
                this.close(1013, 'The access check has failed');
            else
                super.send(text);
        }
    }

    const [address, room] = [relays.with.ready.clients, 'EDIT'];
    const [ann, ben] = [await enter(t, address, { room, WebSocket: FailingOnce }), await enter(t, address, { room })];
    socket.terminate();
    await ann.until(() => ann.details('away').length === 1);
    ann.client.state.title = 'Plan';
    ann.client.broadcast('line', 1);

    await ben.until(() => ben.client.state.title === 'Plan' && ben.payloads('line').length === 1);
    assert.equal(requests, 3);
});

test('a page moves on from a relay that has not reached its network, and so has the state when it is ready', async t => {
    const [address, room] = [relays.without.ready.clients, 'SCORE'];
    (await enter(t, address, { room })).client.state.score = 41;
    const unreachable = createServer(socket => socket.destroy()).unref();
    await once(unreachable.listen(0, '127.0.0.1'), 'listening');
    relays.alone = await startRelay('--join', `ws://127.0.0.1:${unreachable.address().port}`);

    const late = await enter(t, relays.alone.ready.clients, { room, relays: [address] });
    assert.equal(late.client.state.score, 41);
});
