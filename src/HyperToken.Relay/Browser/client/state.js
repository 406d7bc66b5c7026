import { readFrozen, withUser, writeJson } from "./payloads.js";
import { DEFAULT_TIMEOUT, stampAfter } from "./shared.js";

const MAX_STATE = 256 << 10;
const MAX_VALUE_DEPTH = 512;
const MAX_DELETED = 1000;

/**
 * A room's shared state, a last-writer-wins map of which every member has a replica. A writer sends each change to its relay, and directly
 * to two kinds of peer: those with an open data channel, and those whose relay does not keep the room. The latter put a digest (a checksum
 * of the state) in their profiles. If a peer's digest differs from the local one, the client fetches that peer's replica.
 */
export class SharedState {
  #client;
  #values = Object.create(null);

  /** For each key a timestamp, and its value as JSON. A deleted key has null, so that an older write cannot bring it back. */
  #entries = new Map();
  #size = 0;
  #lastStamp = 0;
  #isPruningDue = false;

  /** A relay with too many deleted keys forgets the oldest. With a lower stamp, a deletion would be forgotten before it has spread. */
  #lowestDeletionStamp = 0;
  #fetching = null;
  #hasFetched = false;

  values = new Proxy(this.#values, {
    set: (_, key, value) => this.#write(key, writeJson(value, MAX_VALUE_DEPTH) ?? null),
    deleteProperty: (_, key) => !(key in this.#values) || this.#write(key, null),
    defineProperty: () => false,
  });

