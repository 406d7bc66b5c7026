import { MAX_FLYING, MAX_PIECE, MAX_WAITING, quiet } from "./shared.js";

// How many milliseconds a link waits for an acknowledgement.
const FIRST_PATIENCE = 1900;
const MAX_PATIENCE = 30_000;

/** A reliable, ordered stream of items to one peer. It retransmits unacknowledged items. */
export class Link {
  static #count = 0;

  roundTrip;
  answeredAt = 0;
  owes = false;

  #hello;
  #items = [];
  #first;
  #sent = 0;
  #flying = 0;
  #size = 0;
  #silentSince = 0;
  #patience = FIRST_PATIENCE;

  #theirs = 0;
  #got = 0;
  #lag = 0;
  #pieces = [];
  #asksAgain = false;

  constructor(hello) {
    this.#hello = JSON.stringify({ hello });
    this.#begin();
  }

  get hasMore() { return this.#sent < this.#items.length; }

  get isIdle() { return this.#items.length === 0; }

  /** Whether the backlog is small enough to keep for a peer that may never return. */
  get isLight() { return this.#size < MAX_FLYING; }

  /** Returns undefined if the queue is full. */
  push(text) {
    if (this.#size + text.length > MAX_WAITING)
      return undefined;

    const texts = text.length > MAX_PIECE ? [...text.match(/[^]{1,32768}/g), ""].map(piece => JSON.stringify({ piece })) : [text];
    this.#items.push(...texts.map(text => ({ text })));
    this.#size += texts.join("").length;
    return quiet(new Promise((resolve, reject) => Object.assign(this.#items.at(-1), { resolve, reject })));
  }

  next(limit, maxFlying = MAX_FLYING) {
    const at = Date.now();
    const first = this.#first + this.#sent;
    const texts = [];
    for (let size = 0; size < limit && this.#flying < maxFlying && this.hasMore; this.#sent++) {
      const { text } = this.#items[this.#sent];
      texts.push(text);
      size += text.length;
      this.#flying += text.length;
    }

    if (texts.length === 0 && !this.owes && !this.#asksAgain)
      return null;

    const ack = [this.#theirs, this.#got, at + this.#lag];
    const more = this.hasMore || this.#patience > FIRST_PATIENCE;
    const head = { type: "hypertoken:link", link: this.number, at, ack, again: this.#asksAgain, more, first };
    this.owes = this.#asksAgain = false;
    return `${JSON.stringify(head).slice(0, -1)},"items":[${texts}]}`;
  }

  take({ link, at, ack: [ours, got, time], again, first, items }) {
    if (!(link >= this.#theirs))
      return [];

    const known = ours === this.number ? got : 0;
    if (link > this.#theirs) {
      this.#theirs = link;
      this.#got = 0;
      this.#pieces = [];

      // The peer has forgotten this link, and needs a greeting.
      if (known < this.#first - 1)
        this.#begin();
    }

    this.#settle(known);
    this.#lag = at - Date.now();
    this.owes ||= items.length > 0;
    if (ours)
      this.roundTrip = Math.max(0, Date.now() - time);
    if (again)
      this.repeat();
    if (first > this.#got + 1)
      return [];

    const fresh = items.slice(this.#got + 1 - first);
    this.#got += fresh.length;
    return fresh.flatMap(item => this.#join(item));
  }

  repeat(asksAgain = false) {
    this.#sent = this.#flying = 0;
    this.#asksAgain ||= asksAgain;
  }

  /** The time-out starts at the first call that finds items in flight, because a busy page sees acknowledgements late. */
  isStuck(now) {
    this.#silentSince = this.#sent === 0 ? 0 : this.#silentSince || now;
    if (this.#sent === 0 || Math.abs(now - this.#silentSince) < this.#patience)
      return false;

    this.#silentSince = 0;
    this.#patience = Math.min(this.#patience * 2, MAX_PATIENCE);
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

  #settle(got) {
    const taken = this.#items.splice(0, Math.max(0, got - this.#first + 1));
    if (taken.length === 0)
      return;

    taken.forEach(({ text, resolve }, i) => {
      this.#size -= text.length;
      this.#flying -= i < this.#sent ? text.length : 0;
      resolve?.();
    });
    this.#first += taken.length;
    this.#sent = Math.max(0, this.#sent - taken.length);
    this.#silentSince = 0;
    this.#patience = FIRST_PATIENCE;
    this.answeredAt = Date.now();
  }

  #join(item) {
    if (item.piece === undefined)
      return [item];

    if (this.#pieces.push(item.piece) > 2 * MAX_WAITING / MAX_PIECE)
      throw new RangeError("A message is too long.");

    return item.piece ? [] : [JSON.parse(this.#pieces.splice(0).join(""))];
  }
}
