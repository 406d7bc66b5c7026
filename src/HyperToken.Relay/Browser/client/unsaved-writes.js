import { DEFAULT_TIMEOUT, MAX_PENDING } from "./shared.js";

/** More keys than a state can have. Deleted keys take none of its size, so only this bounds them. */
const MAX_UNSAVED = 100_000;

/** The writes that no relay has confirmed yet, and the calls that wait for them. An echo confirms all that were not refused before it. */
export class UnsavedWrites {
  #client;

  /** For each unconfirmed key, the number of the echo that confirms it. */
  #echoByKey = new Map();

  /** The errors of the refused keys that no call has reported, and that the page has not written again. */
  #refusals = new Map();
  #waiters = new Set();

  /** Why no write can be saved where the client is, or null. */
  #obstacle = null;

  /** Whether the relay has writes that it cannot save. A call then asks again, because a relay with a folder may have joined since. */
  #isAtRisk = false;
  #wasSaving = false;

  constructor(client) { this.#client = client; }

  get isSaving() { return this.#echoByKey.size > 0; }

  get awaitsEcho() { return this.isSaving || this.#waiters.size > 0; }

  get isFull() { return this.#echoByKey.size >= MAX_UNSAVED; }

  has(key) { return this.#echoByKey.has(key); }

  add(key) {
    if (this.#obstacle)
      return;

    this.#echoByKey.set(key, this.#client.echoes.nextNumber);
    this.#refusals.delete(key);
    this.#announceSoon();
  }

  async waitUntilSaved({ timeout = DEFAULT_TIMEOUT } = {}) {
    const { closer, echoes } = this.#client;
    closer.signal.throwIfAborted();
    const failure = this.#obstacle ?? this.#refusals.values().next().value;
    this.#refusals.clear();
    if (failure)
      throw failure;
    if (!this.isSaving && !this.#isAtRisk)
      return;

    const waiter = { keys: new Set(this.#echoByKey.keys()), echo: echoes.nextNumber };
    let timer;
    echoes.request("now");
    await new Promise((resolve, reject) => {
      this.#waiters.add(Object.assign(waiter, { resolve, reject }));

      // A longer time-out would overflow, and fire early.
      if (timeout < 2 ** 31)
        timer = setTimeout(() => reject(new Error("No relay has confirmed the writes in time. The client keeps trying.")), timeout);
    }).finally(() => {
      clearTimeout(timer);
      this.#waiters.delete(waiter);
    });
  }

  /** `error` says why the relay cannot save the writes that it has. */
  echoed(number, error) {
    this.#isAtRisk = Boolean(error);
    this.#echoByKey.forEach((echo, key) => echo <= number && this.#echoByKey.delete(key));
    this.#waiters.forEach(({ echo, resolve, reject }) => echo <= number && (error ? reject(error) : resolve()));
    this.#announceSoon();
  }

  refuse(key, error) {
    const waiters = [...this.#waiters].filter(({ keys }) => keys.has(key));
    waiters.forEach(({ reject }) => reject(error));
    if (waiters.length === 0 && this.#echoByKey.has(key) && this.#refusals.size < MAX_PENDING)
      this.#refusals.set(key, error);
  }

  /** Sets why no write can be saved from now on, or null if writes can. */
  setObstacle(reason) {
    this.#obstacle = reason && new Error(reason);
    if (reason)
      this.abandon(this.#obstacle);
  }

  abandon(error) {
    this.#waiters.forEach(({ reject }) => reject(error));
    this.#isAtRisk = false;
    this.#echoByKey.clear();
    this.#refusals.clear();
    this.#announceSoon();
  }

  /** A listener must find the state as it is after the write. */
  #announceSoon() {
    if (this.isSaving === this.#wasSaving)
      return;

    queueMicrotask(() => {
      if (this.isSaving !== this.#wasSaving && !this.#client.closer.signal.aborted)
        this.#client.emit("saving", { isSaving: this.#wasSaving = this.isSaving });
    });
  }
}
