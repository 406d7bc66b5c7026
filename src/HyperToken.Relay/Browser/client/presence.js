import { readFrozen, withUser, writeJson } from "./payloads.js";
import { DEFAULT_TIMEOUT, SMALL_GROUP, stampAfter, VERSION } from "./shared.js";

const MAX_ME = 16 << 10;

// A new client's time-outs in milliseconds: for the responses of all members, and for the first response.
const ALL_RESPONSES_TIMEOUT = 2000;
const FIRST_RESPONSE_TIMEOUT = 5000;

/**
 * Publishes this client's profile to the room, and determines whether it is the oldest member, the host. A greeting, the first message to a
 * peer in a room, carries the profile.
 */
export class Presence {
  /** Whether this client is the room's oldest page, as far as it knows. */
  isSenior = false;

  /** Whether the browser has frozen the page. Relays then prefer any other page as the host, even a newcomer. */
  isFrozen = false;

  /** Resolves when the members have responded, and the client has the room's state. */
  synced = Promise.resolve();

  #client;
  #me = null;

  /** The client's seniority; the lowest rank is the host's. A newcomer has none until it knows those of the others. */
  #rank = null;
  #sync = null;

  /** A sync that has timed out before any member had shared its state. */
  #unansweredSync = null;
  #isUpdateScheduled = false;
  #wasHost = false;
  #count = 1;
  #hosts = "";

