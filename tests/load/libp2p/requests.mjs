// One node of js-libp2p, the rival in `bench requests`. It answers each line of its input with a line of JSON, as RequestNode.cs does.
import { createInterface } from 'node:readline';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { lpStream } from '@libp2p/utils';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';

const ONCE = '/echo/once', MANY = '/echo/many';

// The defaults refuse as many streams at once as the benchmark opens.
const MAX_STREAMS = 1024, LIMITS = { maxInboundStreams: MAX_STREAMS, maxOutboundStreams: MAX_STREAMS };

const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux({ maxEarlyStreams: MAX_STREAMS })],
});
let connection;

await node.handle(ONCE, async stream => {
    const messages = lpStream(stream);
    await messages.write(await messages.read());
    await stream.close();
}, LIMITS);

// An empty message ends the stream.
await node.handle(MANY, async stream => {
    const messages = lpStream(stream);
    for (let request; (request = await messages.read()).byteLength > 0;)
        await messages.write(request);

    await stream.close();
}, LIMITS);

async function exchange(messages, request) {
    await messages.write(request);
    return messages.read();
}

/** Opens a stream for each request, as libp2p's own protocols do. */
const withNewStreams = async () => ({
    async ask(request) {
        const stream = await connection.newStream(ONCE, LIMITS);
        const answer = await exchange(lpStream(stream), request);
        await stream.close();
        return answer;
    },
    end() {},
});

/** Keeps one stream open for all requests of a caller, which is the fastest way. */
async function withOpenStream() {
    const stream = await connection.newStream(MANY, LIMITS);
    const messages = lpStream(stream);
    return {
        ask: request => exchange(messages, request),
        async end() {
            await messages.write(new Uint8Array());
            await stream.close();
        },
    };
}

async function run(begin, milliseconds, count, bytes) {
    const request = Buffer.alloc(bytes, 7), delays = [];
    const callers = await Promise.all(Array.from({ length: count }, begin));
    const start = performance.now();
    let incomplete = 0;
    await Promise.all(callers.map(async caller => {
        for (let begun; (begun = performance.now()) - start < milliseconds;) {
            const answer = await caller.ask(request);
            delays.push(performance.now() - begun);
            incomplete += request.equals(answer.subarray()) ? 0 : 1;
        }
    }));
    const seconds = (performance.now() - start) / 1000;
    await Promise.all(callers.map(caller => caller.end()));
    return { Calls: delays.length, Incomplete: incomplete, Seconds: seconds, MedianMs: delays.sort((a, b) => a - b)[delays.length >> 1] };
}

async function join(address) {
    if (address)
        connection = await node.dial(multiaddr(address));

    return node.getMultiaddrs()[0].toString();
}

for await (const line of createInterface(process.stdin)) {
    const [verb, ...words] = line.trim().split(' ');
    const [milliseconds, callers, , bytes] = words.map(Number);
    const begin = verb === 'new' ? withNewStreams : withOpenStream;
    console.log(JSON.stringify(await (verb === 'join' ? join(words[0]) : run(begin, milliseconds, callers, bytes))));
}

process.exit();
