import { payloadOf, withUser } from "./payloads.js";
import { MAX_PENDING, DEFAULT_TIMEOUT, REUNION } from "./shared.js";

/** In characters of JSON. */
const MAX_RETAINED = 2 << 20;
const GAP_TIMEOUT = 500;

/** The type of the message that only keeps the number of a broadcast which a relay's validator has refused. */
const PLACEHOLDER = "hypertoken:refused";

/** Numbers this client's broadcasts, and retains the recent ones for redelivery. */
export class SendLog {
  last = 0;

  #retained = [];
  #size = 0;

  /** The posts: retained broadcasts that went to a relay, not only over direct connections. */
  #posts = [];
  #lastPosted = 0;

  /** Each room gets a new stream, so that peers cannot request broadcasts from another room. */
  constructor(stream) { this.stream = stream; }

  add(text) {
    const item = `${text.slice(0, -1)},"broadcast":[${this.stream},${++this.last}]}`;
    this.#retained.push(item);
    this.#size += item.length;
    if (this.#size > MAX_RETAINED) {
      this.#size -= this.#retained.splice(0, Math.ceil(this.#retained.length / 2)).join("").length;
      this.#posts = this.#posts.filter(({ number }) => number > this.last - this.#retained.length);
    }

    return item;
  }

  /** Records broadcasts that go to the relay in one message, and returns the sequence numbers by which relays order that message. */
  post(entries) {
    const postedBefore = this.#lastPosted;
    for (const { text, number } of entries) {
      if (number > this.last - this.#retained.length)
        this.#posts.push({ text, number, previous: this.#lastPosted, at: Date.now() });

      this.#lastPosted = number;
    }

    return [this.stream, postedBefore, this.#lastPosted];
  }

  /** Returns the posts that a new relay lacks. A relay that does not know this client gets all posts from shortly before `lostAt` on. */
  takeUndelivered(lastReceived, lostAt) {
    const first = this.#posts.findIndex(({ number, at }) =>
      lastReceived === undefined ? at > lostAt - DEFAULT_TIMEOUT : number > lastReceived);
    const undelivered = first < 0 ? [] : this.#posts.splice(first);
    this.#lastPosted = undelivered[0]?.previous ?? this.#lastPosted;
    return undelivered;
  }

  /** Returns the items that answer a resend request: a `start` item, then the retained broadcasts from `number` on. */
  repeat(number) {
    const oldest = this.last + 1 - this.#retained.length;
    const first = Math.min(Math.max(number, oldest), this.last + 1);
    return [JSON.stringify({ start: [this.stream, first] }), ...this.#retained.slice(first - oldest)];
  }
}

/** A member as the sender of messages. An Author needs no Peer, and can outlive its Peer. */
export class Author {
  user;
  address;

  /** The version of the protocol between pages that the author speaks; 0 for none. */
  client = 0;
  peer = null;
  reorderBuffer = new ReorderBuffer(this);

  #owner;
  #newest = 0;

  constructor(owner, id) {
    this.#owner = owner;
    this.id = id;
  }

  /** Whether the author can be asked to resend missing broadcasts. Otherwise the relay is the only source. */
  get canResend() { return this.peer?.isPresent && this.peer.link && !this.#owner.requiresAuth; }

  /**
   * Attaches the author's Peer. Direct and relayed broadcasts must share one ReorderBuffer, so that they are ordered and deduplicated
   * together.
   */
  attach(peer) {
    if (this.peer !== peer && peer.reorderBuffer.hasBegun)
      this.reorderBuffer = peer.reorderBuffer;

    this.peer = peer;
    peer.reorderBuffer = this.reorderBuffer;
    this.reorderBuffer.publisher = this;
  }

  receiveUnnumbered(message) {
    const isBroadcast = !message.targetPeerId;
    const item = isBroadcast ? message : message.payload;
    if (!isBroadcast && !this.#owner.unicasts.receive(this.id, item))
      return;
    if (item.type === REUNION && !isBroadcast)
      return this.#owner.reunions.receive(this.id, item.payload, true);

    // Drop an overtaken `newestOnly` message (`newest` is its counter), and the protocol's own message types.
    if (item.newest <= this.#newest || /^(hypertoken:|webrtc-)/.test(item.type))
      return;

    this.#newest = item.newest ?? this.#newest;
    this.emitEvent("message", { type: item.type, payload: payloadOf(item), isBroadcast });
  }

  emitEvent(type, detail) { this.#owner.emit(type, withUser({ ...detail, from: this.id }, this.user)); }

  push(item) { this.peer?.push(item); }
}

/** Puts the broadcasts of one client in order, and asks for those that are missing. */
export class ReorderBuffer {
  /** The peer's room; undefined until the peer has announced it. */
  room;

  #stream = 0;
  #next = 0;
  #buffered = new Map();
  #gapAt = 0;
  #requestedFrom = 0;

  /** The number of the last delivered broadcast from before the announced start. Infinity once a later broadcast has arrived. */
  #lastBeforeStart = Infinity;

  /** The publisher is a Peer or an Author. */
  constructor(publisher) { this.publisher = publisher; }

  get hasBegun() { return this.#stream > 0; }

  /** Handles the publisher's notice that this client gets the broadcasts from `first` on, and requests any missing up to `last`. */
  start([stream, first, last], room) {
    this.#switchStream(stream, first);
    if (stream < this.#stream)
      return;

    // A start without a room responds to a resend request: broadcasts before `first` have been evicted.
    if (room === undefined)
      this.#skipTo(first);
    else
      this.room = room;
    if (this.#next <= last)
      this.#requestResend();
  }

  ingest(item) {
    const [stream, number] = item.broadcast;
    if (!Number.isSafeInteger(number))
      throw new TypeError("A broadcast has no number.");

    this.#switchStream(stream, number);
    if (stream < this.#stream)
      return;

    // An old number is a duplicate, unless the peer broadcast it before it knew of this client. Such a broadcast is delivered once.
    if (number < this.#next)
      return number > this.#lastBeforeStart && (this.#lastBeforeStart = number) && this.#emitMessage(item);

    this.#lastBeforeStart = Infinity;
    this.#buffered.set(number, item);
    this.#deliver();
    while (this.#buffered.size > (this.publisher.canResend ? MAX_PENDING : 0))
      this.#skipTo(Math.min(...this.#buffered.keys()));
  }

  /** Handles the relay's notice that it has evicted the broadcasts up to this one: requests them from the publisher, or skips them. */
  handleLoss([stream, last]) {
    this.#switchStream(stream, last);
    this.#lastBeforeStart = Infinity;
    if (stream === this.#stream && this.#next <= last)
      this.publisher.canResend ? this.#requestResend() : this.#skipTo(last + 1);
  }

  tick(now) {
    if (this.#gapAt && now - this.#gapAt > GAP_TIMEOUT && this.#requestedFrom !== this.#next)
      this.#requestResend();
  }

  #requestResend() {
    this.#requestedFrom = this.#next;
    this.publisher.push(JSON.stringify({ want: [this.#stream, this.#next] }));
  }

  #switchStream(stream, first) {
    if (stream <= this.#stream)
      return;

    this.#stream = stream;
    this.#next = first;
    this.#lastBeforeStart = 0;
    this.#buffered.clear();
  }

  #skipTo(number) {
    let count = 0;
    for (const next of [...this.#buffered.keys(), number].filter(next => next <= number).sort((a, b) => a - b)) {
      count += Math.max(0, next - this.#next);
      this.#next = Math.max(this.#next, next);
      this.#deliver();
    }

    if (count > 0)
      this.publisher.emitEvent("missed", { count });
  }

  #emitMessage(item) {
    if (item.type !== PLACEHOLDER)
      this.publisher.emitEvent("message", { type: item.type, payload: payloadOf(item), isBroadcast: true });
  }

  #deliver() {
    for (let item; (item = this.#buffered.get(this.#next)); this.#next++) {
      this.#buffered.delete(this.#next);
      this.#emitMessage(item);
    }

    this.#gapAt = this.#buffered.size > 0 ? this.#gapAt || Date.now() : 0;
  }
}