  constructor(client) { this.#client = client; }

  get isEmpty() { return this.#entries.size === 0; }

  /** Sums the timestamps' low bits, including 12 bits of their random fraction. Only an empty state has the digest 0. */
  get digest() { return [...this.#entries.values()].reduce((sum, [stamp]) => sum + Math.round(stamp % 2 ** 20 * 4096) + 1, 0); }

  /** Whether the first snapshot of this room is being fetched. */
  get isLoading() { return this.#fetching !== null && !this.#hasFetched; }

  get all() { return [...this.#entries].map(([key, entry]) => [key, ...entry]); }

  entriesOf(keys) { return keys.filter(key => this.#entries.has(key)).map(key => [key, ...this.#entries.get(key)]); }

  clear() {
    const keys = Object.keys(this.#values);
    keys.forEach(key => delete this.#values[key]);
    this.#entries.clear();
    this.#size = 0;
    this.#lowestDeletionStamp = 0;
    this.#fetching = null;
    this.#hasFetched = false;
    this.#client.unsaved.abandon(new Error("This client has left the room before a relay confirmed its writes."));

    // A listener may write, which must wait until the client is in its new room.
    queueMicrotask(() => keys.forEach(key => this.#client.emit("state", { key, value: this.#values[key], from: null })));
  }

  /**
   * Merges a peer's writes. If they arrive before this client sees the peer in its room, the peer's state is fetched later. They are
   * ignored if the relay authorizes clients or validates writes, because they bypass it.
   */
  merge(peer, writes, room) {
    if (room !== this.#client.room || !peer.isPresent) {
      peer.member.digest = -1;
      return;
    }

    for (const [key, stamp, text] of this.#client.requiresAuth ? [] : writes) {
      // Allow twice the limit, because members that write at the same time can exceed it together.
      const isValid = typeof key === "string" && Number.isFinite(stamp) && this.#sizeWith(key, text) <= 2 * MAX_STATE;
      if (!isValid || !isNewer(stamp, text, this.#entries.get(key)))
        continue;

      this.#set(key, stamp, text, peer.id);
      if (!peer.isMember)
        this.#client.kept.write(key);
    }
  }

  /** Merges writes from the relay. Server code has no links, so pages forward its writes to the peers that get no writes from a relay. */
  mergeFromRelay(entries, from = null, user, isServer = false) {
    for (const [key, stamp, text] of entries) {
      if (isNewer(stamp, text, this.#entries.get(key)))
        this.#set(key, stamp, text, from, user);
    }

    if (isServer)
      this.#sendToPeers(entries, peer => !peer.isMember);
  }

  /**
   * Merges the relay's snapshot, and sends the entries that it lacks. A read-only client rolls those entries back instead. If the relay has
   * forgotten deletions, `forgotten` has the range of their values' stamps: a key from that time is missing there because it was deleted.
   */
  compare({ entries = [], forgotten = [0, 0] }) {
    const [first, last] = forgotten;
    const { kept, unsaved } = this.#client;
    const remote = new Map(entries.map(([key, ...entry]) => [key, entry]));
    const own = this.all.filter(([key, stamp, text]) => isNewer(stamp, text, remote.get(key)));
    const isObsolete = (key, stamp) => !kept.access.mayWrite || stamp >= first && stamp <= last && !remote.has(key) && !unsaved.has(key);
    const obsolete = own.filter(([key, stamp]) => isObsolete(key, stamp));
    own.filter(([key, stamp]) => !isObsolete(key, stamp)).forEach(([key]) => kept.write(key));
    this.rollBack(obsolete, entries);
    this.mergeFromRelay(entries);
    this.pruneDeletions();
  }

  /** Forgets all but the latest deletions. The client's own stay until they are saved, because it may have to send them again. */
  pruneDeletions() {
    if (!this.#isPruningDue)
      return;

    const deletions = this.all.filter(([, , text]) => text === null);
    const surplus = deletions.splice(0, deletions.length - MAX_DELETED);
    const saved = surplus.filter(([key]) => !this.#client.unsaved.has(key));
    saved.forEach(([key]) => this.#entries.delete(key));
    this.#isPruningDue = saved.length < surplus.length;

    const stamps = deletions.map(([, stamp]) => stamp).sort((one, other) => one - other);
    this.#lowestDeletionStamp = stamps.length < MAX_DELETED ? 0 : stamps[MAX_DELETED / 2];
  }

  /** Undoes writes that the relay has refused, unless they are overwritten already. */
  rollBack(refused, valid) {
    const entries = new Map(valid.map(([key, ...entry]) => [key, entry]));
    for (const [key, stamp] of refused) {
      if (this.#entries.get(key)?.[0] !== stamp)
        continue;

      const [validStamp, text] = entries.get(key) ?? [0, null];
      this.#set(key, validStamp, text, null);
      if (this.#entries.get(key)?.[0] === 0)
        this.#entries.delete(key);
    }
  }

  /**
   * Fetches the state of members whose digest differs. It asks one at a time, because the other digests usually match after the first
   * response.
   */
  fetch() {
    const { peers, presence, room } = this.#client;

    // A member's digest is set to 0 once there is nothing to fetch from it, and to -1 to force a fetch.
    const members = this.#fetching || this.#client.requiresAuth ? [] : peers.recipients.filter(({ member }) => member.digest);
    const digest = members.length > 0 && this.digest;
    members.filter(({ member }) => member.digest === digest).forEach(({ member }) => member.digest = 0);
    const peer = members.find(({ member }) => member.digest);
    if (!peer)
      return;

    peer.member.digest = 0;
    const fetching = this.#fetching = peer.pendingRequests.ask({ wantsState: room }, DEFAULT_TIMEOUT).then(({ payload }) => {
      this.merge(peer, payload, room);
      this.#hasFetched ||= room === this.#client.room;
      return true;
    }).catch(() => false).then(hasSucceeded => {
      this.#fetching = this.#fetching === fetching ? null : this.#fetching;
      presence.updateSoon();

      // After a failure, the next tick asks again.
      if (hasSucceeded)
        this.fetch();
      else if (peer.isPresent)
        peer.member.digest ||= -1;
    });
  }

  #write(key, text) {
    const { closer, id, kept, limits, peers, unsaved } = this.#client;
    closer.signal.throwIfAborted();
    if (!kept.access.mayWrite)
      throw new Error("This client may not write here.");
    if (typeof key !== "string")
      throw new TypeError("The keys of the state are texts.");
    if (this.#sizeWith(key, text) > Math.max(MAX_STATE, this.#size))
      throw new RangeError(`The state of a room can have ${MAX_STATE} characters of JSON.`);
    if (unsaved.isFull)
      throw new RangeError("Too many writes are queued for the relay.");

    limits.check(JSON.stringify([key, text]));
    const stamp = this.#stampFor(key, text);
    this.#sendToPeers([[key, stamp, text]], peer => !peer.isMember || peer.dataChannel?.isOpen);
    peers.recipients.forEach(peer => peer.noteWrite(key));
    kept.write(key);
    this.#set(key, stamp, text, id, kept.access.user);
    return true;
  }

  /**
   * While the client may lack the real state, a write comes just after the entry that it replaces. So it loses against any that a
   * provisional room has missed, or that only a silent member has.
   */
  #stampFor(key, text) {
    const { kept, presence } = this.#client;
    const newKeyStamp = kept.newKeyStamp || presence.newKeyStamp;
    if (!newKeyStamp)
      return stampAfter(this.#lastStamp);

    const known = this.#entries.get(key);
    if (!known)
      return newKeyStamp;

    return Math.max(known[0], text === null ? this.#lowestDeletionStamp : 0) * (1 + Number.EPSILON);
  }

  #sendToPeers(state, isRecipient) {
    const { peers, room } = this.#client;
    const receivers = peers.recipients.filter(peer => peer.isUpToDate && !peer.held && (room || peer.link) && isRecipient(peer));
    const item = receivers.length > 0 && JSON.stringify({ state, room });
    receivers.forEach(peer => peer.push(item));
  }

  #sizeWith(key, text) {
    const sizeOf = value => value ? key.length + value.length : 0;
    return this.#size + sizeOf(text) - sizeOf(this.#entries.get(key)?.[1]);
  }

  #set(key, stamp, text, from, user) {
    const value = text === null ? undefined : readFrozen(text);
    const hasChanged = text !== (this.#entries.get(key)?.[1] ?? null);
    this.#size = this.#sizeWith(key, text);
    this.#lastStamp = Math.max(this.#lastStamp, stamp);
    this.#entries.delete(key);
    this.#entries.set(key, [stamp, text]);
    if (text === null) {
      delete this.#values[key];
      this.#isPruningDue = true;
    } else {
      this.#values[key] = value;
    }

    if (hasChanged)
      this.#client.emit("state", withUser({ key, value, from }, user));
  }
}

const isNewer = (stamp, text, [known, knownText] = [0, null]) => stamp > known || stamp === known && (text ?? "") > (knownText ?? "");
