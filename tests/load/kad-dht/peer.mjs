// One peer of @libp2p/kad-dht, the rival in `bench claims`. It answers each line of its input with a line of JSON, as ClaimAuthor.cs does.
// Usage: node peer.mjs keeper|author [FOLDER]
import { createPublicKey, generateKeyPairSync, hash, sign, verify } from 'node:crypto';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { identify } from '@libp2p/identify';
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht';
import { ping } from '@libp2p/ping';
import { tcp } from '@libp2p/tcp';
import { tls } from '@libp2p/tls';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { MemoryDatastore } from 'datastore-core';
import { LevelDatastore } from 'datastore-level';
import { createLibp2p } from 'libp2p';

const KEY_BYTES = 91, SIGNATURE_BYTES = 64, MAX_STREAMS = 1024;
const [role, folder] = process.argv.slice(2);
const author = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const publicKey = author.publicKey.export({ type: 'spki', format: 'der' });
const knownKeys = new Map();
let stored = 0, asked = 0;

/** An author keeps no copy of its records, as a leaf keeps no claims. So it spends nothing on writing or reading them. */
class AuthorStore extends MemoryDatastore {
    put(key, value) { return key.toString().startsWith('/dht/record') ? key : super.put(key, value); }
}

const datastore = role === 'author' ? new AuthorStore() : folder ? new LevelDatastore(folder) : new MemoryDatastore();
if (datastore instanceof LevelDatastore)
    await datastore.open();

const node = await createLibp2p({
    datastore,
    addresses: { listen: role === 'author' ? [] : ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],

    // Its other choice, Noise, takes more CPU time for each call.
    connectionEncrypters: [tls()],
    streamMuxers: [yamux({ maxEarlyStreams: MAX_STREAMS })],
    services: {
        identify: identify(),
        ping: ping(),
        dht: kadDHT({
            clientMode: role === 'author',
            validators: { claim: validate },
            selectors: { claim: () => 0 },

            // The defaults drop addresses on loopback, and refuse as many calls at once as the benchmark makes.
            peerInfoMapper: passthroughMapper,
            maxInboundStreams: MAX_STREAMS,
            maxOutboundStreams: MAX_STREAMS,
        }),
    },
});
const { dht } = node.services;

/** A record is a public key, a signature and a value. */
async function validate(key, record) {
    const bytes = Buffer.from(record.buffer, record.byteOffset, record.length);
    const spki = bytes.subarray(0, KEY_BYTES);
    const signer = knownKeys.get(spki.toString('hex')) ?? createPublicKey({ key: spki, type: 'spki', format: 'der' });
    knownKeys.set(spki.toString('hex'), signer);
    const signed = Buffer.concat([key, bytes.subarray(KEY_BYTES + SIGNATURE_BYTES)]);
    if (!verify('sha256', signed, { key: signer, dsaEncoding: 'ieee-p1363' }, bytes.subarray(KEY_BYTES, KEY_BYTES + SIGNATURE_BYTES)))
        throw new Error('The signature does not match.');
}

const keyOf = number => Buffer.from(`/claim/${hash('sha256', `coin ${number}`, 'base64url')}`);

function put() {
    const key = keyOf(stored++), value = Buffer.from('to Bob');
    const signature = sign('sha256', Buffer.concat([key, value]), { key: author.privateKey, dsaEncoding: 'ieee-p1363' });
    return dht.put(key, Buffer.concat([publicKey, signature, value]));
}

const get = () => dht.get(keyOf(asked++ % stored));

/** Keeps some calls running for a time. A call is complete if all keepers have answered with the record. */
async function run(call, milliseconds, callers, keepers) {
    const start = performance.now();
    let calls = 0, incomplete = 0;
    await Promise.all(Array.from({ length: callers }, async () => {
        while (performance.now() - start < milliseconds) {
            const holders = new Set();
            for await (const event of call()) {
                if (event.name === 'PEER_RESPONSE' && event.record)
                    holders.add(event.from.toString());
            }

            calls++;
            incomplete += holders.size === keepers ? 0 : 1;
        }
    }));
    return { Calls: calls, Incomplete: incomplete, Seconds: (performance.now() - start) / 1000 };
}

async function join(addresses) {
    await Promise.all(addresses.map(address => node.dial(multiaddr(address))));
    while (Reflect.get(dht, 'routingTable').size < addresses.length)
        await delay(20);

    return node.getMultiaddrs()[0]?.toString() ?? null;
}

for await (const line of createInterface(process.stdin)) {
    const [verb, ...words] = line.trim().split(' ');
    const [milliseconds, callers, keepers] = words.map(Number);
    console.log(JSON.stringify(await (verb === 'join' ? join(words) : run(verb === 'claim' ? put : get, milliseconds, callers, keepers))));
}

process.exit();
