// Data channels between the pages of this process. Each belongs to the page whose WebSocket has delivered the relay's order for it.
import { WebSocket } from 'ws';

const connections = [];
let receiver;

/** The WebSocket of a page, what it has carried, and the page's links to others. */
export class RecordingSocket extends WebSocket {
    static last;

    bytes = 0;
    reports = [];
    sdp = 'm=application';

    /** Returns the messages that reach a child in place of a chunk. */
    tamper = bytes => [bytes.buffer];

    constructor(address, protocols) {
        super(address, protocols);
        RecordingSocket.last = this;
        this.on('message', data => {
            receiver = this;
            this.bytes += data.length;
        });
    }

    get children() { return this.#others(true); }

    get parent() { return this.#others(false)[0]; }

    send(text) {
        if (text.startsWith('{"type":"relay:forwarding"'))
            this.reports.push(JSON.parse(text));

        super.send(text);
    }

    #others(isParent) {
        return connections.filter(each => each.socket === this && each.isParent === isParent && each.other)
            .map(({ other }) => other.socket);
    }
}

export class FakeConnection {
    socket = receiver;
    other = null;
    channel = { bufferedAmount: 0, send: data => this.#send(data) };

    #index = connections.push(this) - 1;
    #bytesSent = 0;

    constructor({ iceServers }) { this.socket.iceServers = iceServers; }

    get isParent() { return this.localDescription?.type === 'offer'; }

    createDataChannel() { return this.channel; }

    async setLocalDescription() {
        this.localDescription = { type: this.other ? 'answer' : 'offer', sdp: this.socket.sdp, index: this.#index };
    }

    async setRemoteDescription({ index }) {
        this.other = connections[index];
        setImmediate(() => this.channel.onopen());
    }

    async getStats() { return new Map([['channel', { type: 'data-channel', bytesSent: this.#bytesSent }]]); }

    close() { this.other = null; }

    #send(data) {
        this.#bytesSent += data.length;
        for (const each of this.isParent ? this.socket.tamper(data.slice()) : [data])
            setImmediate(() => this.other?.channel.onmessage({ data: each }));
    }
}
