import { errorWith, markHandled } from "../client/shared.js";

/** In milliseconds. A relay responds to every request, unless its rate limit drops it. */
const RESPONSE_TIMEOUT = 60_000;

/** A request to the relay, until its response has come. */
export class Call {
  /** Whether it has gone out on the current connection. */
  isSent = false;

  #resolve;
  #reject;
  #onEnded;
  #hasEnded = false;
  #timer = null;

  /** The kind is "join", "broadcast" or "ask". */
  constructor(membership, kind, text, onEnded) {
    this.membership = membership;
    this.kind = kind;
    this.text = text;
    this.#onEnded = onEnded;
    this.response = markHandled(new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    }));
  }

  /** Only the first limit counts. None is set if it is so long that setTimeout would overflow and fire early. */
  limitTo(timeout, reason) {
    if (this.#timer === null && timeout < 2 ** 31)
      this.#timer = setTimeout(() => this.fail(errorWith("timeout", reason)), timeout);
  }

  /** Returns the text at the moment when it is sent; nothing if the call has failed in the queue. */
  takeText() {
    if (this.#hasEnded)
      return "";

    this.isSent = true;
    this.limitTo(RESPONSE_TIMEOUT, "The relay has not responded in time. It may or may not have handled the call.");
    return this.text;
  }

  respond(response) {
    if (response.code)
      return this.fail(errorWith(response.code, response.error));

    this.#end();
    this.#resolve(response);
  }

  fail(error) {
    this.#end();
    this.#reject(error);
  }

  #end() {
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    this.#onEnded();
  }
}
