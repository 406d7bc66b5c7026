import { MAX_IN_FLIGHT, MAX_PIECE, MAX_BACKLOG, markHandled } from "./shared.js";

// How many milliseconds a link waits for an acknowledgement.
const MIN_ACK_TIMEOUT = 1900;
const MAX_ACK_TIMEOUT = 30_000;

/** A reliable, ordered stream of items to one peer. It retransmits unacknowledged items. */
export class Link {
  static #count = 0;

  roundTrip;
  acknowledgedAt = 0;
  needsAck = false;

  #hello;
  #items = [];
  #first;
  #sent = 0;
  #inFlight = 0;
  #size = 0;
  #waitingSince = 0;
  #ackTimeout = MIN_ACK_TIMEOUT;

  #remoteNumber = 0;
  #received = 0;
  #clockOffset = 0;
  #pieces = [];
  #requestsResend = false;

  constructor(hello) {
    this.#hello = JSON.stringify({ hello });
    this.#begin();
  }

  get hasMore() { return this.#sent < this.#items.length; }

  get isIdle() { return this.#items.length === 0; }

  /** Whether the backlog is small enough to keep for a peer that may never return. */
  get hasSmallBacklog() { return this.#size < MAX_IN_FLIGHT; }

  /** Queues an item. Returns a promise of its acknowledgement, or undefined if the queue is full. */
  push(text) {
    if (this.#size + text.length > MAX_BACKLOG)
      return undefined;

    // A long item is split into pieces of MAX_PIECE characters. An empty piece marks the end.
    const texts = text.length > MAX_PIECE ? [...text.match(/[^]{1,32768}/g), ""].map(piece => JSON.stringify({ piece })) : [text];
    this.#items.push(...texts.map(text => ({ text })));
    this.#size += texts.join("").length;
    return markHandled(new Promise((resolve, reject) => Object.assign(this.#items.at(-1), { resolve, reject })));
  }

  next(limit, maxInFlight = MAX_IN_FLIGHT) {
    const at = Date.now();
    const first = this.#first + this.#sent;
    const texts = [];
    for (let size = 0; this.#inFlight < maxInFlight && this.hasMore; this.#sent++) {
      const { text } = this.#items[this.#sent];
      if (size > 0 && size + text.length > limit)
        break;

      texts.push(text);
      size += text.length;
      this.#inFlight += text.length;
    }

    if (texts.length === 0 && !this.needsAck && !this.#requestsResend)
      return null;

    // The third value echoes the peer's timestamp plus the time since it arrived, from which the peer computes the round trip.
    const ack = [this.#remoteNumber, this.#received, at + this.#clockOffset];

    // `more` makes the peer acknowledge without delay, which is also wanted after a time-out.
    const more = this.hasMore || this.#ackTimeout > MIN_ACK_TIMEOUT;
    const head = { type: "hypertoken:link", link: this.number, at, ack, again: this.#requestsResend, more, first };
    this.needsAck = this.#requestsResend = false;
    return `${JSON.stringify(head).slice(0, -1)},"items":[${texts}]}`;
  }

  ingest({ link, at, ack: [localNumber, received, time], again, first, items }) {
    if (!(link >= this.#remoteNumber))
      return [];

    const acknowledged = localNumber === this.number ? received : 0;
    if (link > this.#remoteNumber) {
      this.#remoteNumber = link;
      this.#received = 0;
      this.#pieces = [];

      // The peer has forgotten this link, so restart it with a `hello`.
      if (acknowledged < this.#first - 1)
        this.#begin();
    }

    this.#handleAck(acknowledged);
    this.#clockOffset = at - Date.now();
    this.needsAck ||= items.length > 0;
    if (localNumber)
      this.roundTrip = Math.max(0, Date.now() - time);
    if (again)
      this.repeat();
    if (first > this.#received + 1)
      return [];

    const fresh = items.slice(this.#received + 1 - first);
    this.#received += fresh.length;
    return fresh.flatMap(item => this.#reassemble(item));
  }

  /** Rewinds, so that all unacknowledged items are sent again. `requestsResend` asks the peer to do the same. */
  repeat(requestsResend = false) {
    this.#sent = this.#inFlight = 0;
    this.#requestsResend ||= requestsResend;
  }

  /**
   * Whether an acknowledgement is overdue. The time-out starts at the first call that finds items in flight, because a busy page sees
   * acknowledgements late. Returning true also resets the wait and doubles the time-out.
   */
  hasTimedOut(now) {
    this.#waitingSince = this.#sent === 0 ? 0 : this.#waitingSince || now;
    if (this.#sent === 0 || Math.abs(now - this.#waitingSince) < this.#ackTimeout)
      return false;

    this.#waitingSince = 0;
    this.#ackTimeout = Math.min(this.#ackTimeout * 2, MAX_ACK_TIMEOUT);
    return true;
  }

  fail(error) { this.#items.forEach(({ reject }) => reject?.(error)); }

  #begin() {
    this.number = ++Link.#count;
    this.#first = 1;
    this.#items.unshift({ text: this.#hello });
    this.#size += this.#hello.length;
    this.repeat();
  }

  #handleAck(received) {
    const acknowledged = this.#items.splice(0, Math.max(0, received - this.#first + 1));
    if (acknowledged.length === 0)
      return;

    acknowledged.forEach(({ text, resolve }, i) => {
      this.#size -= text.length;
      this.#inFlight -= i < this.#sent ? text.length : 0;
      resolve?.();
    });
    this.#first += acknowledged.length;
    this.#sent = Math.max(0, this.#sent - acknowledged.length);
    this.#waitingSince = 0;
    this.#ackTimeout = MIN_ACK_TIMEOUT;
    this.acknowledgedAt = Date.now();
  }

  #reassemble(item) {
    if (item.piece === undefined)
      return [item];

    if (this.#pieces.push(item.piece) > 2 * MAX_BACKLOG / MAX_PIECE)
      throw new RangeError("A message is too long.");

    return item.piece ? [] : [JSON.parse(this.#pieces.splice(0).join(""))];
  }
}
