import { MAX_PENDING, REUNION } from "./shared.js";

/**
 * Makes `left` and `joined` mutual. Pages drop a member's data on `left`, and send their own on `joined`. But a member may not notice that
 * another has seen it leave, as when their relay has restarted. So a client counts its reunions with each member, and tells that member
 * before it raises `joined` again. The member then raises both events too, unless it has counted the same reunion itself.
 */
export class Reunions {
  #client;
  #counts = new Map();

  constructor(client) { this.#client = client; }

  /** Call this before `joined` is raised. In a large room, only members that have a Peer are told, because there may be thousands. */
  meet(id, isServer) {
    if (!this.#counts.has(id))
      this.#store(id, 0);
    else if (isServer || this.#client.peers.lookUp(id))
      this.#tell(id, this.#counts.get(id) + 1, isServer);
  }

  /** Handles a member's count, and confirms one that is new. */
  receive(id, count, isServer) {
    if (!(count > (this.#counts.get(id) ?? 0)))
      return;

    this.#tell(id, count, isServer);
    this.#client.kept.list.announceAgain(id);
  }

  /** The count takes the way of `send`, so that the page's data follows it. Server code has no links. */
  #tell(id, count, isServer) {
    this.#store(id, count);
    if (isServer)
      this.#client.unicasts.send(id, JSON.stringify({ type: REUNION, payload: count }));
    else
      this.#client.peers.lookUp(id)?.push(JSON.stringify({ reunion: count }));
  }

  #store(id, count) {
    if (this.#counts.set(id, count).size > MAX_PENDING)
      this.#counts.delete(this.#counts.keys().next().value);
  }
}
