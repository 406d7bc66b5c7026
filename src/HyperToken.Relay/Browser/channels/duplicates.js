const MAX_STREAMS = 10_000;

/**
 * Recognizes the broadcasts that a page has got over an earlier connection. A relay passes each on once, but the page's next relay may get
 * it later than the previous one did. A broadcast that was overtaken counts as a duplicate too: the page is told that it may have missed
 * some.
 */
export class Duplicates {
  /** The highest number of each stream, in the order of their last use. */
  #highest = new Map();

  /** The same, when the current connection began. */
  #before = new Map();

  beginConnection() { this.#before = new Map(this.#highest); }

  isNew(stream, number) {
    // An operator's line from the relay's own peer has no number.
    if (number > 0 && number <= this.#before.get(stream))
      return false;

    const highest = Math.max(number, this.#highest.get(stream) ?? 0);
    this.#highest.delete(stream);
    this.#highest.set(stream, highest);
    if (this.#highest.size > MAX_STREAMS)
      this.#highest.delete(this.#highest.keys().next().value);

    return true;
  }
}
