// A relay that cannot join its network serves pages all the same, and their defaults never replace the real state.
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { startRelay } from '../compat/relay.mjs';
import { reserveAddress } from './network.mjs';
import { Page, until } from './page.mjs';

const folders = mkdtempSync(join(tmpdir(), 'hypertoken-'));
after(() => rmSync(folders, { recursive: true }));

async function enter(relay, options) {
    const page = new Page(relay.ready.clients, { room: 'GAME', keepState: 3_600_000, ...options });
    await page.until(() => page.client.room);
    await page.client.ready;
    return page;
}

const hasRoom = folder => readdirSync(folder).some(file => file.endsWith('.room'));

test('a relay whose bootstrap peer is down serves a page, whose default yields when the relays meet', async () => {
    const [other, down] = await Promise.all([startRelay(), reserveAddress()]);
    const owner = await enter(other);
    owner.client.state.score = 41;
    const lone = await startRelay('--rooms-in-memory', '--join', down.address);

    const page = await enter(lone);
    page.client.state.score ??= 0;
    page.client.state.note = 'b';
    page.client.state.note = 'a';
    assert.equal((await fetch(`${lone.ready.clients.replace('ws:', 'http:')}/ready`)).status, 503);
    down.leadTo(other);

    await until(() => owner.client.state.note === 'a' && page.client.state.score === owner.client.state.score);
    assert.equal(owner.client.state.score, 41);
    assert.deepEqual(page.details('error'), []);
    [page, owner].forEach(({ client }) => client.close());
    await Promise.all([lone.stop(), other.stop()]);
});

test('a default yields at a relay that has a secret but no bootstrap peer, when another relay finds it', async () => {
    const down = await reserveAddress();
    const other = await startRelay('--join', down.address);
    const owner = await enter(other);
    owner.client.state.score = 41;
    const restarted = await startRelay();

    const page = await enter(restarted);
    page.client.state.score ??= 0;
    down.leadTo(restarted);

    await until(() => page.client.state.score === owner.client.state.score);
    assert.equal(owner.client.state.score, 41);
    [page, owner].forEach(({ client }) => client.close());
    await Promise.all([restarted.stop(), other.stop()]);
});

test('a relay that restarts alone serves its folder, and a default stays provisional when its page fails over', async () => {
    const [folder, down] = [join(folders, 'a'), await reserveAddress()];
    const other = await startRelay();
    const first = await startRelay('--room-folder', folder, '--join', other.ready.clients);
    const owner = await enter(other);
    owner.client.state.score = 41;
    await until(() => hasRoom(folder));
    await first.stop();
    owner.client.state.lives = 3;
    const lone = await startRelay('--room-folder', folder, '--join', down.address);

    const page = await enter(lone, { relays: [down.address] });
    assert.deepEqual({ ...page.client.state }, { score: 41 });
    page.client.state.lives ??= 0;
    page.client.state.score++;
    await lone.stop('SIGKILL');
    down.leadTo(other);

    await until(() => owner.client.state.score === 42 && page.client.state.lives === owner.client.state.lives);
    assert.equal(owner.client.state.lives, 3);
    [page, owner].forEach(({ client }) => client.close());
    await other.stop();
});
