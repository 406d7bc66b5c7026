// Some peers of @libp2p/gossipsub, the rival in `bench channels`. It answers each line of its input with a line of JSON, as ChannelNode.cs
// does.
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { gossipsub } from '@libp2p/gossipsub';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';

const peers = new Map();
let deliveries = [];

const commands = {
    async start(peer, ...addresses) {
        const node = await createLibp2p({
            addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
            transports: [tcp()],
            connectionEncrypters: [noise()],
            streamMuxers: [yamux()],

            // The defaults punish peers for sharing one IP address, or for waiting for a core.
            connectionManager: { inboundConnectionThreshold: 1000 },
            connectionMonitor: { abortConnectionOnPingFailure: false },
            services: { identify: identify(), pubsub: gossipsub({ scoreParams: { IPColocationFactorWeight: 0 } }) },
        });
        node.services.pubsub.addEventListener('message', ({ detail: { data } }) => {
            const sentAt = new DataView(data.buffer, data.byteOffset).getBigInt64(0, true);
            deliveries.push({ Key: `${peer} ${sentAt}`, Ms: Number(process.hrtime.bigint() - sentAt) / 1e6 });
        });
        peers.set(peer, node.services.pubsub);
        for (const address of addresses)
            await node.dial(multiaddr(address));

        return node.getMultiaddrs()[0].toString();
    },

    join: (peer, topic) => peers.get(peer).subscribe(topic),

    async play(bytes, ...moves) {
        const start = performance.now(), calls = [];
        for (const [at, peer, topic] of moves.map(move => move.split(':'))) {
            await delay(Math.max(0, start + Number(at) - performance.now()));
            const payload = randomBytes(Number(bytes));
            payload.writeBigInt64LE(process.hrtime.bigint());
            calls.push(peers.get(peer).publish(topic, payload));
        }

        await Promise.all(calls);
    },

    take() {
        const taken = deliveries;
        deliveries = [];
        return taken;
    },

    frames: () => ({}),
};

for await (const line of createInterface(process.stdin)) {
    const [verb, ...words] = line.trim().split(' ');
    console.log(JSON.stringify(await commands[verb](...words) ?? null));
}

process.exit();
