import { writeMessage } from "./payloads.js";
import { errorWith } from "./shared.js";

/** One counter for all, so that a late response cannot be taken for that of a new request to a member that has returned. */
let lastId = 0;

/** The pending requests to one peer or to server code, from the page or from the client itself. */
export class PendingRequests {
  #peer;
  #pending = new Map();

  constructor(peer) { this.#peer = peer; }

  /** Resolves with the response. Without a time-out, it waits until the peer leaves. */
  ask(item, timeout) {
    const ask = ++lastId;
    let timer;
    return new Promise((resolve, reject) => {
      this.#pending.set(ask, { resolve, reject });
      this.#peer.push(writeMessage({ ask, ...item })).catch(reject);

      // Set no timer if the time-out is undefined, or so long that setTimeout would overflow and fire early.
      if (timeout < 2 ** 31)
        timer = setTimeout(() => reject(errorWith("timeout", `${this.#peer.id} has not answered in time.`)), timeout);
    }).finally(() => {
      clearTimeout(timer);
      this.#pending.delete(ask);
    });
  }

  /** Responds with a value or the result of a promise. If the promise rejects, the request fails. */
  async answer(number, value) {
    let text;
    try {
      text = writeMessage({ answer: number, payload: await value ?? null });
    } catch (error) {
      text = JSON.stringify({ answer: number, error: String(error?.message ?? error) });
    }

    this.#peer.push(text);
  }

  handleResponse(item) {
    const request = this.#pending.get(item.answer);
    if ("error" in item)
      request?.reject(errorWith(item.code ?? "failed", item.error));
    else
      request?.resolve(item);
  }

  fail(error) { this.#pending.forEach(({ reject }) => reject(error)); }
}
