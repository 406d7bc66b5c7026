import { payloadOf, withUser } from "./payloads.js";
import { Peer } from "./peer.js";
import { PATIENCE, SMALL_GROUP } from "./shared.js";

const MAX_CHANNELS = 32;
const MAX_DORMANT = 100;

// Times in milliseconds.
const INTRODUCTION_LIMIT = 1500;
const GOODBYE_LIMIT = 1000;
const IDLE_LIMIT = 60_000;
const DORMANT_LIMIT = 86_400_000;

/** Tracks the other clients: which are in the room, which may return, and which have moved to a new address. */
export class PeerList {
  #client;
  #byAddress = new Map();
  #gone = [];
  #movedAt = -Infinity;

  /** Whether the page has read the round-trip times since the last tick. Pings are sent only if it has. */
  #isWatched = false;

  constructor(client) { this.#client = client; }

  get all() { return [...this.#byAddress.values()]; }

  /** The known receivers of this client's broadcasts. */
  get audience() { return this.all.filter(peer => peer.isHere); }

  get friends() { return this.all.filter(peer => peer.theirKey); }

  get takesChannels() { return this.#client.canBeDirect && this.all.filter(peer => peer.channel).length < MAX_CHANNELS; }

  describe() {
    this.#isWatched = true;
    const { kept: { list }, presence } = this.#client;
    const peers = new Map(list.isWanted ? this.audience.filter(peer => peer.member.isAnnounced).map(peer => [peer.id, peer]) : []);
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
    const { isActive, list, size } = this.#client.kept;
    const unlisted = this.audience.filter(peer => peer.member.isAnnounced && !list.find(peer.id));
    return isActive && !list.isWanted ? size : 1 + list.count + unlisted.length;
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
    if (peer ? peer.dormantSince : this.#gone.includes(id))
      throw new Error(`${id} has left.`);

    return peer;
  }

  known(id, address) { return this.all.find(each => each.id === id) ?? this.#byAddress.get(address); }

  /** Returns the peer for a member. The relay vouches for the member's id and address, so a move needs no proof. */
  identify({ id, address, client: version, me = null }, author) {
    const peer = this.known(id, address) ?? this.at(address, version);
    const hasMoved = peer.address !== address;
    const stranger = hasMoved ? this.#byAddress.get(address) : null;
    this.#move(peer, address);
    peer.id = id;
    peer.user = author.user;
    peer.isMember = true;
    peer.version = Math.max(peer.version, version);
    Object.assign(peer.member, { me, digest: 0, isHost: false });
    author.attach(peer);
    if (peer.held)
      this.#introduce(peer);
    if (this.#client.kept.list.find(id) && (!peer.isHere || peer.leftAt))
      this.meet(peer);
    if (hasMoved)
      peer.reconnect(false);

    this.#release(stranger?.held);
    return peer;
  }

  /** Handles the relay's notice that a member has left. A friend's last messages and its goodbye may arrive later. */
  memberLeft(peer, isLost) {
    const leave = () => peer.link && peer.isHere && peer.isMember && !this.#client.kept.list.find(peer.id) && this.putToSleep(peer);
    if (!peer.link)
      this.part(peer);
    else if (isLost && peer.path !== "relay")
      peer.leftAt ||= Date.now();
    else if (isLost || !peer.theirKey)
      leave();
    else
      setTimeout(leave, GOODBYE_LIMIT);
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
  gather(members) {
    this.audience.filter(peer => !peer.isMember && !members.has(peer.address)).forEach(peer => this.left(peer.address));
    members.forEach((version, address) => this.meet(this.at(address, version), members.size));
  }

  meet(peer, size = this.audience.length + Number(!peer.isHere)) {
    const isSmall = Math.max(size, this.#client.kept.size - 1) <= SMALL_GROUP;
    peer.leftAt = 0;
    if (!peer.isHere) {
      peer.enter();
      if (!peer.held)
        peer.member.join(isSmall || this.#client.room);
    }

    if (!peer.held && (isSmall ? peer.version : peer.isCurrent && !peer.isMember && this.#client.presence.hasNews))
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
    if (peer?.held && !peer.isChecked)
      this.#introduce(peer);

    if (peer?.isHere && peer.theirKey)
      peer.leftAt ||= Date.now();
    else if (peer)
      this.part(peer);
  }

  part(peer) {
    const { isHere } = peer;
    peer.isHere = false;
    peer.leftAt = peer.greeted = 0;
    if (!peer.link)
      this.#byAddress.delete(peer.address);
    if (!isHere)
      return;

    if (!peer.held)
      peer.member.leave(peer.dormantSince);

    this.#client.presence.parted();
  }

  /** Makes a friend dormant. Its link and sequence numbers are kept, so that neither side misses messages if it returns. */
  putToSleep(peer) {
    if (!peer.link.isLight)
      return this.forget(peer, true);

    peer.fallAsleep();
    this.part(peer);
    const dormant = this.all.filter(each => each.dormantSince).sort((one, other) => other.dormantSince - one.dormantSince);
    dormant.slice(MAX_DORMANT).forEach(each => this.forget(each, true));
  }

  forget(peer, hasLeft) {
    if (hasLeft)
      this.#gone = [peer.id, ...this.#gone.slice(0, 999)];

    this.part(peer);
    this.#byAddress.delete(peer.address);
    peer.end(new Error(`${peer.id} has left.`));
  }

  leaveRoom(next) {
    for (const peer of this.all) {
      if (peer.isHere && peer.link)
        peer.push(JSON.stringify({ bye: { room: this.#client.room } }));
      if (peer.dormantSince)
        this.forget(peer, true);
      else if (peer.isHere)
        this.part(peer);

      peer.listenIn(next);
    }
  }

  reconnect(hasMoved) {
    this.#movedAt = hasMoved ? Date.now() : this.#movedAt;
    this.all.filter(peer => !peer.dormantSince).forEach(peer => peer.reconnect(this.#hasJustMoved));
  }

  /** Handles a message that has come through a relay. */
  heard(message) {
    const { fromPeerId: from, targetPeerId, type, payload } = message;
    const kind = type === "p2p" ? payload?.type : undefined;
    const broadcasts = type === "hypertoken:broadcasts" ? payload : message.broadcast && [message];
    if (broadcasts && targetPeerId && this.#client.isChecked)
      return;

    const peer = broadcasts || kind === "hypertoken:link" ? this.at(from, 1) : this.#byAddress.get(from);
    if (peer?.held && !peer.isChecked && kind === "hypertoken:link") {
      if (payload.was)
        return this.#recognize(peer, payload.was);

      this.#introduce(peer);
    }

    if (peer?.held)
      peer.held.push(message);
    else if (broadcasts)
      broadcasts.forEach(item => peer.hear(item));
    else if (kind === "hypertoken:link")
      peer.receive(payload);
    else if (kind?.startsWith?.("webrtc-"))
      peer?.signal(payload);
    else if (type === "hypertoken:file" && peer?.isCurrent)
      peer.files.take({ file: payload.file, at: payload.at, part: payload.part });
    else
      this.#heardPlain(peer, from, kind && "payload" in payload ? payload : message, !targetPeerId);
  }

  tick(now) {
    for (const peer of this.all) {
      if (peer.leftAt && now - peer.leftAt > PATIENCE && peer.path === "relay")
        this.putToSleep(peer);
      else if (peer.dormantSince ? now - peer.dormantSince > DORMANT_LIMIT : !peer.isHere && now - peer.heardAt > IDLE_LIMIT)
        this.forget(peer, peer.dormantSince);
      else if (peer.held && now - peer.heardAt > INTRODUCTION_LIMIT)
        this.#introduce(peer);
      else if (!peer.dormantSince)
        peer.tick(now, this.#isWatched);
    }

    this.#isWatched = false;
  }

  end(error) {
    this.#byAddress.forEach(peer => peer.end(error));
    this.#byAddress.clear();
  }

  get #hasJustMoved() { return Date.now() - this.#movedAt < IDLE_LIMIT; }

  /** Clients without this module may put further fields beside the payload of a direct message. */
  #heardPlain(peer, from, item, isBroadcast) {
    if (item.newest && peer?.isCurrent)
      return peer.hearNewest({ ...item, isBroadcast });

    const detail = { ...isBroadcast || item.fromPeerId === from ? { type: item.type } : item, payload: payloadOf(item), isBroadcast };
    if (this.#client.isChecked)
      delete detail.user;
    if (peer)
      peer.tell("message", detail);
    else
      this.#client.emit("message", { ...detail, from });
  }

  async #recognize(newcomer, proofs) {
    newcomer.isChecked = true;
    for (const friend of this.friends) {
      if (!String(proofs).includes(await friend.proofFrom(newcomer.address)))
        continue;

      friend.isMember &&= friend.address === newcomer.address;
      this.#move(friend, newcomer.address);
      this.meet(friend);
      friend.reconnect(this.#hasJustMoved);
      return this.#release(newcomer.held);
    }

    this.#introduce(newcomer);
  }

  #move(peer, address) {
    if (peer.address === address)
      return;

    this.#byAddress.delete(peer.address);
    this.#byAddress.set(peer.address = address, peer);
  }

  #introduce(newcomer) {
    const { held, isHere } = newcomer;
    newcomer.held = null;
    newcomer.isHere = false;
    if (isHere)
      this.meet(newcomer);

    this.#release(held);
  }

  #release(held) { held?.forEach(message => this.#client.guard(message.fromPeerId, () => this.heard(message))); }
}
