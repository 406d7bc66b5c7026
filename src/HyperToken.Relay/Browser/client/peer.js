import { ReorderBuffer } from "./broadcasts.js";
import { DataChannel } from "./data-channel.js";
import { FileReceiver } from "./file-receiver.js";
import { Link } from "./link.js";
import { payloadOf, withUser } from "./payloads.js";
import { Member } from "./presence.js";
import { PendingRequests } from "./pending-requests.js";
import { rejected, ignore, MAX_PIECE, DEFAULT_TIMEOUT, randomText, toBase64, toPeer, VERSION } from "./shared.js";

const MAX_NEWEST_TYPES = 1000;

// Times in milliseconds.
const ACK_DELAY = 50;
const PING_INTERVAL = 2000;
const DATA_CHANNEL_TIMEOUT = 15_000;

/**
 * Another client, with the link and the data channel to it. To greet a peer is to open the link and say which broadcasts are for it. A peer
 * that has left but may return is dormant.
 */
export class Peer {
  version = 0;

  /** Whether the peer receives this client's broadcasts, from which number on, and the stream in which it was last greeted. */
  isPresent = false;
  since = 1;
  greeted = 0;

  /** The peer's messages, while it is unclear whether it is a known peer at a new address. Otherwise null. */
  held = null;
  hasSentProof = false;

  /**
   * Whether both clients are members of a room that the relays keep. The relay then vouches for the peer's identity. This is unrelated to
   * `member`, the profile that every peer has.
   */
  isMember = false;
  user;
  canResend = true;
  reorderBuffer = new ReorderBuffer(this);

  /** Set once the peer is a friend: both sides have exchanged keys. */
  remoteKey = null;

  leftAt = 0;
  dormantSince = 0;
  lastSeenAt = Date.now();
  link = null;
  dataChannel = null;
  files = new FileReceiver(this);
  pendingRequests = new PendingRequests(this);

  /** Resolves when the last queued file chunk for this peer has been sent. */
  fileQueue = Promise.resolve();

  #client;
  #key = randomText();
  #announcedAddress;
  #acknowledgedLog;
  #newest = new Map();

  /** The keys that the page has written while the data channel was opening, and that only the relay has carried. */
  #relayedKeys = new Set();
  #resumedAt = -Infinity;
  #isBack = false;
  #failure = null;
  #acceptsDirect = false;
  #isProving = false;
  #ackTimer = null;
  #retryAt = 0;
  #retryDelay = 1000;

  constructor(client, address) {
    this.#client = client;
    this.id = this.address = address;
    this.#announcedAddress = client.address;
    this.member = new Member(client, this);
  }

  get path() { return this.dataChannel?.path ?? "relay"; }

  /** Whether the relay or the peer's greeting has said that it supports profiles, state, requests, binary data and fast files. */
  get isUpToDate() { return this.version >= VERSION; }

  emitEvent(type, detail) { this.member.emit(type, withUser({ ...detail, from: this.id }, this.user)); }

