// saved() resolves only when the state that a room keeps survives its relays.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { startRelay } from '../compat/relay.mjs';
import { numbers, Page, untilReady } from './page.mjs';

const folders = mkdtempSync(join(tmpdir(), 'hypertoken-'));
after(() => rmSync(folders, { recursive: true }));

async function enter(t, relay, room, keepState = 3_600_000) {
    const page = new Page(relay.ready.clients, { room, keepState });
    t.after(() => page.client.close());
    await page.client.ready;
    return page;
}

const enterRooms = (t, relay) => Promise.all(numbers(20).map(room => enter(t, relay, `ROOM ${room}`)));

function save({ client }, score = 41) {
    client.state.score = score;
    return client.saved({ timeout: Infinity });
}

for (const whose of ['its own', 'another']) test(`a saved write survives a kill of all relays, in ${whose} relay's folder`, async t => {
    const options = ['--room-folder', join(folders, whose)];
    const relays = [await startRelay(...options)];
    if (whose === 'another')
        relays.push(await startRelay('--join', relays[0].ready.clients));

    await untilReady(relays.at(-1));
    const writers = await enterRooms(t, relays.at(-1));
    await Promise.all(writers.map(async writer => {
        await save(writer, 40);
        await save(writer);
    }));
    await Promise.all(relays.map(relay => relay.stop('SIGKILL')));
    assert.deepEqual(writers.flatMap(writer => writer.details('error')), []);
    writers.forEach(({ client }) => client.close());

    const restarted = await startRelay(...options);
    assert.deepEqual((await enterRooms(t, restarted)).map(({ client }) => client.state.score), numbers(20).map(() => 41));
    await restarted.stop('SIGKILL');
});

test('without a folder, a page that keeps state plays, but is told, until a relay with a folder joins', async t => {
    const relay = await startRelay();
    const [keeper, guest] = [await enter(t, relay, 'KEPT'), await enter(t, relay, 'KEPT', 0)];
    const reason = /--room-folder.*in-memory = on/;

    await assert.rejects(save(keeper), reason);
    await assert.rejects(keeper.client.saved(), reason);
    await guest.until(() => guest.client.state.score === 41);
    await assert.rejects(save(guest, 42), reason);
    assert.deepEqual(keeper.details('error').map(({ message }) => reason.test(message)), [true]);
    await save(await enter(t, relay, 'PASSING', 0));

    const withFolder = await startRelay('--room-folder', join(folders, 'late'), '--join', relay.ready.clients);
    await untilReady(withFolder);
    await keeper.client.saved({ timeout: Infinity });
    await Promise.all([relay, withFolder].map(each => each.stop('SIGKILL')));
});

test('a relay whose operator has chosen memory raises no error', async t => {
    const relay = await startRelay('--rooms-in-memory');
    const page = await enter(t, relay, 'KEPT');

    await save(page);

    assert.deepEqual(page.details('error'), []);
    await relay.stop('SIGKILL');
});
