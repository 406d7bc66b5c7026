// A call that a relay would refuse rejects, and holds up nothing.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startRelayWith } from '../compat/relay.mjs';
import { numbers, Page, until, untilReady } from './page.mjs';

const nest = depth => numbers(depth).reduce(inner => [inner], 0);
const relays = [];
let sender, receiver;

async function enter(relay, room) {
    const page = new Page(relay.ready.clients, { room });
    await page.client.ready;
    return page;
}

// The sender is there before its relay has met the other.
before(async () => {
    const variables = { HYPERTOKEN__BROADCAST__MAX_PAYLOAD: '1 MiB' };
    relays.push(await startRelayWith({ variables }));
    sender = await enter(relays[0], 'LIMITS');
    relays.push(await startRelayWith({ variables }, '--join', relays[0].ready.clients));
    await untilReady(relays[1]);
    receiver = await enter(relays[1], 'LIMITS');
    await until(() => [sender, receiver].every(({ client }) => client.peers.size === 1));
});

after(() => Promise.all(relays.map(relay => relay.stop('SIGKILL'))));

test('a broadcast that is too long for other relays rejects, and those that just fit all arrive', async () => {
    await assert.rejects(sender.client.broadcast('long', '€'.repeat(400_000)), RangeError);
    await Promise.all(numbers(3).map(i => sender.client.broadcast('long', `${i}`.repeat(900_000))));

    await receiver.until(() => receiver.payloads('long').length === 3);
    assert.deepEqual([sender.details('error').length, receiver.details('missed')], [1, []]);
});

test('a value that is nested too deeply is no write and no profile, and the writes beside it arrive', async () => {
    sender.client.state.before = nest(512);
    assert.throws(() => sender.client.state.deep = nest(513), RangeError);
    assert.throws(() => sender.client.me = nest(121), RangeError);
    sender.client.me = nest(120);

    await receiver.until(() => receiver.client.state.before && receiver.client.peers.get(sender.client.id).me);
});

test('an answer that is nested too deeply fails its request', async () => {
    receiver.client.addEventListener('request', ({ detail }) => detail.answer(nest(detail.payload)));

    await assert.rejects(sender.client.request(receiver.client.id, 'nest', 200), /nested too deeply/);
    assert.deepEqual(await sender.client.request(receiver.client.id, 'nest', 120, { timeout: Infinity }), nest(120));
});

for (const call of ['broadcast', 'request', 'send']) test(`a ${call} that is nested too deeply rejects, and later ones flow`, async () => {
    const { client } = sender;
    const to = call === 'broadcast' ? [] : [receiver.client.id];
    const refused = assert.rejects(client[call](...to, call, nest(200)), /nested too deeply/);
    const payloads = [nest(120), ...numbers(40)];
    payloads.forEach(payload => client[call === 'request' ? 'send' : call](...to, call, payload));

    await Promise.all([refused, receiver.until(() => receiver.payloads(call).length === payloads.length)]);
    assert.deepEqual(receiver.payloads(call), payloads);
});

test('a page keeps to a lower limit of its relay, and stays connected', async () => {
    const relay = await startRelayWith({ variables: { HYPERTOKEN__RELAY__MAX_MESSAGE: '16 KiB' } });
    relays.push(relay);
    const [one, other] = [await enter(relay, 'SMALL'), await enter(relay, 'SMALL')];
    const long = 'x'.repeat(20_000);

    assert.throws(() => one.client.state.long = long, RangeError);
    await assert.rejects(one.client.broadcast('long', long), RangeError);
    await assert.rejects(one.client.send(other.client.id, 'long', long), RangeError);
    numbers(5).forEach(() => one.client.broadcast('part', long.slice(10_000)));
    numbers(5).forEach(() => one.client.send(other.client.id, 'part', long.slice(10_000)));

    await other.until(() => other.payloads('part').length === 10);
    assert.deepEqual(one.details('away'), []);
});
