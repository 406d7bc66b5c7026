import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { after } from 'node:test';

// Pages wait long for the end of a connection that is dead.
const accepted = [];
after(() => accepted.forEach(socket => socket.destroy()));

/** The way from one page to a relay, which a test can break. */
export class Network {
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
        page.pipe(relay).pipe(page);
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
