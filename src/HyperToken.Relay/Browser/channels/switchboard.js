import { errorWith, ignore } from "../client/shared.js";
import { Call } from "./call.js";

/** Connects the channels of one client with its relay. */
export class Switchboard {
  memberships = new Map();

  /** The ids that relays have given the client. Its own broadcasts may come back to it at its next relay. */
  addresses = new Set();

  /** The welcome of the current or the last connection, which also stands for that connection. Null before the first. */
  welcome = null;

  #connection;
  #calls = new Map();
  #lastNumber = 0;

  constructor(client) {
    const extend = client?.[Symbol.for("hypertoken:extend")];
    if (!extend)
      throw new TypeError("Channels need a client of hypertoken.js, in a version that is as new as hypertoken-channels.js.");

    this.#connection = extend({ onWelcome: welcome => this.#welcomed(welcome), onNotice: notice => this.#received(notice) });
    const { signal, welcome } = this.#connection;

    // A client that closes first sends its queue, which has only calls that have not failed.
    signal.addEventListener("abort", () => queueMicrotask(() => this.#closed(signal.reason)));
    if (welcome)
      this.#welcomed(welcome);
  }

  throwIfClosed() { this.#connection.signal.throwIfAborted(); }

  /** Also reports a rejection as the client's event `error`, because callers may ignore the promise. */
  report(promise) { return this.#connection.raise(promise); }

  /** Creates a call, but does not send it. The further fields are JSON that begins with a comma. */
  createCall(membership, kind, fields = "") {
    this.throwIfClosed();
    const number = ++this.#lastNumber;
    const text = `{"type":"relay:channel-${kind}","call":${number},"channel":${JSON.stringify(membership.name)}${fields}}`;
    this.#connection.check(text);
    const call = new Call(membership, kind, text, () => this.#calls.delete(number));
    this.#calls.set(number, call);
    return call;
  }

  /** Returns a channel's pending calls, oldest first. */
  callsOf(membership) { return [...this.#calls.values()].filter(call => call.membership === membership); }

  post(call) { this.#postNow(call.text, () => call.takeText()).catch(error => call.fail(error)); }

  remove({ name }) {
    const text = JSON.stringify({ type: "relay:channel-leave", channel: name });
    this.memberships.delete(name);
    if (this.welcome?.hasChannels && !this.#connection.signal.aborted)
      this.#postNow(text, () => text).catch(ignore);
  }

  /** Queues a text for this connection only. On the next one, it would arrive before the channel is joined again. */
  #postNow(text, write) {
    const { welcome } = this;
    return this.#connection.post(text, () => welcome === this.welcome ? write() : "");
  }

  #welcomed(welcome) {
    this.welcome = welcome;
    this.addresses.add(welcome.peerId);
    for (const call of this.#calls.values()) {
      // A broadcast is never sent twice, because its receivers would take it for a new one.
      if (call.kind === "broadcast" && call.isSent)
        call.fail(errorWith("uncertain", "The connection was lost, so the broadcast may or may not arrive."));
      else if (call.kind === "join" || call.membership.hasEnded)
        call.fail(errorWith("failed", "The connection was lost."));

      call.isSent = false;
    }

    this.memberships.forEach(membership => membership.join());
  }

  #received(notice) {
    if (notice.type === "relay:channel-response")
      this.#calls.get(notice.call)?.respond(notice);
    else
      this.memberships.get(notice.channel)?.receive(notice);
  }

  #closed(error) {
    this.memberships.forEach(membership => membership.end(error));
    this.#calls.forEach(call => call.fail(error));
  }
}
