// The module as others get it: from a relay, and from npm.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { WebSocket } from 'ws';
import { startRelay } from '../compat/relay.mjs';

const source = fileURLToPath(new URL('../../src/HyperToken.Relay/Browser', import.meta.url));
let folder;

before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hypertoken-'));
    const docs = readFileSync(new URL('../../docs/recipes/pages.md', import.meta.url), 'utf8');
    const command = docs.match(/^npm (install .*)$/m)[1].split(' ').map(word => word.startsWith('path/to/') ? source : word);
    writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }');
    execFileSync('npm', [...command, '--offline', '--no-audit'], { cwd: folder, stdio: 'ignore' });
});

after(() => rmSync(folder, { recursive: true }));

test('a page loads less than 20 KiB, and the package works in Node.js', async () => {
    const relay = await startRelay();
    const { headers } = await fetch(`${relay.ready.clients.replace('ws:', 'http:')}/hypertoken.js`,
        { method: 'HEAD', headers: { 'accept-encoding': 'br' } });
    const length = Number(headers.get('content-length'));
    assert.equal(headers.get('content-encoding'), 'br');
    assert.ok(length > 0 && length < 20 << 10, `${length} bytes`);

    const { HyperToken } = await import(pathToFileURL(join(folder, 'node_modules/hypertoken-client/hypertoken.js')));
    const [first, second] = [1, 2].map(() => new HyperToken(relay.ready.clients, { room: 'NODE-2345', WebSocket }));
    await Promise.all([first.ready, second.ready]);
    second.addEventListener('request', ({ detail }) => detail.answer(detail.payload + 1));
    assert.equal(await first.request(second.id, 'next', 1), 2);
    [first, second].forEach(client => client.close());
    await relay.stop();
});

test('the package can be imported', () => {
    const program =
        'for (const name of ["", "/signed", "/forwarding", "/channels"])'
        + ' console.log(Object.keys(await import(`hypertoken-client${name}`)).join())';
    const printed = execFileSync('node', ['--input-type=module', '-e', program], { cwd: folder });
    assert.deepEqual(printed.toString().trim().split('\n'),
        ['HyperToken', 'HyperToken,authorOf,createKey,keyOf,loadKey', 'ForwardingSocket,ReceivingSocket', 'joinChannel']);
});

test('the package does not install React, and its hook takes that of the application', () => {
    const react = join(folder, 'node_modules/react');
    assert.ok(!existsSync(react));
    symlinkSync(fileURLToPath(new URL('node_modules/react', import.meta.url)), react, 'junction');
    const program = 'console.log(Object.keys(await import("hypertoken-client/react")).join())';
    assert.equal(execFileSync('node', ['--input-type=module', '-e', program], { cwd: folder }).toString().trim(), 'useRoom');
});

const compilers =
    [['typescript-5.4', 'nodenext', 'nodenext'], ['typescript-5.4', 'es2022', 'node10'], ['typescript', 'nodenext', 'nodenext']];

