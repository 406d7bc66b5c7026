import { payloadOf, withUser } from "./payloads.js";
import { MAX_EARLY, PATIENCE } from "./shared.js";

/** In characters of JSON. */
const MAX_KEPT = 2 << 20;
const GAP_PAUSE = 500;

/** Numbers this client's broadcasts, and retains the recent ones for redelivery. */
export class Speech {
  last = 0;

  #kept = [];
  #size = 0;

  /** The retained broadcasts that were sent to a relay, and the last number posted. Excludes those sent only over direct connections. */
  #posts = [];
  #lastPosted = 0;

  /** Each room gets a new stream, so that peers cannot request broadcasts from another room. */
  constructor(stream) { this.stream = stream; }

  add(text) {
    const item = `${text.slice(0, -1)},"broadcast":[${this.stream},${++this.last}]}`;
    this.#kept.push(item);
    this.#size += item.length;
    if (this.#size > MAX_KEPT) {
      this.#size -= this.#kept.splice(0, Math.ceil(this.#kept.length / 2)).join("").length;
      this.#posts = this.#posts.filter(({ number }) => number > this.last - this.#kept.length);
    }

    return item;
  }

  /** Records broadcasts that go to the relay in one message, and returns the sequence numbers by which relays order that message. */
  post(entries) {
    const first = this.#lastPosted;
    for (const { text, number } of entries) {
      if (number > this.last - this.#kept.length)
        this.#posts.push({ text, number, previous: this.#lastPosted, at: Date.now() });

      this.#lastPosted = number;
    }

    return [this.stream, first, this.#lastPosted];
  }

  /** Returns the posts that a new relay lacks. A relay that does not know this client gets the posts from around the disconnection. */
  takeUnheard(heard, lostAt) {
    const first = this.#posts.findIndex(({ number, at }) => heard === undefined ? at > lostAt - PATIENCE : number > heard);
    const unheard = first < 0 ? [] : this.#posts.splice(first);
    this.#lastPosted = unheard[0]?.previous ?? this.#lastPosted;
    return unheard;
  }

  repeat(number) {
    const oldest = this.last + 1 - this.#kept.length;
    const first = Math.min(Math.max(number, oldest), this.last + 1);
    return [JSON.stringify({ start: [this.stream, first] }), ...this.#kept.slice(first - oldest)];
  }
}

/** A member as the sender of messages. An Author needs no Peer, and can outlive its Peer. */
export class Author {
  user;
  address;
  client = 0;
  peer = null;
  hearing = new Hearing(this);

  #owner;
  #newest = 0;

  constructor(owner, id) {
    this.#owner = owner;
    this.id = id;
  }

  /** Whether the author can be asked to resend missing broadcasts. Otherwise the relay is the only source. */
  get canRepeat() { return this.peer?.isHere && this.peer.link && !this.#owner.isChecked; }

  /** Direct and relayed broadcasts must share one Hearing, so that they are ordered and deduplicated together. */
  attach(peer) {
    if (this.peer !== peer && peer.hearing.hasBegun)
      this.hearing = peer.hearing;

    this.peer = peer;
    peer.hearing = this.hearing;
    this.hearing.speaker = this;
  }

  hearUnnumbered(message) {
    const isBroadcast = !message.targetPeerId;
    const item = isBroadcast ? message : message.payload;
    if (item.newest <= this.#newest || /^(hypertoken:|webrtc-)/.test(item.type))
      return;

    this.#newest = item.newest ?? this.#newest;
    this.tell("message", { type: item.type, payload: payloadOf(item), isBroadcast });
  }

  tell(type, detail) { this.#owner.emit(type, withUser({ ...detail, from: this.id }, this.user)); }

  push(item) { this.peer?.push(item); }
}

/** Puts the broadcasts of one client in order, and asks for those that are missing. */
export class Hearing {
  /** The peer's room; undefined until the peer has announced it. */
  room;

  #stream = 0;
  #next = 0;
  #early = new Map();
  #gapAt = 0;
  #asked = 0;

  /** The number of the last delivered broadcast from before the announced start. Infinity once a later broadcast has arrived. */
  #before = Infinity;

  /** The speaker is a Peer or an Author. */
  constructor(speaker) { this.speaker = speaker; }

  get hasBegun() { return this.#stream > 0; }

  start([stream, first, last], room) {
    this.#follow(stream, first);
    if (stream < this.#stream)
      return;

    // A start without a room responds to a resend request: broadcasts before `first` have been evicted.
    if (room === undefined)
      this.#skipTo(first);
    else
      this.room = room;
    if (this.#next <= last)
      this.#ask();
  }

  take(item) {
    const [stream, number] = item.broadcast;
    if (!Number.isSafeInteger(number))
      throw new TypeError("A broadcast has no number.");

    this.#follow(stream, number);
    if (stream < this.#stream)
      return;

    // The peer may have broadcast this before it knew of this client.
    if (number < this.#next)
      return number > this.#before && (this.#before = number) && this.#tell(item);

    this.#before = Infinity;
    this.#early.set(number, item);
    this.#deliver();
    while (this.#early.size > (this.speaker.canRepeat ? MAX_EARLY : 0))
      this.#skipTo(Math.min(...this.#early.keys()));
  }

  /** The relay no longer has the broadcasts up to this one. */
  lose([stream, last]) {
    this.#follow(stream, last);
    this.#before = Infinity;
    if (stream === this.#stream && this.#next <= last)
      this.speaker.canRepeat ? this.#ask() : this.#skipTo(last + 1);
  }

  tick(now) {
    if (this.#gapAt && now - this.#gapAt > GAP_PAUSE && this.#asked !== this.#next)
      this.#ask();
  }

  #ask() {
    this.#asked = this.#next;
    this.speaker.push(JSON.stringify({ want: [this.#stream, this.#next] }));
  }

  #follow(stream, first) {
    if (stream <= this.#stream)
      return;

    this.#stream = stream;
    this.#next = first;
    this.#before = 0;
    this.#early.clear();
  }

  #skipTo(number) {
    let count = 0;
    for (const next of [...this.#early.keys(), number].filter(next => next <= number).sort((a, b) => a - b)) {
      count += Math.max(0, next - this.#next);
      this.#next = Math.max(this.#next, next);
      this.#deliver();
    }

    if (count > 0)
      this.speaker.tell("missed", { count });
  }

  #tell(item) { this.speaker.tell("message", { type: item.type, payload: payloadOf(item), isBroadcast: true }); }

  #deliver() {
    for (let item; (item = this.#early.get(this.#next)); this.#next++) {
      this.#early.delete(this.#next);
      this.#tell(item);
    }

    this.#gapAt = this.#early.size > 0 ? this.#gapAt || Date.now() : 0;
  }
}
