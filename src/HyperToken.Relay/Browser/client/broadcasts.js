import { payloadOf } from "./payloads.js";
import { MAX_EARLY } from "./shared.js";

/** In characters of JSON. */
const MAX_KEPT = 2 << 20;
const GAP_PAUSE = 500;

/** Keeps the last broadcasts for those who miss some. */
export class Speech {
  last = 0;

  #kept = [];
  #size = 0;

  /** Each room has another stream, so nobody can ask for what was said elsewhere. */
  constructor(stream) { this.stream = stream; }

  add(text) {
    const item = `${text.slice(0, -1)},"broadcast":[${this.stream},${++this.last}]}`;
    this.#kept.push(item);
    this.#size += item.length;
    if (this.#size > MAX_KEPT)
      this.#size -= this.#kept.splice(0, Math.ceil(this.#kept.length / 2)).join("").length;

    return item;
  }

  repeat(number) {
    const oldest = this.last + 1 - this.#kept.length;
    const first = Math.min(Math.max(number, oldest), this.last + 1);
    return [JSON.stringify({ start: [this.stream, first] }), ...this.#kept.slice(first - oldest)];
  }
}

/** Puts the broadcasts of one peer in order, and asks for those that are missing. */
export class Hearing {
  /** The peer's room; undefined until it has said so. */
  room;

  #peer;
  #stream = 0;
  #next = 0;
  #early = new Map();
  #gapAt = 0;
  #asked = 0;
  #isNew;

  constructor(peer) { this.#peer = peer; }

  start([stream, first, last], room) {
    this.#follow(stream, first);
    if (stream < this.#stream)
      return;

    // Without a room, this is all that is left of what was asked for.
    if (room === undefined)
      this.#skipTo(first);
    else
      this.room = room;
    if (this.#next <= last)
      this.#ask();
  }

  take(item) {
    const [stream, number] = item.broadcast;
    this.#follow(stream, number);
    if (stream < this.#stream)
      return;

    // The peer may have said this to the room before it knew of this client.
    if (number < this.#next)
      return this.#isNew && this.#tell(item);

    this.#isNew = false;
    this.#early.set(number, item);
    this.#deliver();
    if (this.#early.size > MAX_EARLY)
      this.#skipTo(Math.min(...this.#early.keys()));
  }

  tick(now) {
    if (this.#gapAt && now - this.#gapAt > GAP_PAUSE && this.#asked !== this.#next)
      this.#ask();
  }

  #ask() {
    this.#asked = this.#next;
    this.#peer.push(JSON.stringify({ want: [this.#stream, this.#next] }));
  }

  #follow(stream, first) {
    if (stream <= this.#stream)
      return;

    this.#stream = stream;
    this.#next = first;
    this.#isNew = true;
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
      this.#peer.tell("missed", { count });
  }

  #tell(item) { this.#peer.tell("message", { type: item.type, payload: payloadOf(item), isBroadcast: true }); }

  #deliver() {
    for (let item; (item = this.#early.get(this.#next)); this.#next++) {
      this.#early.delete(this.#next);
      this.#tell(item);
    }

    this.#gapAt = this.#early.size > 0 ? this.#gapAt || Date.now() : 0;
  }
}
