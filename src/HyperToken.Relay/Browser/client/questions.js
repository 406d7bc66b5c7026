import { writeMessage } from "./payloads.js";

/** The items for one peer that it has to answer: the page's requests, and those of the client itself. */
export class Questions {
  #peer;
  #open = new Map();
  #last = 0;

  constructor(peer) { this.#peer = peer; }

  /** Returns the item that answers. Without a time limit, it fails only when the peer leaves. */
  ask(item, timeout) {
    const ask = ++this.#last;
    let timer;
    return new Promise((resolve, reject) => {
      this.#open.set(ask, { resolve, reject });
      this.#peer.push(writeMessage({ ask, ...item })).catch(reject);
      if (timeout < 2 ** 31)
        timer = setTimeout(() => reject(new Error(`${this.#peer.id} has not answered in time.`)), timeout);
    }).finally(() => {
      clearTimeout(timer);
      this.#open.delete(ask);
    });
  }

  /** Answers with a value, or with what a promise brings. If that fails, so does the question. */
  async answer(number, value) {
    let text;
    try {
      text = writeMessage({ answer: number, payload: await value ?? null });
    } catch (error) {
      text = JSON.stringify({ answer: number, error: String(error?.message ?? error) });
    }

    this.#peer.push(text);
  }

  answered(item) {
    const question = this.#open.get(item.answer);
    if ("error" in item)
      question?.reject(new Error(String(item.error)));
    else
      question?.resolve(item);
  }

  fail(error) { this.#open.forEach(({ reject }) => reject(error)); }
}
