import { decode, encode } from '@msgpack/msgpack';
// The original clients use version 2 of pako, so package.json names that one.
import { deflate, inflate } from 'pako';
import { WebSocket } from 'ws';

const patience = 120_000;
const compressed = 1;
const compressFrom = 1024;

/** A client as JavaScript programs write one, in JSON or in MessagePack. */
export class Client {
    #messages = [];
    #waiting = null;

    constructor(url, format) {
        this.format = format;
        this.socket = new WebSocket(url);
        this.socket.on('message', (data, isBinary) => {
            this.#messages.push({ isBinary, message: isBinary ? fromBinary(data) : JSON.parse(data) });
            this.#waiting?.();
        });
        this.closed = new Promise(resolve => this.socket.on('close', (code, reason) => resolve(`${code} ${reason}`)));
    }

    static async connect(url, format = 'json') {
        const client = new Client(url, format);
        const { message } = await client.next();
        client.id = message.peerId;
        return client;
    }

    send(message) {
        this.socket.send(this.format === 'json' ? JSON.stringify(message) : toBinary(message));
    }

    /** The next message, and whether it was binary. */
    async next() {
        for (const until = Date.now() + patience; this.#messages.length === 0;) {
            const left = until - Date.now();
            if (left <= 0)
                throw new Error(`${this.id ?? 'a client'} was sent nothing for ${patience / 1000} s`);

            await new Promise(resolve => {
                this.#waiting = resolve;
                setTimeout(resolve, left).unref();
            });
        }

        return this.#messages.shift();
    }

    /** The next message for which a condition holds; others are skipped. */
    async find(holds) {
        while (true) {
            const next = await this.next();
            if (holds(next.message))
                return next;
        }
    }
}

function toBinary(message) {
    const body = encode(message);
    return body.length > compressFrom ? Buffer.concat([Buffer.of(compressed), deflate(body)]) : Buffer.concat([Buffer.of(0), body]);
}

function fromBinary(data) {
    const body = data.subarray(1);
    return decode(data[0] & compressed ? inflate(body) : body);
}