  constructor(client) { this.#client = client; }

  get me() { return this.#me; }

  set me(me) {
    const text = writeJson(me ?? null);
    if (text.length > MAX_ME)
      throw new RangeError(`'me' can have ${MAX_ME} characters of JSON.`);

    this.#me = readFrozen(text);
    this.#publish();
  }

  get isHost() { return this.isSenior && !this.#client.sleep.isViewStale; }

  get rank() { return this.#rank; }

  /** The host's id, if the host is on the relay's member list. Pages that are not on it announce their ranks themselves. */
  get hostAmongMembers() {
    const { id, rank } = this.#client.kept.list.oldest ?? {};
    return this.#isOldest(rank, id) ? id : null;
  }

  get profile() { return { me: this.#me, rank: this.#rank, isHost: this.isHost, digest: this.#client.state.digest }; }

  /** Whether this client has a profile or state to share. It then greets every member, even in a large room. */
  get hasDataToShare() { return this.#client.room && (this.#me !== null || !this.#client.state.isEmpty); }

  /** The stamp for new keys while only silent members have the room's state, otherwise 0. Earlier newcomers get higher ones. */
  get newKeyStamp() { return this.#unansweredSync ? 1 / this.#unansweredSync.since : 0; }

  /** Makes the client the youngest when it next enters a room. The others have seen it leave, and may have a new host. */
  resetRank() {
    this.#rank = null;
    this.end();
    this.updateSoon();
  }

  /** Takes the youngest rank, because a member has seen this client leave. A rank is a timestamp, so a recent one is kept. */
  becomeYoungest() {
    if (this.#rank === null || this.#rank > Date.now() - DEFAULT_TIMEOUT)
      return;

    this.#rank = stampAfter(this.#rank);
    this.#publish();
    this.updateSoon();
  }

  /** Marks the page as frozen. It also takes the youngest rank, for the peers that are no members and so compare only ranks. */
  giveWay() {
    const others = [...this.#client.kept.list.all, ...this.#members.map(({ member }) => member)];
    this.isFrozen = true;
    this.#rank &&= stampAfter(others.reduce((highest, { rank }) => Math.max(highest, rank), this.#rank));
    this.#publish();
  }

  thaw() {
    this.isFrozen = false;
    this.#client.kept.publish();
    this.updateSoon();
  }

  /**
   * Requests profiles from all members of a small room, or from two members of a large room. In a small room it also waits for the members
   * on the relay's list, so that all of them know this client when it is ready.
   */
  beginSync() {
    if (this.#rank !== null)
      return;

    const members = this.#members;
    const asked = members.length > SMALL_GROUP ? members.sort(() => Math.random() - 0.5).slice(0, this.#client.room ? 2 : 0) : members;
    members.forEach(({ member }) => member.joinedEarlier = true);
    if (this.#client.kept.size <= SMALL_GROUP + 1)
      asked.push(...this.#client.peers.recipients.filter(peer => peer.isMember && peer.link));

    this.end();
    this.synced = new Promise(resolve => this.#sync = { resolve, asked, since: Date.now() });
    asked.filter(peer => !peer.held).forEach(peer => peer.greet());
    this.update();
  }

  /** Republishes the state's digest (a checksum), because a departed member's last writes may have reached only some members. */
  peerLeft() {
    if (!this.#client.state.isEmpty)
      queueMicrotask(() => this.#publish());

    this.updateSoon();
  }

  updateSoon() {
    if (!this.#isUpdateScheduled)
      queueMicrotask(() => this.update());

    this.#isUpdateScheduled = true;
  }

  update() {
    this.#isUpdateScheduled = false;
    const { closer, id, kept, peers } = this.#client;
    const hasSynced = this.#sync && this.#isSyncComplete();
    if (hasSynced) {
      const highest = Math.max(0, ...this.#members.map(({ member }) => member.rank));
      this.#rank = kept.isInUse && kept.rank > highest ? kept.rank : stampAfter(highest);
      this.#unansweredSync = this.#sync;
      this.end();
    }

    if (this.#unansweredSync && !this.#lacksState(this.#unansweredSync))
      this.#unansweredSync = null;

    this.isSenior = this.#rank !== null && this.#isOldest(this.#rank, id) && (!kept.isInUse || kept.list.oldest?.id === id);
    const { isHost } = this;
    const hasHostChanged = isHost !== this.#wasHost;
    this.#wasHost = isHost;
    if (hasSynced || hasHostChanged)
      this.#publish();
    if (closer.signal.aborted)
      return;

    if (hasHostChanged)
      this.#client.emit("host", { isHost });
    if (this.#count !== peers.count)
      this.#client.emit("memberCount", { count: this.#count = peers.count });

    // The React hook copies `peers`, and no public event reports that a different peer has become the host.
    const hosts = [this.hostAmongMembers, ...this.#members.filter(peer => peer.member.isHost).map(peer => peer.id)].join();
    if (this.#hosts !== hosts)
      this.#client.emit("hypertoken:host", this.#hosts = hosts);
  }

  /** Ends the current sync, if any. The Presence stays in use. */
  end() {
    this.#sync?.resolve();
    this.#sync = null;
  }

  /** The peers that exchange profiles directly, because no relay keeps the room for them. */
  get #members() { return this.#client.peers.recipients.filter(peer => peer.isUpToDate && !peer.isMember); }

  #isOldest(rank, id) { return !this.#members.some(peer => peer.member.isOlderThan(rank, peer.id < id)); }

  #isSyncComplete() {
    const { asked, since } = this.#sync;
    const present = asked.filter(peer => peer.isPresent && !peer.leftAt);
    const responses = present.filter(({ member }) => member.lastSeenAt >= since).length;
    const waited = Date.now() - since;
    return this.#client.state.isLoading
      ? waited > DEFAULT_TIMEOUT
      : responses === present.length || waited > (responses > 0 ? ALL_RESPONSES_TIMEOUT : FIRST_RESPONSE_TIMEOUT);
  }

  /** Whether no relay keeps the room, and the client has yet to get the state from any of the members that it has asked. */
  #lacksState({ asked, since }) {
    const { kept, room, state } = this.#client;
    const present = asked.filter(peer => peer.isPresent);
    const hasShared = ({ member }) => member.lastSeenAt >= since && !member.digest;
    return room && !kept.isInUse && present.length > 0 && (state.isLoading || !present.some(hasShared));
  }

  #publish() {
    this.#client.kept.publish();
    const members = this.#members.filter(peer => !peer.held);
    const receivers = members.filter(peer => peer.link || members.length <= SMALL_GROUP || this.hasDataToShare);
    const item = receivers.length > 0 && JSON.stringify({ profile: this.profile, room: this.#client.room });
    receivers.forEach(peer => peer.push(item));
  }
}

/** A peer's profile. It holds back the peer's events until the page has received `joined`. */
export class Member {
  me = null;
  rank = null;
  isHost = false;

  /** The digest of the peer's state. It is 0 once this client has compared or fetched that state; -1 forces a fetch. */
  digest = 0;
  lastSeenAt = -Infinity;
  joinedEarlier = false;
  isAnnounced = false;

  #client;
  #peer;
  #room;
  #heldEvents = null;
  #joinedAt = 0;

  constructor(client, peer) {
    this.#client = client;
    this.#peer = peer;
  }

  /** Whether the peer is senior to a rank. If it has no rank yet, the relay's list says who was there first. */
  isOlderThan(rank, winsTie) { return this.rank === null ? this.joinedEarlier : this.rank < rank || this.rank === rank && winsTie; }

  /** Applies a profile, which may arrive before this client has entered the room. */
  receiveProfile({ me = null, rank, isHost, digest }, room) {
    const text = JSON.stringify(me);
    const hasChanged = text.length <= MAX_ME && text !== JSON.stringify(this.me);
    this.me = hasChanged ? readFrozen(text) : this.me;
    this.rank = Number.isFinite(rank) ? rank : null;
    this.isHost = isHost === true;
    this.digest = digest;
    this.#room = room;

    // Infinity makes an early profile count as a response to the sync that begins when this client enters that room, or the lobby.
    this.lastSeenAt = room === this.#client.room && !this.#client.rooms.hasPendingRequest ? Date.now() : Infinity;
    if (this.#heldEvents)
      this.#announce();
    else if (hasChanged && this.isAnnounced && this.#raisesEvents)
      this.emit("changed", { id: this.#peer.id, me: this.me });

    this.#client.state.fetch();
    this.#client.presence.updateSoon();
  }

  /** Records that a member on the relay's list knows this client. Its profile comes from the relay, not from the greeting. */
  receiveGreeting() {
    this.lastSeenAt = Date.now();
    this.#client.presence.updateSoon();
  }

  join(willGreet) {
    this.#joinedAt = Date.now();
    if (this.#room !== this.#client.room)
      this.#forgetRoom();

    // A version above VERSION means that the peer has a `me`, so `joined` waits for its profile.
    if (this.#peer.version > VERSION && willGreet && !this.#peer.isMember && this.#room === undefined)
      this.#heldEvents ??= [];
    else
      this.#announce();
  }

  /** Handles the peer's departure. A peer that may return keeps its `me`. It will have another rank. */
  leave(mayReturn) {
    if (this.#heldEvents)
      this.#announce();

    this.#forgetRoom();
    this.#room = mayReturn ? this.#client.room : undefined;
    this.joinedEarlier = this.isAnnounced = false;
    if (this.#raisesEvents)
      this.emit("left", { id: this.#peer.id });
  }

  /** Raises `left` and `joined` for a peer that has seen this client rejoin, because pages introduce themselves on `joined`. */
  rejoin() {
    if (!this.isAnnounced || !this.#raisesEvents)
      return;

    this.emit("left", { id: this.#peer.id });
    this.#announce();
  }

  emit(type, detail) {
    if (this.#heldEvents)
      this.#heldEvents.push([type, detail]);
    else
      this.#client.emit(type, detail);
  }

  tick(now) {
    if (this.#heldEvents && now - this.#joinedAt > FIRST_RESPONSE_TIMEOUT)
      this.#announce();
  }

  /** Whether this object raises `joined` and `left`. Otherwise the MemberList raises them, or the page wants no list. */
  get #raisesEvents() {
    const { list } = this.#client.kept;
    return list.isWanted && !list.find(this.#peer.id);
  }

  #announce() {
    const heldEvents = this.#heldEvents ?? [];
    this.#heldEvents = null;
    this.isAnnounced = true;
    if (this.#raisesEvents)
      this.emit("joined", withUser({ id: this.#peer.id, me: this.me }, this.#peer.user));

    heldEvents.forEach(([type, detail]) => this.emit(type, detail));
    this.#client.presence.updateSoon();
  }

  #forgetRoom() {
    this.#room = undefined;
    this.rank = null;
    this.isHost = false;
    this.digest = 0;
    this.lastSeenAt = -Infinity;
  }
}
