import { SendLog } from "./broadcasts.js";
import { Echoes } from "./echoes.js";
import { sendFile } from "./file-sender.js";
import { KeptRoom } from "./kept-room.js";
import { Limits } from "./limits.js";
import { Outbox } from "./outbox.js";
import { isBinary, payloadOf, textFor, writeMessage } from "./payloads.js";
import { PeerList } from "./peer-list.js";
import { Presence } from "./presence.js";
import { RelayConnection } from "./relay-connection.js";
import { Reunions } from "./reunions.js";
import { Rooms } from "./rooms.js";
import { announcesFreezing, DEFAULT_TIMEOUT, SMALL_GROUP, toPeer } from "./shared.js";
import { Sleep } from "./sleep.js";
import { SharedState } from "./state.js";
import { Unicasts } from "./unicasts.js";
import { UnsavedWrites } from "./unsaved-writes.js";

/** Message types that are reserved for relays. */
const RESERVED = /^(welcome|p2p|(peer|room|relay|hypertoken):.*)$/;
const MESSAGE_EVENTS = ["message", "request", "progress", "missed"];
const MAX_BROADCAST = 5 << 20;
const REPORT_INTERVAL = 30_000;

/** After this many milliseconds without a relay, the other clients have seen this client leave. */
const ABSENCE_THRESHOLD = 30_000;

/** Implements the public API, and dispatches the relay's messages to the client's components. */
export class Client {
  id = null;
  room = null;
  sendLog = new SendLog(1);
  welcome = {};

  /** The client's id at its current relay. It changes with the relay, whereas `id` stays. */
  address = null;

  peers = new PeerList(this);
  presence = new Presence(this);
  reunions = new Reunions(this);
  unicasts = new Unicasts(this);
  state = new SharedState(this);
  unsaved = new UnsavedWrites(this);
  echoes = new Echoes(this);
  sleep = new Sleep(this);
  limits = new Limits();
  outbox = new Outbox();
  closer = new AbortController();

  #relay;
  #wantsDirect;
  #emit;
  #extension = null;
  #heldEvents = null;
  #peersToFlush = new Set();
  #isFlushScheduled = false;
  #isUnloading = false;
  #isLinksTurn = false;
  #lastError;
  #lastNewest = 0;
  #reportedAt = Date.now();
  #ticker;

