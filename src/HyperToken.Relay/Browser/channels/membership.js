import { payloadOf, writeMessage } from "../client/payloads.js";
import { DEFAULT_TIMEOUT, errorWith, fromBase64, MAX_BACKLOG, rejected } from "../client/shared.js";
import { Duplicates } from "./duplicates.js";

/** In milliseconds. */
const REJOIN_DELAY = 5000;

/** A client in one channel, across its connections. */
export class Membership {
  mayPublish = false;
  hasEnded = false;

  #switchboard;
  #inbox;
  #duplicates = new Duplicates();
  #isJoined = false;
  #rejoinTimer;

  /** Settles the page's call to join. Null once that has succeeded. */
  #firstJoin = null;

  /** The error with which calls fail at once, because the client is not in the channel, and is not about to be. */
  #obstacle = null;

  /** The length of the calls that wait for the join. */
  #waitingSize = 0;

  constructor(switchboard, name, inbox) {
    // The relay would replace half of a surrogate pair, and so join another channel.
    if (typeof name !== "string" || /[\ud800-\udfff]/u.test(name))
      throw new TypeError("The name of a channel is a text.");

    this.#switchboard = switchboard;
    this.#inbox = inbox;
    this.name = name;
  }

  /** Resolves when the client is in the channel for the first time. */
  begin() {
    const { memberships, welcome } = this.#switchboard;
    this.#switchboard.throwIfClosed();
    if (memberships.has(this.name))
      throw new Error(`This client has already joined the channel '${this.name}'. Use that one, or leave it first.`);

    memberships.set(this.name, this);
    const joined = new Promise((resolve, reject) => this.#firstJoin = { resolve, reject });
    if (welcome)
      this.join();

    return joined;
  }

  /** Joins on the current connection. */
  async join() {
    const { welcome } = this.#switchboard;
    const isCurrent = () => welcome === this.#switchboard.welcome && !this.hasEnded;
    clearTimeout(this.#rejoinTimer);
    this.#isJoined = false;
    this.#obstacle = null;
    this.#duplicates.beginConnection();
    try {
      if (!welcome.hasChannels)
        throw errorWith("unsupported", "The relay runs a release without channels. Update it.");

      const call = this.#switchboard.createCall(this, "join");
      this.#switchboard.post(call);
      const response = await call.response;
      if (isCurrent())
        this.#joined(response);
    } catch (error) {
      if (isCurrent())
        this.#joinFailed(error);
    }
  }

  report(promise) { return this.#switchboard.report(promise); }

  async broadcast(type, payload = null) { await this.#call("broadcast", type, payload).response; }

  async request(type, payload, { timeout = DEFAULT_TIMEOUT, asBytes = false } = {}) {
    const call = this.#call("ask", type, payload, `,"timeout":${JSON.stringify(timeout)}`);
    call.limitTo(timeout, `No member of the channel '${this.name}' has answered in time.`);
    const bytes = fromBase64((await call.response).base64);
    return asBytes ? bytes : valueOf(bytes);
  }

  async leave() {
    const broadcasts = this.#switchboard.callsOf(this).filter(call => call.kind === "broadcast");
    this.end(new Error(`This client has left the channel '${this.name}'.`));
    await Promise.allSettled(broadcasts.map(call => call.response));
  }

  receive({ type, from = null, count = null, stream, number, message }) {
    if (type === "relay:channel-missed") {
      this.#inbox.add("missed", { from, count });
    } else if (type === "relay:channel-message" && !this.#switchboard.addresses.has(from) && this.#duplicates.isNew(stream, number)) {
      try {
        this.#inbox.add("message", { from, type: message.type, ...contentOf(message) }, message);
      } catch (error) {
        this.report(rejected(new Error(`${from} has sent nonsense.`, { cause: error })));
      }
    }
  }

  end(error) {
    if (this.hasEnded)
      return;

    // The relay handles the broadcasts that are queued for it before the request to leave.
    this.#switchboard.callsOf(this).filter(call => !this.#isJoined || call.kind !== "broadcast").forEach(call => call.fail(error));
    this.hasEnded = true;
    this.#obstacle = error;
    clearTimeout(this.#rejoinTimer);
    this.#firstJoin?.reject(error);
    this.#inbox.clear();
    this.#switchboard.remove(this);
  }

  #call(kind, type, payload, fields = "") {
    if (this.#obstacle)
      throw this.#obstacle;
    if (payload instanceof Blob)
      throw new TypeError("A channel carries no files. Send the Blob's arrayBuffer().");
    if (!this.#isJoined && this.#waitingSize > MAX_BACKLOG)
      throw new Error("Too much data is queued for the channel.");

    const call = this.#switchboard.createCall(this, kind, `${fields},"message":${writeMessage({ type, payload })}`);
    if (this.#isJoined)
      this.#switchboard.post(call);
    else
      this.#waitingSize += call.text.length;

    return call;
  }

  #joined({ mayPublish }) {
    const firstJoin = this.#firstJoin;
    this.mayPublish = mayPublish;
    this.#isJoined = true;
    this.#firstJoin = null;
    this.#waitingSize = 0;
    this.#switchboard.callsOf(this).forEach(call => this.#switchboard.post(call));

    // Only now, so that a state which the page fetches has all that its messages lack.
    if (firstJoin)
      firstJoin.resolve();
    else
      this.#inbox.add("missed", { from: null, count: null });
  }

  #joinFailed(error) {
    if (this.#firstJoin)
      return this.end(error);

    this.#obstacle = error;
    this.#waitingSize = 0;
    this.#switchboard.callsOf(this).forEach(call => call.fail(error));
    this.report(rejected(error));
    if (error.code === "forbidden") {
      this.end(error);
      this.#inbox.dispatch("closed", error);
    } else if (error.code !== "unsupported") {
      this.#rejoinTimer = setTimeout(() => this.join(), REJOIN_DELAY);
    }
  }
}

/** A page's message says what its payload is. That of a peer is only bytes. */
function contentOf(message) {
  if (!("base64" in message))
    return { payload: payloadOf(message), bytes: null };

  const bytes = fromBase64(message.base64);
  return { payload: valueOf(bytes), bytes };
}

/** Reads a peer's bytes as a JSON object or array, or else as text, if they are that. */
function valueOf(bytes) {
  let text;
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return /^[{[]/.test(text) ? JSON.parse(text) : text;
  } catch {
    return text ?? bytes;
  }
}
