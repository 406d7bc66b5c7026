// HyperToken for web pages. hypertoken.d.ts describes each member, docs/reference/browser-protocol.md the protocol. Bundle.targets joins
// this file and those in client/ into the one that relays serve, so no two of them may declare the same name.
//
// A Client has a Peer for each other client. A Link carries the messages for one peer, over a DataChannel or through relays.
// The SendLog numbers the broadcasts, and each receiver's ReorderBuffer orders them. The Outbox is the RelayConnection's send queue.
// The KeptRoom applies the relay's updates about the room. For the *members* on its list, these replace peer-to-peer updates.
//
// To *greet* a peer is to open the link, and to say which broadcasts are for it. Both are then *friends*, and recognize each other
// at other relays. Messages are *held* until it is clear whether their sender is a friend. A friend that has left but may come back
// is *dormant*.
import { Client } from "./client/client.js";

export class HyperToken extends EventTarget {
  #client;
  #address;
  #options;

  constructor(address = globalThis.location?.origin, options = {}) {
    super();
    const emit = (type, detail) => this.dispatchEvent(new CustomEvent(type, { detail }));
    this.#address = address;
    this.#options = options;
    this.#client = new Client(address, options, emit);
    this.ready = this.#client.ready;
    this[Symbol.for("hypertoken:extend")] = extension => this.#client.extend(extension);
  }

  get id() { return this.#client.id; }

  get room() { return this.#client.room; }

  get peers() { return this.#client.peers.describe(); }

  get me() { return this.#client.presence.me; }

  set me(me) { this.#client.presence.me = me; }

  get isHost() { return this.#client.presence.isHost; }

  get state() { return this.#client.state.values; }

  get isSaving() { return this.#client.unsaved.isSaving; }

  get memberCount() { return this.#client.peers.count; }

  get access() { return this.#client.kept.access; }

  // Pages written before these getters existed may assign their own values to these names. Such a value then hides the getter.

  set isHost(value) { this.#shadow("isHost", value); }

  set state(value) { this.#shadow("state", value); }

  set isSaving(value) { this.#shadow("isSaving", value); }

  set memberCount(value) { this.#shadow("memberCount", value); }

  set access(value) { this.#shadow("access", value); }

  broadcast(type, payload, options) { return this.#client.report(this.#client.broadcast(type, payload, options)); }

  send(id, type, payload, options) { return this.#client.report(this.#client.send(id, type, payload, options)); }

  request(id, type, payload, options) { return this.#client.report(this.#client.request(id, type, payload, options)); }

  saved(options) { return this.#client.unsaved.waitUntilSaved(options); }

  createRoom() { return this.#client.rooms.change("room:create"); }

  joinRoom(code, options) { return this.#client.rooms.change("room:join", code, options); }

  leaveRoom() { return this.#client.rooms.change("room:leave"); }

  /** Opens another client for a further room, because a connection can be in only one room. */
  openRoom(options) {
    const { signal } = this.#client.closer;
    signal.throwIfAborted();
    const other = Reflect.construct(
      this.constructor, [this.#address, { ...this.#options, room: null, exactRoom: null, me: this.me, ...options }]);
    signal.addEventListener("abort", () => other.close(), other.#client.closer);
    return other;
  }

  close() { this.#client.close(); }

  askRelay(message) { return this.#client.askRelay(message); }

  #shadow(name, value) { Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true }); }
}
