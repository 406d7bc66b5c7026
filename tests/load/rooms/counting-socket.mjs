import { WebSocket } from 'ws';

const periodic = /"type":"(relay:paths|relay:ice|relay:relays|hypertoken:echo)"/;

/** No periodic message is longer, so longer ones need no search. */
const longestPeriodic = 300;

export const noTraffic = () => ({ dials: 0, sent: 0, sentBytes: 0, received: 0, receivedBytes: 0 });

const counts = data => data.length > longestPeriodic || !periodic.test(data);

class CountingSocket extends WebSocket {
    #traffic;

    constructor(traffic, ...rest) {
        super(...rest);
        this.#traffic = traffic;
        traffic.dials++;
        this.on('error', () => { });
        this.on('message', data => {
            if (counts(data)) {
                traffic.received++;
                traffic.receivedBytes += data.length;
            }
        });
    }

    send(data) {
        if (counts(data)) {
            this.#traffic.sent++;
            this.#traffic.sentBytes += Buffer.byteLength(data);
        }

        super.send(data);
    }
}

/** A WebSocket class for one page, whose connections all add to the same counts. */
export const socketCounting = traffic => CountingSocket.bind(null, traffic);