  constructor(address, options, emit) {
    if (typeof options !== "object")
      throw new TypeError("The options are no object.");

    const { me = null, relays = [], direct = true } = options;
    this.#emit = emit;
    this.#wantsDirect = direct && "RTCPeerConnection" in globalThis;
    this.kept = new KeptRoom(this, options);
    this.presence.me = me;
    this.rooms = new Rooms(this, options);
    this.ready = this.rooms.ready;
    this.#relay = new RelayConnection([address, ...relays], options, this);
    this.#ticker = setInterval(() => this.#tick(), 1000);

    const on = (type, listener) => globalThis.addEventListener?.(type, listener, this.closer);
    const onDocument = (type, listener) => globalThis.document?.addEventListener?.(type, listener, this.closer);
    onDocument("freeze", () => this.#freeze());
    onDocument("resume", () => this.#thaw());
    on("pagehide", ({ persisted }) => this.#leavePage(persisted));
    on("pageshow", ({ persisted }) => persisted && this.#resume());
    on("visibilitychange", () => this.sleep.check());
    for (const type of ["online", "offline", "visibilitychange"])
      on(type, () => this.#relay.checkNow());
  }

  /** Whether the relay authorizes clients or validates their messages. If so, no traffic may bypass it. */
  get requiresAuth() { return this.welcome.isChecked === true; }

  get isOnline() { return this.#relay.isOpen && !this.kept.isReentering; }

  get canBeDirect() { return this.#wantsDirect && !this.requiresAuth; }

  /** Sends the pending messages, notifies the peers that this client is leaving, and disconnects. */
  close() {
    if (this.closer.signal.aborted)
      return;

    const error = this.#lastError = new Error("This client was closed.");
    this.closer.abort(error);
    clearInterval(this.#ticker);
    if (this.#relay.isLingering)
      this.#hangUp();
    else
      this.#sayGoodbye({});

    this.peers.end(error);
    this.room = null;
    this.kept.leave();
    this.presence.end();
    this.rooms.end(error);
    this.unsaved.abandon(error);
    this.outbox.clear(error);
  }

  async askRelay(message) {
    this.closer.signal.throwIfAborted();
    await this.post(JSON.stringify(message));
  }

  /** Lets hypertoken-channels.js use the connection. That module is built apart, so it cannot use the members with shortened names. */
  extend(extension) {
    if (this.#extension)
      throw new Error("This client has another copy of hypertoken-channels.js.");

    this.#extension = extension;
    return {
      signal: this.closer.signal,
      welcome: this.address && this.welcome,
      post: (text, write) => this.post(text, { write }),
      check: text => this.limits.check(text),
      raise: promise => this.report(promise),
    };
  }

  async send(id, type, payload = null, options) {
    const peer = this.#receiver(id);
    if (isBinary(payload) && !options?.newestOnly) {
      if (!peer?.version)
        throw new Error(`${id} takes no files.`);

      return sendFile(this, [peer], type, payload, { ...options, isBroadcast: false });
    }

    const message = options?.newestOnly ? { type, payload, newest: ++this.#lastNewest } : { type, payload };
    const text = textFor([peer], writeMessage(message), message);
    if (peer?.version && !options?.newestOnly)
      return peer.push(text);

    this.limits.check(text);
    if (!options?.newestOnly)
      await (!peer && this.kept.isInUse ? this.unicasts.send(id, text) : this.post(toPeer(id, text)));
    else if (!peer?.dataChannel?.sendNewest(text))
      await this.post(toPeer(peer?.address ?? id, text), { replaces: `${id} ${type}` });
  }

  async request(id, type, payload = null, { timeout = DEFAULT_TIMEOUT } = {}) {
    const peer = this.#receiver(id);

    // Server code is a member without a Peer. Without the member list, any other id may be one.
    if (!peer && (this.kept.list.find(id) || !this.kept.list.isWanted))
      return payloadOf(await this.unicasts.askServer(id, { type, payload }, timeout));
    if (!peer?.isUpToDate)
      throw new Error(`${id} takes no requests.`);

    return payloadOf(await peer.pendingRequests.ask({ type, payload }, timeout));
  }

  async broadcast(type, payload = null, options) {
    if (RESERVED.test(type))
      throw new TypeError(`'${type}' has a meaning for relays.`);

    const message = options?.newestOnly ? { type, payload, newest: ++this.#lastNewest, isBroadcast: true } : { type, payload };
    const written = isBinary(payload) && !options?.newestOnly ? null : writeMessage(message);
    if (written?.length > MAX_BROADCAST)
      throw new RangeError("This is too long for a broadcast. Make it a Blob.");

    // During a room change, the message is meant for the new room.
    if (this.rooms.isChanging)
      await this.rooms.waitForChange();

    this.closer.signal.throwIfAborted();
    if (!this.kept.access.mayPublish)
      throw new Error("This client may not broadcast here.");
    if (!written)
      return sendFile(this, this.#receiversOfFiles(), type, payload, { ...options, isBroadcast: true });

    const { sendLog, peers: { recipients } } = this;
    const text = textFor(recipients, written, message);
    this.limits.check(text);
    const item = options?.newestOnly ? null : sendLog.add(text);
    const direct = recipients.filter(peer => item ? peer.sendDirectly(item) : peer.dataChannel?.sendNewest(text)).map(peer => peer.address);
    const order = item ? { sendLog, number: sendLog.last } : { replaces: `${sendLog.stream} ${type}` };

    // Skip the relay only if everybody in the room has been reached directly.
    if (!this.room || direct.length === 0 || direct.length < Math.max(recipients.length, this.kept.size - 1))
      await this.post(item ?? text, { direct: JSON.stringify(direct), ...order });
  }

  /**
   * Raises an event, unless `holdMessagesUntil` defers it. A peer's other events wait behind its deferred messages, so that `left` does not
   * overtake them.
   */
  emit(type, detail) {
    if (this.#heldEvents && (MESSAGE_EVENTS.includes(type) || detail?.id && this.#heldEvents.some(([, held]) => held.from === detail.id)))
      this.#heldEvents.push([type, detail]);
    else
      this.#emit(type, detail);
  }

  /** Pages add listeners or clear their screen when the promise for a room resolves. So hold the room's first messages until then. */
  async holdMessagesUntil(synced) {
    const held = this.#heldEvents = this.#heldEvents?.splice(0) ?? [];
    await synced;
    await new Promise(resolve => setTimeout(resolve));
    if (this.#heldEvents === held)
      this.#heldEvents = null;

    held.forEach(([type, detail]) => this.closer.signal.aborted || this.#emit(type, detail));
  }

  /** Also reports a rejection as an event, because callers may ignore the promise. */
  report(promise) {
    promise.catch(error => error === this.#lastError || this.emit("error", this.#lastError = error));
    return promise;
  }

  post(text, more) {
    this.flushSoon();
    return this.outbox.add({ text, ...more });
  }

  /** Runs once a second, because an echo for each write would double a page's messages, and because an echo may get lost. */
  requestEchoIfAwaited() {
    if (this.unsaved.awaitsEcho)
      this.echoes.request("soon");
    if (this.sleep.isViewStale)
      this.echoes.request();
  }

  checkConnection() { this.#relay.checkNow(); }

  restartSession() { this.#relay.restartSession(); }

  scheduleSend(peer) {
    this.#peersToFlush.add(peer);
    this.flushSoon();
  }

  /** Flushes in a microtask, so that messages from one synchronous run are batched. */
  flushSoon() {
    if (this.#isFlushScheduled)
      return;

    this.#isFlushScheduled = true;
    queueMicrotask(() => {
      this.#isFlushScheduled = false;
      if (this.#relay.isLingering)
        return this.#sendLateEntries();

      // Send on the data channels. Peers without an open one stay in the set, for the relay.
      [...this.#peersToFlush].filter(peer => peer.flush()).forEach(peer => this.#peersToFlush.delete(peer));
      this.#relay.flush();
    });
  }

  /** Returns the next texts for the relay. The peers' Links and the Outbox take turns, so that a busy link does not hold up the rest. */
  next() {
    this.#isLinksTurn = !this.#isLinksTurn;
    return this.#isLinksTurn && this.#nextFrame() || this.#nextEntry() || this.#nextFrame();
  }

  /**
   * Handles the relay's welcome. `downtime` is the time since the last message from any relay. `wasConnected` means that the previous
   * connection has worked until now.
   */
  opened(welcome, downtime, wasConnected) {
    const hasMoved = this.address !== null && this.address !== welcome.peerId;
    this.welcome = welcome;
    this.limits.learn(welcome);
    this.address = welcome.peerId;

    // Keep the id if others will recognize it at the new address: friends (peers with exchanged keys), or a relay that keeps the room.
    if (this.peers.friends.length === 0 && !(this.kept.isInUse && welcome.key))
      [this.id, this.kept.key] = [this.address, welcome.key];
    if (hasMoved && downtime > ABSENCE_THRESHOLD)
      this.presence.resetRank();

    this.kept.opened();
    this.rooms.opened(Date.now() - downtime);
    this.peers.reconnect(hasMoved, wasConnected && Boolean(welcome.key));
    this.#extension?.onWelcome(welcome);
    this.emit("open", { id: this.id, address: this.address });
    this.flushSoon();
  }

  received(message) {
    const { type, fromPeerId, targetPeerId, payload } = message;
    if (fromPeerId && !targetPeerId && this.rooms.isOutside)
      return;

    if (fromPeerId === this.address && type === "p2p" && payload?.type === "hypertoken:echo")
      this.#handleEcho(payload);
    else if (fromPeerId)
      this.guard(fromPeerId, () => this.peers.receiveRelayed(message));
    else if (/^(peer|room):/.test(type))
      this.kept.received(message) || this.rooms.received(message);
    else if (type === "relay:ice")
      this.welcome.iceServers = message.iceServers;
    else if (message.cmd === "error")
      this.#handleError(message);
    else if (this.#extension && type?.startsWith("relay:channel-"))
      this.#extension.onNotice(message);
    else if (type?.startsWith("relay:"))
      this.emit("relay", message);
  }

  /** Runs a handler for untrusted input from another client, and reports exceptions as events. */
  guard(sender, handle) {
    try {
      handle();
    } catch (error) {
      this.emit("error", new Error(`${sender} has sent nonsense.`, { cause: error }));
    }
  }

  #handleEcho({ number, save }) {
    if (!number)
      return this.rooms.echoed();

    // A resumed session may bring an echo, although a refusal before it was lost with the old connection.
    if (this.kept.isReentering)
      return;

    if (save)
      this.unsaved.echoed(number);

    this.sleep.echoed(number);
  }

  #handleError({ message: reason, refusedType }) {
    if (refusedType !== undefined)
      this.emit("refused", { type: refusedType, reason });

    this.emit("error", new Error(reason));
  }

  /** Returns the Peer for an id, or undefined for an unknown client. */
  #receiver(id) {
    this.closer.signal.throwIfAborted();
    if (this.#isUnloading)
      throw new Error("This page has said goodbye to its peers. Broadcast, or write to the state.");
    if (!id || typeof id !== "string")
      throw new TypeError("The id of the peer is missing.");

    return this.kept.peerOf(id) ?? this.peers.find(id);
  }

  /** Returns the peers to which a file is broadcast. Each receiver confirms its parts, so all receivers must be known. */
  #receiversOfFiles() {
    const { isInUse, list } = this.kept;
    if (isInUse && !list.isWanted)
      throw new Error("A client without the member list cannot broadcast files.");

    list.all.forEach(({ id }) => this.kept.peerOf(id));
    return this.peers.recipients.filter(peer => peer.version);
  }

  /**
   * The page's own listeners for `pagehide` and `visibilitychange` may run after this one, and write. So the connection lingers: the
   * browser closes it when it unloads the page. The back/forward cache would keep it open, and other clients would still see the page in
   * the room. There it lingers only if `freeze` will tell when to close it.
   */
  #leavePage(isCached) {
    this.#sayGoodbye(isCached ? { room: this.room, mayReturn: true } : {}, !isCached || announcesFreezing());
    this.#isUnloading = !isCached;
    if (!isCached)
      setTimeout(() => this.close());
  }

  /** The browser answers the relay's pings for a frozen page. So the page stays a member and gets all messages, but has to give way. */
  #freeze() {
    if (this.#relay.isLingering)
      return this.#hangUp();

    this.presence.giveWay();
    if (!this.rooms.hasPendingRequest)
      this.#relay.sendAtOnce(this.#afterWrites(this.kept.takeProfile()));
  }

  #thaw() {
    this.presence.thaw();
    this.sleep.woke();
  }

  #hangUp() {
    this.#sendLateEntries();
    this.#relay.hangUp();
  }

  #sendLateEntries() {
    for (let texts; this.#relay.isOpen && (texts = this.#nextEntry());)
      this.#relay.sendAtOnce(texts);
  }

  #sayGoodbye(bye, lingers) {
    this.#peersToFlush.clear();
    const texts = [];
    for (let next; this.#relay.isOpen && (next = this.next());)
      texts.push(...next);

    // In a large room, the relay's notice is enough for members that have acknowledged everything.
    const needsBye = peer => peer.link && !peer.dormantSince && !(peer.isMember && peer.link.isIdle && this.kept.size > SMALL_GROUP + 1);
    this.peers.all.filter(needsBye).forEach(peer => texts.push(...peer.leave(bye)));
    this.#relay.close(texts, lingers);
    this.peers.all.forEach(peer => peer.dataChannel?.close({ isSilent: true }));
  }

  #resume() {
    this.presence.resetRank();
    this.#relay.reopen();
  }

  #nextFrame() {
    // Only when the client is in the room again do members know its new address, and does it know which writes were lost.
    if (this.kept.isReentering)
      return undefined;

    for (const peer of this.#peersToFlush) {
      this.#peersToFlush.delete(peer);
      const frame = peer.next(this.limits.frameLength);
      if (frame) {
        this.#peersToFlush.add(peer);

        // Without the member list, only the relay knows where a member is now.
        return this.#afterWrites(toPeer(peer.isMember && !this.kept.list.isWanted ? peer.id : peer.address, frame));
      }
    }
  }

  #nextEntry() {
    // Messages behind a room request are for the new room, so they wait for the response.
    if (this.rooms.hasPendingRequest)
      return undefined;

    // Clients without this module cannot read batched broadcasts. Outside rooms, such clients may be at any relay.
    const canBatch = this.room && this.peers.recipients.every(peer => peer.version);
    const entry = this.outbox.next(canBatch ? this.limits.frameLength : 0, this.kept.isInUse);
    return entry?.request ? this.rooms.ask(entry.request) : entry && this.#afterWrites(entry.write?.() ?? entry.text);
  }

  /** Puts the unsent writes before a text, so that no message overtakes them. Behind a room request, they would reach the wrong room. */
  #afterWrites(text) { return [...this.rooms.hasPendingRequest ? [] : this.kept.takeWrites(), text]; }

  /**
   * Runs the periodic work. Browsers throttle this timer to once a minute in a hidden page, so components compare times instead of counting
   * ticks.
   */
  #tick() {
    const now = Date.now();
    this.sleep.check();
    this.peers.tick(now);
    this.rooms.tick(now);
    this.kept.list.tick(now);
    this.unicasts.tick();
    this.state.fetch();
    this.state.pruneDeletions();
    this.presence.update();
    this.#relay.check(this.presence.isSenior && this.sleep.isViewStale);
    this.requestEchoIfAwaited();

    // Only a relay whose welcome has the field `rateLimit` understands the two messages below.
    if (Math.abs(now - this.#reportedAt) < REPORT_INTERVAL || !this.#relay.isOpen || !("rateLimit" in this.welcome))
      return;

    // The relay counts paths, and gives out new passwords for TURN servers.
    this.#reportedAt = now;
    this.post(JSON.stringify({ type: "relay:paths", payload: this.peers.countPaths() }));
    this.post('{"type":"relay:ice"}');
  }
}
