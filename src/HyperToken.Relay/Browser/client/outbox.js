import { rejected, MAX_BACKLOG, markHandled } from "./shared.js";

/** The queue of messages for the relay. */
export class Outbox {
  #entries = [];
  #size = 0;

  /**
   * Queues an entry. For a broadcast, `direct` lists the clients that do not need it. An entry replaces a queued entry with the same
   * `replaces`. An entry with `write` produces its text when it is sent.
   */
  add(entry) {
    const older = entry.replaces && this.#entries.find(({ replaces }) => replaces === entry.replaces);
    if (older) {
      this.#size += entry.text.length - older.text.length;
      return Object.assign(older, entry).sent;
    }

    if (entry.text && !this.hasRoomFor(entry.text.length))
      return rejected(new Error("Too much data is queued for the relay."));

    this.#size += entry.text.length;
    this.#entries.push(entry);
    return entry.sent = markHandled(new Promise((resolve, reject) => Object.assign(entry, { resolve, reject })));
  }

  hasRoomFor(length) { return this.#size + length <= MAX_BACKLOG; }

  addFirst(request) { this.#entries.unshift({ text: "", request }); }

  /** Puts the broadcasts that a new relay lacks at the front of the queue. */
  requeue(sendLog, lastReceived, lostAt) {
    const entries = sendLog.takeUndelivered(lastReceived, lostAt).map(({ text, number }) => ({ text, number, sendLog, direct: "[]" }));
    entries.forEach(({ text }) => this.#size += text.length);
    this.#entries = [...entries, ...this.#entries];
  }

  /** Dequeues the next message, or a batch of broadcasts up to a length. If the relay keeps the room, it adds their numbers. */
  next(batchLength, isKept) {
    const direct = this.#entries[0]?.direct;
    const fits = entry => entry?.sendLog && entry.direct === direct;
    let count = 0;
    for (let size = 0; fits(this.#entries[count]) && (size += this.#entries[count].text.length) <= batchLength;)
      count++;

    const entries = this.#entries.splice(0, count || 1);
    const texts = entries.map(({ text, resolve }) => {
      this.#size -= text.length;
      resolve?.();
      return text;
    });
    if (!direct)
      return entries[0];

    const message = count > 1 ? `{"type":"hypertoken:broadcasts","payload":[${texts}]` : texts[0].slice(0, -1);
    const post = isKept && entries[0].sendLog ? `,"room:post":[${entries[0].sendLog.post(entries)}]` : "";
    return { text: `${message},"directPeerIds":${direct}${post}}` };
  }

  clear(error) {
    this.#size = 0;
    this.#entries.splice(0).forEach(entry => (entry.request ?? entry).reject?.(error));
  }
}