  /** Marks the peer as present in the room. A dormant peer also gets the broadcasts that it has missed. */
  enter() {
    this.isPresent = true;
    this.#isBack = this.dormantSince > 0;
    if (this.#isBack)
      [this.dormantSince, this.#failure, this.#resumedAt] = [0, null, Date.now()];
    else
      this.since = this.#client.kept.list.find(this.id)?.since ?? this.#client.sendLog.last + 1;
  }

  /** Rejects the promises of unacknowledged messages, although the peer still receives them if it returns. */
  becomeDormant() {
    this.dormantSince = Date.now();
    this.#fail(new Error(`${this.id} has left.`));
  }

  greet(force) {
    const { canBeDirect, presence, room, sendLog } = this.#client;
    this.link ??= new Link({ key: this.#key, direct: canBeDirect, version: VERSION });
    if (this.isPresent && (force || this.greeted !== sendLog.stream)) {
      this.greeted = sendLog.stream;
      const isBack = this.#isBack;
      const start = [sendLog.stream, this.since, isBack ? 0 : sendLog.last];
      this.#isBack = false;
      this.link.push(JSON.stringify({ start, room, profile: presence.profile, isBack }))
        ?.then(() => { this.#acknowledgedLog = sendLog; }, ignore);
      if (isBack)
        this.#resendBroadcasts(this.since);
    }

    this.#client.scheduleSend(this);
  }

  push(item) {
    // The link splits a long item, so only its pieces have to pass the relay.
    const error = this.#failure ?? this.#client.limits.errorFor(item.slice(0, MAX_PIECE));
    if (error)
      return rejected(error);

    this.greet();
    this.#pushRelayedWrites();
    return this.link.push(item) ?? rejected(new Error("Too much data is queued for this peer."));
  }

  /** Sends a broadcast on the data channel. Returns a falsy value if the relay has to carry it, or still carries earlier ones. */
  sendDirectly(item) {
    if (!this.dataChannel?.isOpen || this.#acknowledgedLog !== this.#client.sendLog)
      return null;

    this.#client.scheduleSend(this);
    this.#pushRelayedWrites();
    return this.link.push(item);
  }

  /** Notes a write that a later item could overtake. Writes from before the data channel's signalling have arrived by the time it opens. */
  noteWrite(key) {
    if (this.isMember && this.dataChannel?.isOpen === false)
      this.#relayedKeys.add(key);
  }

  /** Sends the queued items on the data channel. Returns false if the relay has to carry them. */
  flush() {
    if (!this.dataChannel?.isOpen)
      return false;

    for (let frame; this.dataChannel.hasCapacity && (frame = this.link.next(MAX_PIECE));)
      this.dataChannel.send(frame);

    return true;
  }

  next(limit) { return this.#isProving ? null : this.link?.next(limit); }

  receive(frame) {
    this.lastSeenAt = Date.now();

    // A frame with `was` holds only proofs of identity, which are PeerList's concern.
    if (frame.was)
      return;

    if (!this.link)
      this.greet();

    const { number } = this.link;
    const items = this.link.ingest(frame);
    const wasReset = this.link.number !== number;
    if (wasReset)
      this.member.rejoin();

    items.forEach(item => this.#handle(item));
    if (!this.link)
      return;

    if (frame.again || wasReset)
      this.greet(true);

    // Relays have a rate limit, so delay acknowledgements to combine them.
    if (this.path !== "relay" || this.link.hasMore || frame.more)
      this.#client.scheduleSend(this);
    else if (this.link.needsAck && !this.#ackTimer)
      this.#ackTimer = setTimeout(() => { this.#ackTimer = null; this.#client.scheduleSend(this); }, ACK_DELAY);
  }

  receiveBroadcast(item) {
    this.lastSeenAt = Date.now();
    this.reorderBuffer.ingest(item);
  }

  /** Delivers a `newestOnly` message, unless a later message of its type has overtaken it. */
  receiveNewest(item) {
    const { type, newest } = item;
    const isBroadcast = item.isBroadcast === true;
    const key = `${isBroadcast} ${type}`;
    if (newest <= this.#newest.get(key) || isBroadcast && !this.isPresent && !this.isMember)
      return;

    if (this.#newest.size === MAX_NEWEST_TYPES)
      this.#newest.clear();

    this.#newest.set(key, newest);
    this.emitEvent("message", { type, payload: payloadOf(item), isBroadcast });
  }

  /** Discards the ordering state of the peer's broadcasts in other rooms. */
  resetOrdering(room) {
    if (this.reorderBuffer.room !== room)
      this.reorderBuffer = new ReorderBuffer(this);
  }

  /** Retransmits, because messages may have been lost. At a new address, this client first proves its identity. */
  async reconnect(hasMoved) {
    if (this.remoteKey && (hasMoved || this.#announcedAddress !== this.#client.address)) {
      this.#isProving = true;
      await this.prove([this]);
      this.#isProving = false;
    }

    this.#announcedAddress = this.#client.address;
    if (this.link) {
      this.link.repeat(true);
      this.greet(true);
    }
  }

  /** Sends the unacknowledged items again. An idle link sends nothing. */
  retransmit() {
    this.link?.repeat();
    this.#client.scheduleSend(this);
  }

  async prove(friends) {
    const was = await Promise.all(friends.map(friend => friend.proofFor(this.address)));
    await this.post({ type: "hypertoken:link", was }).catch(ignore);
  }

  proofFor(address) { return proofOf(this.#key, this.remoteKey, this.#client.address, address); }

  proofFrom(address) { return proofOf(this.remoteKey, this.#key, address, this.#client.address); }

  tick(now, wantsRoundTrip) {
    this.reorderBuffer.tick(now);
    this.member.tick(now);
    this.files.tick(now);
    const hasTimedOut = this.link?.hasTimedOut(now);
    if (hasTimedOut || this.dataChannel?.isOpen === false && now > this.#retryAt)
      this.dataChannel?.close();
    if (hasTimedOut)
      this.retransmit();

    // An empty item serves as a ping.
    if (wantsRoundTrip && this.isPresent && this.isUpToDate && this.link?.isIdle && now - this.link.acknowledgedAt > PING_INTERVAL)
      this.push("{}");

    this.#upgrade(now);
  }

  /** Retransmits all unacknowledged items, and says goodbye. */
  *leave(bye) {
    if (this.isPresent || !bye.mayReturn)
      this.link.push(JSON.stringify({ bye }));

    this.link.repeat();
    for (let frame; (frame = this.link.next(this.#client.limits.frameLength, Infinity));)
      yield toPeer(this.address, frame);
  }

  end(error) {
    this.#fail(error);
    this.link = null;
  }

  post(message) { return this.#client.post(toPeer(this.address, JSON.stringify(message))); }

  signal(message) {
    if (message.type === "webrtc-offer") {
      const { address, peers } = this.#client;

      // If both sides offer at once, the offer from the smaller address wins.
      if (!this.link || !peers.acceptsDirect || this.dataChannel?.isOpen === false && address < this.address)
        return;

      this.dataChannel?.close();
      this.#openDataChannel();
    }

    this.dataChannel?.signal(message);
  }

  closed(wasOpen) {
    this.dataChannel = null;
    this.#relayedKeys.clear();
    this.#retryDelay = wasOpen ? 2000 : Math.min(this.#retryDelay * 2, 300_000);
    this.#retryAt = Date.now() + this.#retryDelay;
    if (wasOpen && !this.#failure)
      this.changePath();
  }

  /** Retransmits, because items in flight may be lost, or overtaken on the new path. */
  changePath() {
    this.retransmit();
    this.member.emit("path", { id: this.id, path: this.path });
  }

  #pushRelayedWrites() {
    if (this.#relayedKeys.size === 0)
      return;

    const { room, state } = this.#client;
    this.link.push(JSON.stringify({ state: state.entriesOf([...this.#relayedKeys]), room }));
    this.#relayedKeys.clear();
  }

  #fail(error) {
    this.#failure = error;
    this.link?.fail(error);
    this.pendingRequests.fail(error);
    this.dataChannel?.close();
  }

  #handle(item) {
    const { hello, start, profile, want, bye } = item;
    const { requiresAuth, kept, peers, presence, room, rooms, sendLog, state } = this.#client;
    if (this.isMember && (hello || start))
      this.member.receiveGreeting();
    else if (profile && !this.isMember)
      this.member.receiveProfile(profile, item.room);

    // Links bypass the relay's authorization, so they must not carry unauthorized broadcasts.
    if (requiresAuth && (start || want || item.broadcast || item.isBroadcast && kept.list.find(this.id)?.isMute !== false))
      return;

    // The peer had made this client dormant, so treat its greeting as a return, unless this side has just handled one.
    if (start && item.isBack && this.isPresent && Date.now() - this.#resumedAt > DEFAULT_TIMEOUT) {
      this.#resendBroadcasts(this.since);
      this.member.rejoin();
      if (!this.isMember)
        presence.becomeYoungest();
    }

    if (hello) {
      this.remoteKey = String(hello.key);
      this.version = Math.max(this.version, hello.version || 1);
      this.#acceptsDirect = hello.direct;
      this.#upgrade(Date.now());
    } else if (start) {
      this.reorderBuffer.start(start, item.room);

      // The lobby greets every new client, also one that has no room yet because it waits for one.
      if (item.room === room && !this.isMember && (room || !rooms.isOutside))
        peers.addToRoom(this);
    } else if (item.broadcast) {
      if (this.reorderBuffer.room === room)
        this.receiveBroadcast(item);
    } else if (want) {
      this.#resendBroadcasts(this.isPresent && want[0] === sendLog.stream ? Math.max(want[1], this.since) : Infinity);
    } else if (bye) {
      if (!("room" in bye))
        peers.forget(this, true);
      else if (bye.room === room)
        bye.mayReturn ? peers.makeDormant(this) : peers.part(this);
    } else if (item.reunion) {
      this.#client.reunions.receive(this.id, item.reunion, false);
    } else if (item.ask) {
      this.#handleRequest(item);
    } else if (item.answer) {
      this.pendingRequests.handleResponse(item);
    } else if (item.state) {
      state.merge(this, item.state, item.room);
    } else if (item.file) {
      this.files.ingest(item);
    } else if ("payload" in item) {
      this.emitEvent("message", { type: item.type, payload: payloadOf(item), isBroadcast: false });
    }
  }

  /**
   * Resends the broadcasts from a number on. After an absence this runs without a request, so that old broadcasts precede any newer
   * snapshot that a page sends on `joined`.
   */
  #resendBroadcasts(first) { this.#client.sendLog.repeat(first).forEach(text => this.push(text)); }

  #handleRequest(item) {
    const answer = value => this.pendingRequests.answer(item.ask, value);
    const { room, state } = this.#client;
    if ("wantsState" in item)
      answer(this.isPresent && item.wantsState === room ? state.all : []);
    else if (item.file)
      answer(this.files.waitForBytes(item.file, item.upTo));
    else
      this.emitEvent("request", { type: item.type, payload: payloadOf(item), answer });
  }

  /** Offers a data channel if one is due. Only the side with the smaller address offers. */
  #upgrade(now) {
    const { address, peers } = this.#client;
    if (this.#acceptsDirect && !this.dataChannel && now >= this.#retryAt && address < this.address && peers.acceptsDirect)
      this.#openDataChannel().offer();
  }

  #openDataChannel() {
    this.#retryAt = Date.now() + DATA_CHANNEL_TIMEOUT;
    return this.dataChannel = new DataChannel(this.#client, this);
  }
}

/** Hashes keys and addresses into a proof of identity. Pages without HTTPS have no `crypto.subtle`, and send the proof unhashed. */
async function proofOf(...texts) {
  const text = texts.join();
  const digest = await crypto.subtle?.digest("SHA-256", new TextEncoder().encode(text));
  return digest ? toBase64(new Uint8Array(digest)) : text;
}
