import { PendingRequests } from "./pending-requests.js";
import { MAX_BACKLOG, MAX_PENDING, rejected, toPeer } from "./shared.js";

const QUERY = "hypertoken:delivery";
const REQUEST = "hypertoken:request";
const RESPONSE = "hypertoken:response";

/** A member that leaves this many queries unanswered does not know them. */
const MAX_UNANSWERED = 60;

/** Enough characters for the fields around a message. */
const WRAPPING = 128;

/**
 * Delivers the messages to and from members without a Link, such as server code, once and in order. They can be lost with the connection
 * of either side, so the sender numbers and keeps them, and asks once a second which have arrived.
 */
export class Unicasts {
  #client;
  #receivers = new Map();
  #lastBySender = new Map();
  #requestsByMember = new Map();

  /** Messages and queries to all members share one counter, so a receiver's entry can go when nothing is kept for it. */
  #number = 0;

  constructor(client) { this.#client = client; }

  send(id, text) {
    // A message that the caller takes for refused must not be sent again.
    if (!this.#client.outbox.hasRoomFor(text.length + id.length + WRAPPING))
      return rejected(new Error("Too much data is queued for the relay."));

    const receiver = this.#receivers.get(id) ?? { kept: [], size: 0, asked: 0, resentAt: 0 };
    const item = { number: ++this.#number, text };
    const sent = this.#transmit(id, item, receiver.kept.at(-1));
    this.#receivers.set(id, receiver);
    receiver.kept.push(item);
    for (receiver.size += text.length; receiver.size > MAX_BACKLOG;)
      receiver.size -= receiver.kept.shift().text.length;

    return sent;
  }

  /** Sends a request, and resolves with the response. */
  askServer(id, item, timeout) {
    const push = text => this.#client.send(id, REQUEST, JSON.parse(text));
    const requests = this.#requestsByMember.get(id) ?? new PendingRequests({ id, push });
    this.#requestsByMember.set(id, requests);
    return requests.ask(item, timeout);
  }

  /** Fails the requests to a member that has left. */
  memberLeft(id) {
    this.#requestsByMember.get(id)?.fail(new Error(`${id} has left.`));
    this.#requestsByMember.delete(id);
  }

  /** A member that has left is not asked, but gets its messages if it returns in time. */
  tick() {
    const { kept: { list }, isOnline } = this.#client;
    for (const [id, receiver] of isOnline ? this.#receivers : []) {
      if (++receiver.asked > MAX_UNANSWERED)
        this.#receivers.delete(id);
      else if (!list.isWanted || list.find(id))
        this.#query(id, ++this.#number);
    }
  }

  /** Returns whether to deliver a message: not if it is a duplicate, or has overtaken one that was lost. */
  receive(id, { type, payload, unicast }) {
    const last = this.#lastBySender.get(id) ?? 0;
    if (type === QUERY && Array.isArray(payload))
      this.#handleAnswer(id, payload[0], payload[1]);
    else if (type === QUERY)
      this.#query(id, [Number(payload), last]);
    if (!unicast)
      return true;

    const [previous, number] = unicast;
    if (!(number > last && previous <= last))
      return false;
    if (this.#lastBySender.set(id, number).size > MAX_PENDING)
      this.#lastBySender.delete(this.#lastBySender.keys().next().value);
    if (type === RESPONSE)
      this.#requestsByMember.get(id)?.handleResponse(payload);

    // A page without the member list takes a page that it has not heard from for server code.
    if (type === REQUEST)
      this.send(id, JSON.stringify({ type: RESPONSE, payload: { answer: payload?.ask, code: "no-handler", error: "It is a page." } }));

    return true;
  }

  clear() {
    this.#receivers.clear();
    this.#requestsByMember.forEach((_, id) => this.memberLeft(id));
  }

  #handleAnswer(id, query, arrived) {
    const receiver = this.#receivers.get(id);
    if (!receiver)
      return;

    const kept = receiver.kept = receiver.kept.filter(({ number }) => number > arrived);
    receiver.size = kept.reduce((sum, { text }) => sum + text.length, 0);
    receiver.asked = 0;
    if (kept.length === 0) {
      this.#receivers.delete(id);
    } else if (query > receiver.resentAt && query > kept[0].number) {
      // A query follows the messages before it, so those that are still missing were lost.
      receiver.resentAt = this.#number;
      kept.forEach((item, index) => this.#transmit(id, item, kept[index - 1]));
    }
  }

  #transmit(id, { number, text }, previous) {
    return this.#client.post(toPeer(id, `${text.slice(0, -1)},"unicast":[${previous?.number ?? 0},${number}]}`));
  }

  #query(id, payload) { this.#client.post(toPeer(id, JSON.stringify({ type: QUERY, payload }))); }
}
