import { readFrozen, withUser } from "./payloads.js";
import { DEFAULT_TIMEOUT, SMALL_GROUP } from "./shared.js";

/**
 * The members that the relay has listed. There may be thousands, so they are plain records. A member has a Peer only in a small room, or
 * after a direct message. The page sees a client while it is on this list, or while its Peer is in the room.
 */
export class MemberList {
  /** The id and rank (seniority) of the room's oldest page, as the relay has them. */
  host;

  #client;
  #members = new Map();

  /** Members that a new relay does not know yet, and since when. They may be reconnecting. */
  #missing = new Map();

  constructor(client, isWanted) {
    this.#client = client;
    this.isWanted = isWanted;
  }

  get all() { return [...this.#members.values()]; }

  get count() { return this.#members.size; }

  /** The id and rank of the oldest page, counting members that may be reconnecting. */
  get oldest() {
    return [...this.#missing.keys()].reduce((one, other) => other.rank && !(one?.rank < other.rank) ? other : one, this.host);
  }

  find(id) { return this.#members.get(id); }

  /** Replaces the list with the relay's snapshot. `hasLeft` means that the members have seen this client leave. */
  replace(members, hasLeft, isRelayNew) {
    const listed = new Set(members.map(({ id }) => id));
    for (const member of this.all) {
      if (listed.has(member.id))
        hasLeft && this.#meetAgain(member);
      else if (!isRelayNew)
        this.remove(member.id, true);
      else if (!this.#missing.has(member))
        this.#missing.set(member, Date.now());
    }

    members.forEach(member => this.put(member));
  }

  put({ id, address = id, client: version, rank, user, isMute = false, me: profile = null }) {
    const client = this.#client;
    const known = this.#members.get(id);
    const peer = client.peers.lookUp(id, address);
    const announced = known ?? (peer?.id === id && peer.member.isAnnounced && peer.member);
    const text = JSON.stringify(profile);
    const hasChanged = announced && text !== JSON.stringify(announced.me);
    const me = announced && !hasChanged ? announced.me : readFrozen(text);
    this.#missing.delete(known);
    this.#members.set(id, { id, address, client: version, rank, user, isMute, me, since: known?.since ?? client.sendLog.last + 1 });
    if (peer || client.kept.size <= SMALL_GROUP + 1)
      client.kept.peerOf(id);
    if (!announced)
      client.reunions.meet(id, version === 0);
    if (!announced || hasChanged)
      client.emit(hasChanged ? "changed" : "joined", withUser({ id, me }, user));
  }

  remove(id, isLost) {
    const client = this.#client;
    const member = this.#members.get(id);
    if (!member)
      return;

    const peer = client.peers.lookUp(id);
    this.#members.delete(id);
    this.#missing.delete(member);
    client.unicasts.memberLeft(id);
    client.presence.updateSoon();

    // A peer that is present but not a member stays: it has moved to a relay that keeps no rooms.
    if (!peer?.isPresent)
      client.emit("left", { id });
    else if (peer.isMember)
      client.peers.memberLeft(peer, isLost);
  }

  clear() {
    const { closer, peers } = this.#client;
    const members = this.all;
    this.#members.clear();
    this.#missing.clear();
    peers.all.forEach(peer => peer.isMember = false);
    if (!closer.signal.aborted)
      members.forEach(({ id }) => peers.lookUp(id)?.isPresent || this.#client.emit("left", { id }));
  }

  tick(now) { this.#missing.forEach((since, { id }) => Math.abs(now - since) > DEFAULT_TIMEOUT && this.remove(id, true)); }

  /** Raises `left` and `joined` for a member that has seen this client rejoin, because pages introduce themselves on `joined`. */
  announceAgain(id) {
    const client = this.#client;
    const member = this.#members.get(id);
    if (!member)
      return client.peers.lookUp(id)?.member.rejoin();

    client.emit("left", { id });
    client.emit("joined", withUser({ id, me: member.me }, member.user));
  }

  #meetAgain({ id, client: version }) {
    this.#client.reunions.meet(id, version === 0);
    this.announceAgain(id);
  }
}
