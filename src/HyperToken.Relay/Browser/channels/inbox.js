import { MAX_BACKLOG, MAX_PENDING } from "../client/shared.js";

/**
 * Raises a channel's events. It holds them back until the page listens for messages, so that a late joiner can first await the state.
 */
export class Inbox {
  /** The channel, once the page has it. */
  target = null;

  /** The events that wait for a listener. Null once there is one. */
  #held = [];
  #size = 0;
  #hasDropped = false;

  /** The source is the message as it has arrived, by which its size is measured. */
  add(type, detail, source = null) {
    if (!this.#held)
      return this.dispatch(type, detail);

    const size = JSON.stringify(source).length;
    this.#held.push({ type, detail, size });
    this.#size += size;
    while (this.#held.length > MAX_PENDING || this.#held.length > 1 && this.#size > MAX_BACKLOG) {
      this.#size -= this.#held.shift().size;
      this.#hasDropped = true;
    }
  }

  /** Waits for a microtask, so that all listeners which the page adds together get the events. */
  release() {
    queueMicrotask(() => {
      if (this.#hasDropped) {
        this.#hasDropped = false;
        this.dispatch("missed", { from: null, count: null });
      }

      // A listener may leave the channel, which clears the rest.
      while (this.#held?.length > 0) {
        const { type, detail } = this.#held.shift();
        this.dispatch(type, detail);
      }

      this.#held = null;
    });
  }

  clear() {
    this.#held = null;
    this.#hasDropped = false;
  }

  dispatch(type, detail) { this.target.dispatchEvent(new CustomEvent(type, { detail })); }
}
