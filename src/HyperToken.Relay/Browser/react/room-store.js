import { HyperToken } from "../hypertoken.js";

/** Events within this many milliseconds cause one render, and one read of `client.peers`, which builds a Map. */
const BATCH_INTERVAL = 16;

const EMPTY = {
  client: null, peers: new Map(), isHost: false, memberCount: undefined, state: Object.freeze({}), isSaving: false, error: null,
};

/** Owns the client of one `useRoom`, and turns its events into the immutable snapshots that React needs. */
export class RoomStore {
  #view;
  #subscribers = new Set();
  #options;
  #meText;
  #client;
  #isReady = false;
  #isAway = false;
  #error = null;
  #arePeersStale = true;
  #isStateStale = true;
  #wasInRoom = false;
  #timer;

  constructor(hasAddress) { this.#view = { ...EMPTY, connection: hasAddress ? "connecting" : "closed" }; }

  view = () => this.#view;

  subscribe = notify => {
    this.#subscribers.add(notify);
    return () => { this.#subscribers.delete(notify); };
  };

  /** Applies the options of the latest render. */
  configure(options) {
    const meText = JSON.stringify(options.me ?? null);
    const hasNewMe = meText !== this.#meText;
    this.#options = options;
    this.#meText = meText;
    if (!this.#client)
      return;

    this.#addPageListeners();
    try {
      if (hasNewMe)
        this.#client.me = options.me ?? null;
    } catch (error) {
      this.#error = error;
      this.#publish();
    }
  }

  /** Connects, and returns the function that disconnects. React calls it again in StrictMode, or when an Activity is shown again. */
  connect(address) {
    this.#setView({ ...EMPTY, connection: "connecting" });
    try {
      this.#client = new HyperToken(address, this.#clientOptions());
      this.#observe(this.#client);
      this.#addPageListeners();
    } catch (error) {
      this.#end("closed", error);
    }

    // Not "closed", because React may render this view again just before it reconnects.
    return () => this.#end("connecting", null);
  }

  /** Wraps functions such as `token`, so that each reconnection calls the version from the latest render. `WebSocket` is a class. */
  #clientOptions() {
    const { me, settings } = this.#options;
    const options = { ...settings, me };
    for (const name of Object.keys(settings).filter(name => name !== "WebSocket" && typeof settings[name] === "function"))
      options[name] = (...values) => this.#options.settings[name](...values);

    return options;
  }

  /** Listens for the events in the option `on`. Adding the same listener again has no effect. */
  #addPageListeners() { Object.keys(this.#options.on ?? {}).forEach(type => this.#client.addEventListener(type, this.#notifyPage)); }

  #notifyPage = ({ target, type, detail }) => {
    if (target === this.#client)
      this.#options.on?.[type]?.(detail, target);
  };

  #observe(client) {
    const on = (type, handle) => client.addEventListener(type, ({ detail }) => {
      if (client !== this.#client)
        return;

      this.#timer ??= setTimeout(() => this.#publish(), BATCH_INTERVAL);
      handle?.(detail);
    });
    ["joined", "left", "changed", "path", "host", "hypertoken:host"].forEach(type => on(type, () => this.#arePeersStale = true));
    on("memberCount");
    on("saving");
    on("error", error => {
      // If the relay refuses the room after a reconnection, the client is outside rooms, where its broadcasts would reach strangers. So
      // close it, after the page's listener has received the error.
      this.#error = error;
      if (this.#wasInRoom && !client.room)
        queueMicrotask(() => client === this.#client && this.#end("closed", error));
    });
    on("away", () => this.#isAway = true);
    on("open", () => {
      this.#isAway = false;
      this.#error = null;
    });
    on("state", ({ from, value }) => {
      this.#isStateStale = true;

      // Render local writes at once, because a controlled input loses its cursor position if its value arrives late. Each render
      // copies the state, so deletions wait: a loop may make thousands.
      if (from === client.id && value !== undefined)
        this.#publish();
    });
    client.ready.then(() => client === this.#client && this.#begin(), error => client === this.#client && this.#end("closed", error));
  }

  #begin() {
    this.#isReady = this.#arePeersStale = this.#isStateStale = true;
    this.#publish();
  }

  #end(connection, error) {
    const client = this.#client;
    clearTimeout(this.#timer);
    this.#client = this.#timer = this.#error = null;
    this.#isReady = this.#isAway = this.#wasInRoom = false;
    client?.close();
    this.#setView({ ...EMPTY, connection, error });
  }

  #publish() {
    clearTimeout(this.#timer);
    this.#timer = null;
    if (!this.#isReady)
      return this.#setView({ ...this.#view, error: this.#error });

    const client = this.#client;
    const { isHost, isSaving, memberCount } = client;
    const peers = this.#arePeersStale ? keepUnchanged(this.#view.peers, client.peers) : this.#view.peers;
    const state = this.#isStateStale ? Object.freeze({ ...client.state }) : this.#view.state;
    this.#wasInRoom = client.room !== null;
    this.#arePeersStale = this.#isStateStale = false;
    this.#setView({ client, peers, isHost, memberCount, state, isSaving, error: this.#error, connection: this.#isAway ? "away" : "open" });
  }

  #setView(view) {
    if (haveSameFields(view, this.#view))
      return;

    this.#view = view;
    this.#subscribers.forEach(notify => notify());
  }
}

const haveSameFields = (one, other) => Object.keys(one).every(name => one[name] === other[name]);

/** Reuses unchanged peers, and the Map if none has changed, so that `memo` works. Omits `roundTrip`, which has no change event. */
function keepUnchanged(before, now) {
  const peers = new Map();
  let isSame = before.size === now.size;
  for (const [id, { ...peer }] of now) {
    delete peer.roundTrip;
    const known = before.get(id);
    const isUnchanged = known !== undefined && haveSameFields(peer, known);
    peers.set(id, isUnchanged ? known : peer);
    isSame &&= isUnchanged;
  }

  return isSame ? before : peers;
}
