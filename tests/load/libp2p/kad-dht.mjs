// One peer of @libp2p/kad-dht, the rival in `bench claims` and `bench records`. It answers each line of its input with a line of JSON, as
// ClaimAuthor.cs does.
// Usage: node kad-dht.mjs keeper|author [FOLDER]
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

const KEY_BYTES = 91, SIGNATURE_BYTES = 64, VERSION_BYTES = 8, MAX_STREAMS = 1024;
const [role, folder] = process.argv.slice(2);
const author = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const publicKey = author.publicKey.export({ type: 'spki', format: 'der' });
const knownKeys = new Map();
const newest = [];
let stored = 0, asked = 0, version = 0n;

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
            validators: { claim: validate, record: validate },
            selectors: { claim: () => 0, record: selectNewest },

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

/** The value of a record that can be replaced begins with its version. */
function selectNewest(key, records) {
    const versions = records.map(each => new DataView(each.buffer, each.byteOffset).getBigUint64(KEY_BYTES + SIGNATURE_BYTES));
    return versions.indexOf(versions.reduce((one, other) => other > one ? other : one));
}

const keyOf = number => Buffer.from(`/claim/${hash('sha256', `coin ${number}`, 'base64url')}`);
const recordKeyOf = caller => Buffer.from(`/record/${hash('sha256', `profile ${caller}`, 'base64url')}`);

function signed(key, value) {
    const signature = sign('sha256', Buffer.concat([key, value]), { key: author.privateKey, dsaEncoding: 'ieee-p1363' });
    return Buffer.concat([publicKey, signature, value]);
}

const calls = {
    claim() {
        const key = keyOf(stored++);
        return dht.put(key, signed(key, Buffer.from('to Bob')));
    },
    find: () => dht.get(keyOf(asked++ % stored)),

    // The author counts its versions itself, so it is spared the read with which a put of HyperToken begins.
    put(caller, bytes) {
        const key = recordKeyOf(caller), value = Buffer.alloc(VERSION_BYTES + bytes);
        value.writeBigUInt64BE(++version);
        newest[caller] = signed(key, value);
        return dht.put(key, newest[caller]);
    },
    get: caller => dht.get(recordKeyOf(caller)),
};

/** Keeps some calls running for a time. A call is complete if all keepers have answered with the record, and a get if it is the newest. */
async function run(verb, milliseconds, callers, keepers, bytes) {
    const start = performance.now(), delays = [];
    let incomplete = 0;
    await Promise.all(Array.from({ length: callers }, async (_, caller) => {
        while (performance.now() - start < milliseconds) {
            const begun = performance.now(), holders = new Set();
            let isCurrent = verb !== 'get';
            for await (const event of calls[verb](caller, bytes)) {
                if (event.name === 'PEER_RESPONSE' && event.record)
                    holders.add(event.from.toString());
                else if (event.name === 'VALUE')
                    isCurrent ||= newest[caller].equals(event.value);
            }

            delays.push(performance.now() - begun);
            incomplete += holders.size === keepers && isCurrent ? 0 : 1;
        }
    }));
    const median = delays.toSorted((one, other) => one - other)[delays.length >> 1];
    return { Calls: delays.length, Incomplete: incomplete, Seconds: (performance.now() - start) / 1000, MedianMs: median };
}

async function join(addresses) {
    await Promise.all(addresses.map(address => node.dial(multiaddr(address))));
    while (Reflect.get(dht, 'routingTable').size < addresses.length)
        await delay(20);

    return node.getMultiaddrs()[0]?.toString() ?? null;
}

for await (const line of createInterface(process.stdin)) {
    const [verb, ...words] = line.trim().split(' ');
    const [milliseconds, callers, keepers, bytes] = words.map(Number);
    console.log(JSON.stringify(await (verb === 'join' ? join(words) : run(verb, milliseconds, callers, keepers, bytes))));
}

process.exit();
