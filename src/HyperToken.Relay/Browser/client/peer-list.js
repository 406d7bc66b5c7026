import { payloadOf, withUser } from "./payloads.js";
import { Peer } from "./peer.js";
import { DEFAULT_TIMEOUT, SMALL_GROUP } from "./shared.js";

const MAX_DATA_CHANNELS = 32;
const MAX_DORMANT = 100;

// Times in milliseconds.
const PROOF_TIMEOUT = 1500;
const GOODBYE_TIMEOUT = 1000;
const IDLE_TIMEOUT = 60_000;
const DORMANT_RETENTION = 86_400_000;

/**
 * Tracks the other clients: which are in the room, which may return, and which have moved to a new address. A friend is a peer that has
 * exchanged keys with this client, and so can prove its identity at a new address. A newcomer's messages are `held` until it is clear
 * whether it is a friend. A friend that has left but may return is dormant.
 */
export class PeerList {
  #client;
  #byAddress = new Map();
  #departedIds = [];
  #movedAt = -Infinity;

  /** Whether the page has read the round-trip times since the last tick. Pings are sent only if it has. */
  #wantsRoundTrips = false;

  constructor(client) { this.#client = client; }

  get all() { return [...this.#byAddress.values()]; }

  /** The known receivers of this client's broadcasts. */
  get recipients() { return this.all.filter(peer => peer.isPresent); }

  get friends() { return this.all.filter(peer => peer.remoteKey); }

  get acceptsDirect() { return this.#client.canBeDirect && this.all.filter(peer => peer.dataChannel).length < MAX_DATA_CHANNELS; }

  describe() {
    this.#wantsRoundTrips = true;
    const { kept: { list }, presence } = this.#client;
    const peers = new Map(list.isWanted ? this.recipients.filter(peer => peer.member.isAnnounced).map(peer => [peer.id, peer]) : []);
    const host = presence.hostAmongMembers;
    const view = (peer, me, isHost, user) =>
      withUser({ path: peer?.path ?? "relay", roundTrip: peer?.link?.roundTrip ?? null, me, isHost }, user);
    return new Map([
      ...[...peers].map(([id, peer]) => [id, view(peer, peer.member.me, peer.member.isHost, peer.user)]),
      ...list.all.map(({ id, me, user }) => [id, view(peers.get(id), me, id === host, user)]),
    ]);
  }

  /** The number of clients in the room, this one included. */
  get count() {
    const { isInUse, list, size } = this.#client.kept;
    const unlisted = this.recipients.filter(peer => peer.member.isAnnounced && !list.find(peer.id));
    return isInUse && !list.isWanted ? size : 1 + list.count + unlisted.length;
  }

  countPaths() {
    const linked = this.all.filter(peer => peer.link?.roundTrip !== undefined && !peer.dormantSince);
    const counts = { roundTrip: 0, relay: 0, direct: 0, turn: 0 };
    for (const { path, link } of linked) {
      counts[path]++;
      counts.roundTrip += Math.round(link.roundTrip / linked.length);
    }

    return counts;
  }

  /** Returns the peer with an id or an address. It throws for one that is known to have left. */
  find(id) {
    const peer = this.#byAddress.get(id) ?? this.all.find(each => each.id === id);
    if (peer ? peer.dormantSince : this.#departedIds.includes(id))
      throw new Error(`${id} has left.`);

    return peer;
  }

  lookUp(id, address) { return this.all.find(each => each.id === id) ?? this.#byAddress.get(address); }

  /** Returns the peer for a member. The relay vouches for the member's id and address, so a move needs no proof. */
  identify({ id, address, client: version, me = null }, author) {
    const peer = this.lookUp(id, address) ?? this.at(address, version);
    const hasMoved = peer.address !== address;
    const placeholder = hasMoved ? this.#byAddress.get(address) : null;
    this.#move(peer, address);
    peer.id = id;
    peer.user = author.user;
    peer.isMember = true;
    peer.version = Math.max(peer.version, version);
    Object.assign(peer.member, { me, digest: 0, isHost: false });
    author.attach(peer);
    if (peer.held)
      this.#admitAsNew(peer);
    if (this.#client.kept.list.find(id) && (!peer.isPresent || peer.leftAt))
      this.addToRoom(peer);

    // A member that may have missed more than what was in flight asks for it.
    if (hasMoved)
      peer.retransmit();

    this.#release(placeholder?.held);
    return peer;
  }

  /** Handles the relay's notice that a member has left. A friend's last messages and its goodbye may arrive later. */
  memberLeft(peer, isLost) {
    const leave = () => peer.link && peer.isPresent && peer.isMember && !this.#client.kept.list.find(peer.id) && this.makeDormant(peer);
    if (!peer.link)
      this.part(peer);
    else if (isLost && peer.path !== "relay")
      peer.leftAt ||= Date.now();
    else if (isLost || !peer.remoteKey)
      leave();
    else
      setTimeout(leave, GOODBYE_TIMEOUT);
  }

  /** Finds or creates the peer at an address. Its version is 0 if it does not use this module. */
  at(address, version = 0) {
    let peer = this.#byAddress.get(address);
    if (!peer) {
      peer = new Peer(this.#client, address);
      peer.held = version && this.friends.length > 0 ? [] : null;
      this.#byAddress.set(address, peer);
    }

    peer.version = Math.max(peer.version, version);
    return peer;
  }

  /** Applies the relay's list of the room's plain clients, which are not on the member list. */
  applyClientList(members) {
    this.recipients.filter(peer => !peer.isMember && !members.has(peer.address)).forEach(peer => this.left(peer.address));
    members.forEach(notice => this.addAnnounced(notice, members.size));
  }

  /** Handles the relay's notice that a plain client is in the room. The relay vouches for its user. */
  addAnnounced({ peerId, client: version, user }, size) {
    const peer = this.at(peerId, version);
    peer.user = user ?? peer.user;
    this.addToRoom(peer, size);
  }

  addToRoom(peer, size = this.recipients.length + Number(!peer.isPresent)) {
    const isSmall = Math.max(size, this.#client.kept.size - 1) <= SMALL_GROUP;
    peer.leftAt = 0;
    if (!peer.isPresent) {
      peer.enter();
      if (!peer.held)
        peer.member.join(isSmall || this.#client.room);
    }

    // In a small group, greet every peer that uses this module. In a large one, open a link only for data that the relay does not carry.
    if (!peer.held && (isSmall ? peer.version : peer.isUpToDate && !peer.isMember && this.#client.presence.hasDataToShare))
      peer.greet();
    else if (peer.held && this.#hasJustMoved && crypto.subtle)
      peer.prove(this.friends);

    this.#client.presence.updateSoon();
  }

  /** Handles the relay's notice that a client has left. A friend may be moving to another relay. */
  left(address) {
    const peer = this.#byAddress.get(address);
    if (peer?.isMember)
      return;

    // The client may have sent messages just before it left, so release them.
    if (peer?.held && !peer.hasSentProof)
      this.#admitAsNew(peer);

    if (peer?.isPresent && peer.remoteKey)
      peer.leftAt ||= Date.now();
    else if (peer)
      this.part(peer);
  }

  /** Takes a peer out of the room. Unlike `forget`, it keeps a peer that has a link, for direct messages. */
  part(peer) {
    const { isPresent } = peer;
    peer.isPresent = false;
    peer.leftAt = peer.greeted = 0;
    if (!peer.link)
      this.#byAddress.delete(peer.address);
    if (!isPresent)
      return;

    if (!peer.held)
      peer.member.leave(peer.dormantSince);

    this.#client.presence.peerLeft();
  }

  /**
   * Makes a friend dormant. Its link and sequence numbers are kept, so that neither side misses messages if it returns. A friend with a
   * large backlog is forgotten instead.
   */
  makeDormant(peer) {
    if (!peer.link.hasSmallBacklog)
      return this.forget(peer, true);

    peer.becomeDormant();
    this.part(peer);
    const dormant = this.all.filter(each => each.dormantSince).sort((one, other) => other.dormantSince - one.dormantSince);
    dormant.slice(MAX_DORMANT).forEach(each => this.forget(each, true));
  }

  forget(peer, hasLeft, who = peer.id) {
    if (hasLeft)
      this.#departedIds = [peer.id, ...this.#departedIds.slice(0, 999)];

    this.part(peer);
    this.#byAddress.delete(peer.address);
    peer.end(new Error(`${who} has left.`));
  }

  leaveRoom(next) {
    for (const peer of this.all) {
      if (peer.isPresent && peer.link)
        peer.push(JSON.stringify({ bye: { room: this.#client.room } }));

      // A relay carries nothing between rooms, and a data channel must not either.
      this.forget(peer, peer.dormantSince, "This client");
      peer.resetOrdering(next);
    }
  }

  /** After a `seamless` move between relays that keep the room, the members need no proof, and no broadcast is missing. */
  reconnect(hasMoved, seamless) {
    this.#movedAt = hasMoved ? Date.now() : this.#movedAt;
    for (const peer of this.all.filter(each => !each.dormantSince)) {
      if (seamless && peer.isMember)
        peer.retransmit();
      else
        peer.reconnect(this.#hasJustMoved);
    }
  }

  /** Handles a message that has come through a relay. */
  receiveRelayed(message) {
    const { fromPeerId: from, targetPeerId, type, payload } = message;
    const kind = type === "p2p" ? payload?.type : undefined;
    const broadcasts = type === "hypertoken:broadcasts" ? payload : message.broadcast && [message];
    if (broadcasts && targetPeerId && this.#client.requiresAuth)
      return;

    // Numbered broadcasts and link frames show that the sender uses this module. Only its greeting tells the version.
    const peer = broadcasts || kind === "hypertoken:link" ? this.at(from, 1) : this.#byAddress.get(from);
    if (peer?.held && !peer.hasSentProof && kind === "hypertoken:link") {
      if (payload.was)
        return this.#verifyProofs(peer, payload.was);

      this.#admitAsNew(peer);
    }

    if (peer?.held)
      peer.held.push(message);
    else if (broadcasts)
      broadcasts.forEach(item => peer.receiveBroadcast(item));
    else if (kind === "hypertoken:link")
      peer.receive(payload);
    else if (kind?.startsWith?.("webrtc-"))
      peer?.signal(payload);
    else if (type === "hypertoken:file" && peer?.isUpToDate)
      peer.files.ingest({ file: payload.file, at: payload.at, part: payload.part });
    else
      this.#receivePlain(peer, from, kind && "payload" in payload ? payload : message, !targetPeerId);
  }

  tick(now) {
    for (const peer of this.all) {
      if (peer.leftAt && now - peer.leftAt > DEFAULT_TIMEOUT && peer.path === "relay")
        this.makeDormant(peer);
      else if (peer.dormantSince ? now - peer.dormantSince > DORMANT_RETENTION : !peer.isPresent && now - peer.lastSeenAt > IDLE_TIMEOUT)
        this.forget(peer, peer.dormantSince);
      else if (peer.held && now - peer.lastSeenAt > PROOF_TIMEOUT)
        this.#admitAsNew(peer);
      else if (!peer.dormantSince)
        peer.tick(now, this.#wantsRoundTrips);
    }

    this.#wantsRoundTrips = false;
  }

  end(error) {
    this.#byAddress.forEach(peer => peer.end(error));
    this.#byAddress.clear();
  }

  get #hasJustMoved() { return Date.now() - this.#movedAt < IDLE_TIMEOUT; }

  /**
   * Delivers a message that came without a Link. Clients without this module may put further fields beside the payload of a direct message.
   */
  #receivePlain(peer, from, item, isBroadcast) {
    if (item.newest && peer?.isUpToDate)
      return peer.receiveNewest({ ...item, isBroadcast });

    const detail = { ...isBroadcast || item.fromPeerId === from ? { type: item.type } : item, payload: payloadOf(item), isBroadcast };
    if (this.#client.requiresAuth)
      delete detail.user;
    if (peer)
      peer.emitEvent("message", detail);
    else
      this.#client.emit("message", { ...detail, from });
  }

  async #verifyProofs(newcomer, proofs) {
    newcomer.hasSentProof = true;
    for (const friend of this.friends) {
      if (!String(proofs).includes(await friend.proofFrom(newcomer.address)))
        continue;

      friend.isMember &&= friend.address === newcomer.address;
      this.#move(friend, newcomer.address);
      this.addToRoom(friend);
      friend.reconnect(this.#hasJustMoved);
      return this.#release(newcomer.held);
    }

    this.#admitAsNew(newcomer);
  }

  #move(peer, address) {
    if (peer.address === address)
      return;

    this.#byAddress.delete(peer.address);
    this.#byAddress.set(peer.address = address, peer);
  }

  #admitAsNew(newcomer) {
    const { held, isPresent } = newcomer;
    newcomer.held = null;
    newcomer.isPresent = false;
    if (isPresent)
      this.addToRoom(newcomer);

    this.#release(held);
  }

  #release(held) { held?.forEach(message => this.#client.guard(message.fromPeerId, () => this.receiveRelayed(message))); }
}
