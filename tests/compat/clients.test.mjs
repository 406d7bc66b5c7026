// Clients written with the libraries that HyperToken's own are written with, at one relay and at two that act as one.
//   npm install && npm test            HYPERTOKEN names the executable, if it is not the release build of this repository
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Client } from './client.mjs';
import { startRelay } from './relay.mjs';

for (const codec of ['json', 'binary']) {
    for (const count of [1, 2]) {
        describe(`${count} relay${count > 1 ? 's' : ''} with codec ${codec}`, () => {
            const relays = [];
            let folder;

            before(async () => {
                folder = mkdtempSync(join(tmpdir(), 'hypertoken-'));
                const config = join(folder, 'relay.conf');
                writeFileSync(config, `hypertoken.relay { codec = ${codec}, rate-limit.window = 1 h }\n`);
                for (let i = 0; i < count; i++)
                    relays.push(await startRelay('--config', config, ...relays.flatMap(relay => ['--join', relay.ready.address])));
            });

            after(async () => {
                await Promise.all(relays.map(relay => relay.stop()));
                rmSync(folder, { recursive: true });
            });

            /** One client that speaks JSON and one that speaks MessagePack, each at a relay of its own if there are two. */
            async function pair() {
                const text = await Client.connect(relays[0].ready.clients);
                const binary = await Client.connect(relays.at(-1).ready.clients, 'msgpack');
                await text.find(message => message.type === 'peer:joined' && message.peerId === binary.id);
                await binary.find(message => message.type === 'peer:joined' && message.peerId === text.id);
                return [text, binary];
            }

            test('a broadcast arrives in the form its receiver speaks', async () => {
                const [text, binary] = await pair();

                binary.send({ type: 'chat', payload: { text: 'grüße', list: [1, 2.5, null, true] } });
                const { isBinary, message } = await text.find(found => found.type === 'chat');
                assert.equal(isBinary, false);
                assert.deepEqual(message, { type: 'chat', payload: { text: 'grüße', list: [1, 2.5, null, true] }, fromPeerId: binary.id });

                text.send({ type: 'answer', payload: { n: 1 } });
                const answer = await binary.find(found => found.type === 'answer');
                assert.equal(answer.isBinary, codec === 'binary');
                assert.deepEqual(answer.message, { type: 'answer', payload: { n: 1 }, fromPeerId: text.id });
                leave(text, binary);
            });

            test('a long message survives compression', async () => {
                const [text, binary] = await pair();
                const payload = { text: 'all work and no play '.repeat(5000) };

                binary.send({ type: 'p2p', targetPeerId: text.id, payload });
                assert.deepEqual((await text.find(found => found.type === 'p2p')).message.payload, payload);
                text.send({ type: 'p2p', targetPeerId: binary.id, payload });
                assert.deepEqual((await binary.find(found => found.type === 'p2p')).message.payload, payload);
                leave(text, binary);
            });

            test('a room is entered by its code, and keeps what is said in it', async () => {
                const [text, binary] = await pair();
                const outside = await Client.connect(relays[0].ready.clients);

                text.send({ type: 'room:create' });
                const { roomCode } = (await text.find(found => found.type === 'room:created')).message;
                binary.send({ type: 'room:join', payload: { roomCode } });
                await binary.find(found => found.type === 'room:joined');
                text.send({ type: 'inside' });
                await binary.find(found => found.type === 'inside');

                text.send({ type: 'room:leave' });
                text.send({ type: 'p2p', targetPeerId: outside.id, payload: {} });
                const heard = [];
                await outside.find(found => heard.push(found.type) && found.type === 'p2p');
                assert.ok(!heard.includes('inside'));
                leave(text, binary, outside);
            });

            test('what cannot be read is answered, and too much ends the connection', async () => {
                const [text, binary] = await pair();

                text.socket.send('no message');
                assert.equal(typeof (await text.find(found => found.cmd === 'error')).message.message, 'string');
                for (let i = 0; i < 150; i++)
                    text.send({ type: 'flood' });

                assert.equal(await text.closed, '1008 Rate limit exceeded');
                await binary.find(found => found.type === 'peer:left' && found.peerId === text.id);
                leave(binary);
            });
        });
    }
}

function leave(...clients) {
    for (const client of clients)
        client.socket.close(1000);
}
