import { MAX_BUFFERED, PageLink } from "./page-link.js";

const MAX_CHUNKS = 4096;

/**
 * The child's end of a link in the tree of pages that forward large broadcasts. The parent is untrusted, so the relay supplies the length
 * and hash of each payload.
 */
export class Uplink extends PageLink {
  #reporter;
  #inbox;
  #expected = [];
  #chunks = [];
  #buffered = 0;
  #isVerifying = false;

  constructor(id, reporter, inbox) {
    super(id, reporter);
    this.#reporter = reporter;
    this.#inbox = inbox;
  }

  expect(number, length, hash) {
    this.#expected.push({ number, length, hash });
    this.attempt(() => this.#verify());
  }

  /** Buffers a chunk from the parent. It may arrive before the relay has sent the payload's hash. */
  receive(data) {
    if (!(data instanceof ArrayBuffer) || this.#buffered + data.byteLength > MAX_BUFFERED || this.#chunks.length === MAX_CHUNKS)
      return this.fail("corrupt", "The parent sends what the relay has not announced.");

    this.#chunks.push(new Uint8Array(data));
    this.#buffered += data.byteLength;
    return this.#verify();
  }

  close() {
    super.close();
    this.#chunks = [];
    this.#buffered = 0;
  }

  /** Verifies one payload at a time, because confirmations are cumulative. */
  async #verify() {
    while (!this.#isVerifying && this.#buffered >= this.#expected[0]?.length) {
      const { number, length, hash } = this.#expected.shift();
      const bytes = this.#take(length);

      // This receipt only lets the parent measure the link. The confirmation goes to the relay, after the hash check.
      this.channel.send("ok");
      this.#isVerifying = true;
      const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
      this.#isVerifying = false;
      if (this.isClosed)
        return;
      if (btoa(String.fromCharCode(...digest)) !== hash)
        return this.fail("corrupt", "A payload has the wrong hash.");

      this.#reporter.confirm(number);
      this.#inbox.fill(number, new TextDecoder().decode(bytes));
      this.measure();
    }
  }

  #take(length) {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const chunk = this.#chunks.shift();
      const part = chunk.subarray(0, length - at);
      if (part.length < chunk.length)
        this.#chunks.unshift(chunk.subarray(part.length));

      bytes.set(part, at);
      at += part.length;
    }

    this.#buffered -= length;
    return bytes;
  }
}
