import { RELAY_FRAME } from "./shared.js";

/** Enough bytes for the numbers and addresses around a message. */
const ENVELOPE = 2048;

/** A character of a string takes up to three bytes in UTF-8. */
const BYTES_PER_CHARACTER = 3;

/** The length of the messages that the relay passes on. A longer one would leave a gap, for which all later ones would wait. */
export class Limits {
  #maxBytes = Infinity;

  /** The number of characters up to which messages share a frame. */
  get frameLength() { return Math.min(RELAY_FRAME, this.#maxBytes / BYTES_PER_CHARACTER); }

  /** Takes the limit from a message of the relay. A relay that names none has no known limit. */
  learn({ maxBytes = Infinity }) { this.#maxBytes = maxBytes - Math.min(ENVELOPE, maxBytes / 4); }

  /** Returns the error for a text that is too long, or null. */
  errorFor(text) {
    return text.length * BYTES_PER_CHARACTER > this.#maxBytes && new Blob([text]).size > this.#maxBytes
      ? new RangeError(`The relay takes ${this.#maxBytes} bytes in a message. Make it a Blob.`)
      : null;
  }

  check(text) {
    const error = this.errorFor(text);
    if (error)
      throw error;
  }
}