for (const [compiler, module, resolution] of compilers) test(`the types fit how the client is used: ${compiler}, ${resolution}`, () => {
    writeFileSync(join(folder, 'page.ts'), `
        import { HyperToken, type Message } from "hypertoken-client";
        import { joinChannel } from "hypertoken-client/channels";
        import { ForwardingSocket } from "hypertoken-client/forwarding";
        import { useRoom } from "hypertoken-client/react";
        import { createKey, HyperToken as Signed, loadKey, type SignedMessage } from "hypertoken-client/signed";

        const client = new HyperToken("wss://relay.example", { room: "K7QF-3MXA", relays: [], direct: true, WebSocket: ForwardingSocket });
        client.addEventListener("message", ({ detail }) => { const { from, isBroadcast }: Message = detail; });
        client.addEventListener("error", ({ detail }) => console.log(detail.message));
        client.addEventListener("refused", ({ detail }) => console.log(detail.reason.length, detail.type ?? detail.key.length));
        await client.ready;
        await client.broadcast("photo", new Blob(), { onProgress: ({ sent, size }) => console.log(sent / size) });
        const code: string = await client.createRoom();
        await client.joinRoom(code, { create: true });
        for (const [id, { path, roundTrip }] of client.peers)
            await client.send(id, "hello", { path, roundTrip });

        const signed: HyperToken = new Signed(undefined, { key: await loadKey(), direct: false });
        const claiming = new Signed("wss://relay.example");
        claiming.addEventListener("message", ({ detail }) => { const { author, from }: SignedMessage = detail; });
        claiming.addEventListener("contradiction", ({ detail: { claims: [first, second] } }) =>
            console.log(first.value, second.until.getTime()));
        const { isConflict, claims } = await claiming.claim("coin 17", "to Bob", new Date(2030, 1, 1), await createKey());
        const { keepers } = await claiming.findClaim(new Uint8Array(32));
        await claiming.claim("coin 18", claims[0].bytes, Date.now());

        const game = new HyperToken<{ chat: string; move: [number, number] }, { name: string }, { round: number }>(
            "wss://relay.example", { me: { name: "Ann" } });
        const greet = ({ detail }: CustomEvent<{ id: string; me: { name: string } | null }>) => console.log(detail.me?.name);
        game.addEventListener("joined", greet);
        game.removeEventListener("joined", greet);
        game.addEventListener("message", ({ detail }) => detail.type === "chat" && detail.payload.toUpperCase());
        game.broadcast("move", [1, 2], { newestOnly: true });
        game.state.round = 1;

        const table = await joinChannel<{ card: number }>(game, "table 7");
        table.addEventListener("message", ({ detail }) => console.log(detail.payload.toFixed(), detail.bytes?.length));
        table.addEventListener("missed", async () => console.log((await table.request<number[]>("cards", "all")).length));
        await table.broadcast("card", 7);
        await (await joinChannel(claiming, "table 8")).leave();
        // @ts-expect-error
        table.broadcast("card", "ace");

        const room = useRoom<{ chat: string; move: [number, number] }, { name: string }, { round: number }>("wss://relay.example", {
            room: "GAME-2345",
            me: { name: "Ann" },
            on: {
                message: message => message.type === "chat" && message.payload.toUpperCase(),
                joined: ({ id, me }, client) => client.send(id, "chat", "Hello " + me?.name),
                refused: ({ key, reason }) => console.log(key?.length, reason.length),
            },
        });
        const names: (string | undefined)[] = [...room.peers.values()].map(peer => peer.me?.name);
        const numbers: (number | undefined)[] = [room.state.round, room.memberCount, room.error?.message.length];
        if (room.client && room.isHost && room.connection === "open")
            room.client.state.round = 2;
        useRoom().client?.broadcast("anything", useRoom(null).state.anything);

        // @ts-expect-error
        room.client.close();
        // @ts-expect-error
        room.client?.broadcast("move", "left");
        // @ts-expect-error
        room.state.round = 3;
        // @ts-expect-error
        useRoom<{}, { name: string }>(undefined, { me: { name: 1 } });
        // @ts-expect-error
        useRoom(undefined, { on: { mesage() { } } });

        // @ts-expect-error
        game.broadcast("move", "left");
        // @ts-expect-error
        game.addEventListener("mesage", () => { });
        // @ts-expect-error
        claiming.addEventListener("contradictoin", () => { });
        // @ts-expect-error
        client.broadcast(1);
        // @ts-expect-error
        client.addEventListener("joined", ({ detail }) => detail.name);
    `);
    const options = [
        '--strict', '--noEmit', '--target', 'es2022', '--module', module, '--moduleResolution', resolution, '--lib', 'es2022,dom',
    ];
    execFileSync('node', [fileURLToPath(new URL(`node_modules/${compiler}/bin/tsc`, import.meta.url)), ...options, 'page.ts'],
        { cwd: folder, stdio: 'inherit' });
});
