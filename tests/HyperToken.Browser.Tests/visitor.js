// The program of a page that the tests open. It counts aloud, and notes what it hears others count.

/** How many numbers it has said. */
export let said = 0;

/** How many WebSocket messages it has received. WebDriver BiDi does not tell of them. */
export let framesFromRelays = 0;
export let bytesFromRelays = 0;

/** How often it has told its relay how fast it forwards. */
export let bandwidthReports = 0;

let socket;

globalThis.WebSocket = class extends WebSocket {
    constructor(address, protocols) {
        super(address, protocols);
        socket = this;
        this.addEventListener('message', ({ data }) => {
            framesFromRelays++;
            bytesFromRelays += data.length;
        });
    }

    send(text) {
        bandwidthReports += /^{"type":"relay:forwarding".*"bandwidth":[1-9]/.test(text);
        super.send(text);
    }
};

/** How many data channels its client has tried to open. */
export let directConnections = 0;

const { createDataChannel } = RTCPeerConnection.prototype;
RTCPeerConnection.prototype.createDataChannel = function (...options) {
    directConnections++;
    return createDataChannel.apply(this, options);
};

/** Each change of the room's state that it has seen. */
export const changes = [];

/** For each message of `takeTurns`, by how many turns its state was behind. */
export const turnsBehind = [];

let client;
let speaking;
const heard = new Map();
const events = [];
const connections = [];

/** Connects, by default to the relay that served the page, with the key that the browser keeps if the module has keys. */
export async function connect({ module = '/hypertoken.js', relay, forwards, defaults, ...options }) {
    const { HyperToken, loadKey } = await import(module);
    if (forwards)
        options.WebSocket = await loadForwarding();
    if (navigator.storage)
        navigator.storage.persist = async () => events.push({ type: 'persist' });

    client = new HyperToken(relay ?? location.origin.replace('http', 'ws'), { ...options, key: await loadKey?.() });
    for (const type of ['open', 'away', 'message', 'joined', 'left', 'path', 'missed', 'error', 'refused', 'contradiction'])
        client.addEventListener(type, note);

    client.addEventListener('state', ({ detail: { key, value } }) => changes.push(`${key}=${value}`));
    for (const [key, value] of Object.entries(defaults ?? {}))
        client.state[key] = value;

    await client.ready;
}

export const createRoom = () => client.createRoom();
export const id = () => client.id;
export const address = () => eventsOf('open').at(-1).detail.address;
export const room = () => client.room;
export const peers = () => [...client.peers.keys()];
export const isHost = peer => client.peers.get(peer).isHost;
export const pathTo = peer => client.peers.get(peer)?.path ?? null;

/** Says further numbers to one peer, or to all if none is given, in messages that are longer if there is a text. */
export async function count(numbers, peer, text) {
    const sent = [];
    for (const end = said + numbers; said < end; said++)
        sent.push(peer ? client.send(peer, 'count', { n: said, text }) : client.broadcast('count', { n: said, text }));

    await Promise.all(sent);
}

export function write(key, length) {
    client.state[key] = 'x'.repeat(length);
}

/** Writes or deletes keys, each in a message of its own, without giving the relay the time to respond. */
export async function writeEach(...writes) {
    for (const [key, value] of writes) {
        client.state[key] = value;
        await null;
    }
}

/** Writes the next turn and then tells a peer, again and again. */
export async function takeTurns(turns, peer) {
    for (let i = 0; i < turns; i++) {
        client.state.turn = (client.state.turn ?? 0) + 1;
        await client.send(peer, 'turn', client.state.turn);
    }
}

/** Writes when the page is left, in listeners that come after those of the client. */
export function writeWhenLeaving(value) {
    addEventListener('pagehide', () => client.state.pagehide = value);
    document.addEventListener('visibilitychange', () => client.state.visibilitychange = value);
}

/** Ends the connection, so that the relay notices it and the client does not. */
export function cutLine() {
    socket.onclose = null;
    socket.close(4000);
}

/** Writes a key, and returns "saved" or the reason against it. */
export function save(key, value) {
    client.state[key] = value;
    return outcomeOfSaving();
}

export const outcomeOfSaving = () => client.saved({ timeout: Infinity }).then(() => 'saved', error => error.message);
export const isSaving = () => client.isSaving;

/** How many rounds it has counted as the host, since it last fell asleep. */
export let roundsAsHost = 0;

export function countRoundsAsHost() {
    setInterval(() => {
        if (client.isHost) {
            client.state.round = (client.state.round ?? 0) + 1;
            roundsAsHost++;
        }
    }, 100);
}

/** Loses its line and stops, as a phone does, until a debugger resumes it. */
export function fallAsleep() {
    cutLine();
    roundsAsHost = 0;
    debugger;
}

export const entries = () => Object.entries(client.state).map(([key, value]) => `${key}=${value}`).sort();

export const lengthOf = key => client.state[key]?.length ?? 0;

/** Says two hundred numbers a second until it is told to stop. */
export function startCounting(peer) {
    speaking = setInterval(() => count(2, peer), 10);
}

export const stopCounting = () => clearInterval(speaking);

/** Makes the browser know nothing of each path when it is first asked, as happens when it has much to do. */
export function knowPathsLate() {
    const { getStats } = RTCPeerConnection.prototype;
    const asked = new Set();
    RTCPeerConnection.prototype.getStats = async function () {
        const isKnown = asked.has(this);
        asked.add(this);
        return isKnown ? getStats.call(this) : new Map();
    };
}

/** Lets a peer's packets overtake its candidates, as happens when a relay has much to do. */
export function takeCandidatesLate() {
    const { addIceCandidate } = RTCPeerConnection.prototype;
    RTCPeerConnection.prototype.addIceCandidate = async function (candidate) {
        while (this.connectionState !== 'connected')
            await new Promise(resolve => this.addEventListener('connectionstatechange', resolve, { once: true }));

        return addIceCandidate.call(this, candidate);
    };
}

/** Makes the room larger, with further clients in this page. */
export async function addMembers(count) {
    await Promise.all(Array.from({ length: count }, () => client.openRoom({ room: client.room, direct: false, memberList: false }).ready));
}

/** The number of pages that it forwards to. */
export const children = () =>
    connections.filter(each => each.connectionState === 'connected' && each.localDescription.type === 'offer').length;

export const stallUploads = () => changeUploads(() => new Uint8Array(1));
export const corruptUploads = () => changeUploads(bytes => bytes.with(0, bytes[0] ^ 1));

export const say = text => client.broadcast('text', text);

/** Says texts at once, so that they share a message where that is possible. */
export const sayAll = (...all) => Promise.all(all.map(say));

const eventsOf = kind => events.filter(({ type }) => type === kind);

export const payloads = () => eventsOf('text').map(({ payload }) => payload);
export const errors = () => eventsOf('error').map(({ detail }) => detail);
export const refusals = () =>
    eventsOf('refused').map(({ detail: { type, key, reason } }) => `${type ? `type ${type}` : `key ${key}`}: ${reason}`);

/** The texts that have come, each with the id of the key that has signed it. */
export const texts = () => events.filter(({ type }) => type === 'text').map(({ author, payload }) => `${author}: ${payload}`);

export async function author() {
    const { authorOf, loadKey } = await import('/hypertoken-signed.js');
    return authorOf(await loadKey());
}

/** Claims that a key has a value until tomorrow, and returns the verdict and all values that it has. */
export async function claim(key, value) {
    const { verdict, claims } = await client.claim(key, value, Date.now() + 86_400_000);
    return [verdict, ...claims.map(claim => claim.value).sort()];
}

/** The values of the first two claims that contradict each other. */
export const contradiction = () =>
    events.find(({ type }) => type === 'contradiction')?.detail.claims.map(claim => claim.value).sort() ?? [];

/** How many numbers of a peer came in order, and the first that did not. */
export const heardFrom = peer => heard.get(peer) ?? { inOrder: 0, wrong: null };

/** The types of the events and messages that have come. */
export const received = () => [...new Set(events.map(({ type }) => type))];

/** What to know when a test fails. */
export const state = () => JSON.stringify({ id: id(), said, heard: [...heard], peers: [...client.peers], events: events.slice(-30) });

async function loadForwarding() {
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
        createDataChannel(label, options) {
            if (label === 'hypertoken:forwarding')
                connections.push(this);

            return super.createDataChannel(label, options);
        }
    };
    return (await import('/hypertoken-forwarding.js')).ForwardingSocket;
}

function changeUploads(change) {
    const { send } = RTCDataChannel.prototype;
    RTCDataChannel.prototype.send = function (data) { send.call(this, typeof data === 'string' ? data : change(data)); };
}

function note({ type, detail }) {
    if (type !== 'message')
        events.push({ type, detail: detail instanceof Error ? detail.message : detail });
    else if (detail.type === 'count')
        hear(detail.from, detail.payload.n);
    else if (detail.type === 'turn')
        turnsBehind.push(detail.payload - (client.state.turn ?? 0));
    else
        events.push(detail);
}

function hear(peer, n) {
    const soFar = heardFrom(peer);
    heard.set(peer, soFar);
    if (n === soFar.inOrder)
        soFar.inOrder++;
    else
        soFar.wrong ??= `${n} instead of ${soFar.inOrder}`;
}
