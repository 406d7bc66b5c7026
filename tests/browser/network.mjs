import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Transform } from 'node:stream';
import { after } from 'node:test';

// Pages wait long for the end of a connection that is dead.
const accepted = [];
after(() => accepted.forEach(socket => socket.destroy()));

/** One direction of a network, in which a test decides how many bytes pass. */
class Valve {
    #allowed = Infinity;
    #held = [];

    /** How many bytes have passed. */
    passed = 0;

    /** Lets so many further bytes pass, and holds the rest back. */
    allow(bytes) {
        this.#allowed = bytes;
        this.#held.splice(0).forEach(resume => resume());
    }

    createStream() {
        const transform = (bytes, encoding, done) => {
            const length = Math.min(bytes.length, this.#allowed);
            this.#allowed -= length;
            this.passed += length;
            if (length > 0)
                stream.push(bytes.subarray(0, length));
            if (length < bytes.length)
                this.#held.push(() => transform(bytes.subarray(length), encoding, done));
            else
                done();
        };
        const stream = new Transform({ transform });
        return stream;
    }
}

/** The way from one page to a relay, which a test can break or slow down. */
export class Network {
    toPage = new Valve();
    toRelay = new Valve();

    #server = createServer(socket => this.#proxy(socket)).unref();
    #sockets = [];
    #port;
    #state = 'up';

    static async to(relay) {
        const network = new Network();
        network.#port = new URL(relay.ready.clients).port;
        await once(network.#server.listen(0, '127.0.0.1'), 'listening');
        return network;
    }

    get address() { return `ws://127.0.0.1:${this.#server.address().port}`; }

    /** The relay loses its connections. The page notices nothing: what it sends vanishes, and new connections stay silent. */
    fail() {
        this.#state = 'down';
        for (const [page, relay] of this.#sockets.splice(0)) {
            page.unpipe().resume();
            relay.unpipe().destroy();
        }
    }

    /** Only new connections work again. */
    restore() { this.#state = 'up'; }

    #proxy(page) {
        accepted.push(page.on('error', () => { }));
        if (this.#state === 'down')
            return;

        const relay = connect(this.#port, '127.0.0.1').on('error', () => page.destroy());
        page.pipe(this.toRelay.createStream()).pipe(relay).pipe(this.toPage.createStream()).pipe(page);
        this.#sockets.push([page, relay]);
    }
}

/** The address of a relay that is down until `leadTo` names it. */
export async function reserveAddress() {
    let port;
    const server = createServer(socket => {
        if (!port)
            return socket.destroy();

        accepted.push(socket);
        const target = connect(port, '127.0.0.1').on('error', () => socket.destroy());
        socket.on('error', () => target.destroy()).pipe(target).pipe(socket);
    }).unref();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return { address: `ws://127.0.0.1:${server.address().port}`, leadTo: relay => port = new URL(relay.ready.clients).port };
}
