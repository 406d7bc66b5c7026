import { WebSocket } from 'ws';
import { Listener, tally } from './listener.mjs';

const separator = '\x1e';
const types = { invocation: 1, completion: 3, ping: 6 };

/** As often as Microsoft's client pings. */
const pingPause = 15_000;

/** A member of a SignalR group. It speaks the JSON protocol over a WebSocket, without the negotiation before it. */
export class HubClient {
    firstError;

    #socket;
    #code;

    constructor(port, index, { code, senders }) {
        const listener = new Listener(index, senders);
        const socket = this.#socket = new WebSocket(`ws://127.0.0.1:${port}/hub`);
        this.#code = code;
        this.ready = new Promise((resolve, reject) => {
            const fail = reason => {
                tally.errors++;
                reject(new Error(this.firstError ??= reason));
            };
            socket.on('error', error => fail(error.message));
            socket.on('close', () => fail('The hub has closed the connection.'));
            socket.on('open', () => {
                this.#send({ protocol: 'json', version: 1 });
                this.#send({ type: types.invocation, invocationId: '1', target: 'Join', arguments: [code] });
                setInterval(() => this.#send({ type: types.ping }), pingPause);
            });

            // A WebSocket message holds one or more whole records.
            socket.on('message', data => {
                for (const record of data.toString().slice(0, -1).split(separator)) {
                    const message = JSON.parse(record);
                    if (message.error)
                        fail(message.error);
                    else if (message.type === types.invocation)
                        listener.hear(message.arguments[2]);
                    else if (message.type === types.completion)
                        resolve();
                }
            });
        });
    }

    broadcast(payload) { this.#send({ type: types.invocation, target: 'Broadcast', arguments: [this.#code, 'number', payload] }); }

    #send(message) { this.#socket.send(JSON.stringify(message) + separator); }
}
