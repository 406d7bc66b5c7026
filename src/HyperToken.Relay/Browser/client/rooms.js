import { SendLog } from "./broadcasts.js";
import { ECHO, ignore, MAX_PENDING, DEFAULT_TIMEOUT, toPeer } from "./shared.js";

const MAX_CODE = 64;

/** Sends room requests to the relay, one at a time, and handles its join and leave notices. */
export class Rooms {
  #client;
  #initialRoom;
  #exactName;
  #lostAt = 0;
  #entered;
  #change;
  #waitingCount = 0;
  #request = null;

  /** While a request is pending: the versions of the members that the relay has listed, by address. */
  #members = null;
  #ownAddresses = new Set();

  /** Whether a new connection has yet to enter the room. Until then it receives the broadcasts of the lobby (outside rooms). */
  isOutside = false;

  /** Whether the client's room, or the lobby, has refused it. It then is in neither, until the page asks again. */
  isRefused = false;

  constructor(client, { room = null, exactRoom = null }) {
    if (room !== null && exactRoom !== null)
      throw new TypeError("Name either room or exactRoom.");

    this.#client = client;
    this.#initialRoom = (room ?? exactRoom) === null ? null : toCode(room ?? exactRoom, exactRoom !== null);
    this.#exactName = exactRoom;
    this.ready = this.#trackChange(new Promise((resolve, reject) => this.#entered = { resolve, reject }));
  }

  get hasPendingRequest() { return this.#request !== null; }

  get isChanging() { return this.#change !== null; }

  /** The room that a new connection enters, if any. */
  get next() { return this.#client.room ?? this.#initialRoom; }

  change(type, code, options) { return this.#trackChange(this.#queue(this.#change, type, code, options)); }

  waitForChange() {
    if (this.#waitingCount === MAX_PENDING)
      throw new Error("Too much data is queued for the room.");

    this.#waitingCount++;
    return this.#change;
  }

  /** On a new connection, requests the client's previous or initial room. */
  opened(lostAt) {
    const { address, outbox } = this.#client;
    const room = this.next;
    this.#lostAt = Math.min(this.#lostAt || Infinity, lostAt);
    this.#members = new Map();
    this.isOutside = Boolean(room) && (this.isOutside || !this.#ownAddresses.has(address));
    this.#ownAddresses.add(address);
    if (this.#request?.isManual)
      outbox.addFirst(this.#request);

    this.#request = null;
    const [resolve, reject] = [this.#entered.resolve, error => this.#joinFailed(error)];
    outbox.addFirst({ type: room && "room:join", room, name: this.#exactName, create: true, resolve, reject });
  }

  /**
   * Makes a request the pending one, and returns its texts. The relay lists the members before its response; an echo to this client marks
   * where that list begins. A request without a type stays in the lobby, and sends only the echo.
   */
  ask(request) {
    request.waitingSince = Date.now();
    this.#request = request;
    const { address, kept, room: current } = this.#client;
    const { type, room, name, create } = request;
    const member = type && type !== "room:leave" ? kept.describe(room?.trim().toUpperCase() === current) : undefined;
    const more = member && { member, name: name?.normalize() };
    return [toPeer(address, ECHO), type && JSON.stringify({ type, payload: { roomCode: room }, create, ...more })];
  }

  echoed() {
    if (this.#request?.type) {
      // The relay handles messages in order, so its next room response is for this request.
      this.#request.isNext = true;
      this.#members = new Map();
    } else if (this.#request) {
      this.#handleResponse({});
    }
  }

  received(message) {
    const { type, peerId } = message;
    const { peers } = this.#client;
    if (type === "peer:joined" && !this.#ownAddresses.has(peerId)) {
      if (this.#members)
        this.#members.set(peerId, message);
      else
        peers.addAnnounced(message);
    } else if (type === "peer:left") {
      this.#members?.delete(peerId);
      peers.left(peerId);
    } else if (type.startsWith("room:") && this.#request?.isNext) {
      this.#handleResponse(message);
    }
  }

  /** On a slow line, the request or its response may be behind a long message, or be one. */
  restartTimeout() {
    if (this.#request)
      this.#request.waitingSince = Date.now();
  }

  /** Times out the page's own requests only. The automatic request after a new connection keeps waiting. */
  tick(now) {
    if (!this.#request?.isManual || now - this.#request.waitingSince <= DEFAULT_TIMEOUT)
      return;

    this.#handleResponse({ type: "room:error" });

    // The relay may still move this session to the other room. A new session enters the client's room before it sends anything else.
    this.#client.restartSession();
  }

  end(error) {
    this.#entered.reject(error);
    this.#request?.reject(error);
  }

  async #queue(before, type, code, { create = undefined, exact = false } = {}) {
    const room = code && toCode(code, exact);
    await before?.catch(ignore);
    this.#client.closer.signal.throwIfAborted();
    const request = { isManual: true, type, room, name: exact ? code : null, create };
    return new Promise((resolve, reject) => this.#client.post("", { request: { ...request, resolve, reject } }));
  }

  /** Tracks a room change, so that broadcasts wait for it. The returned promise also waits for the members and the state. */
  #trackChange(change) {
    const done = () => {
      this.#waitingCount = 0;
      if (this.#change === change)
        this.#change = null;
    };
    this.#change = change;
    change.then(done, done);
    return this.#client.report(change.then(async room => {
      if (room)
        await this.#client.presence.synced;

      return room;
    }));
  }

  #handleResponse(response) {
    const { type = "", roomCode = null, message = "" } = response;
    const request = this.#request;
    const members = this.#members;
    this.#request = this.#members = null;
    this.isOutside = false;
    this.#client.flushSoon();
    if (type === "room:error" && request.room?.length > MAX_CODE)
      return request.reject(new Error(`The code of a room can have ${MAX_CODE} characters. An exactRoom can have more.`));
    if (type === "room:error")
      return request.reject(new Error(message ? `${message}: ${request.room}` : "The relay does not answer."));

    this.#exactName = request.name;
    if (request.type)
      this.isRefused = message !== "";

    this.#enter(roomCode, members, response);
    if (roomCode && this.isChanging)
      this.#client.holdMessagesUntil(this.#client.presence.synced);

    request.resolve(roomCode);
  }

  #enter(room, members, response) {
    const client = this.#client;
    if (room !== client.room) {
      // Keep state that the page wrote before entering its first room: it is meant for that room.
      if (!this.#initialRoom)
        client.state.clear();

      client.presence.resetRank();
      client.kept.leave();
      client.peers.leaveRoom(room);
      client.room = room;
      client.sendLog = new SendLog(client.sendLog.stream + 1);
    }

    this.#initialRoom = null;
    client.kept.enter(response, this.#lostAt);
    this.#lostAt = 0;
    client.peers.applyClientList(members);
    client.presence.beginSync();
    client.kept.releaseLetters();
    client.requestEchoIfAwaited();
  }

  /** Drops the queued messages, because they were meant for the room and must not reach the lobby. */
  #joinFailed(error) {
    this.isRefused = true;
    this.#client.outbox.clear(error);
    this.#enter(null, new Map(), {});
    this.#entered.reject(error);
    this.#client.report(Promise.reject(error));
  }
}

function toCode(room, isExact) {
  if (!room || typeof room !== "string")
    throw new TypeError("The code of a room is a text that is not empty.");

  // People may type a code without its hyphen.
  if (!isExact)
    return room.replace(/^(\w{4}) ?(\w{4})$/, "$1-$2");

  // Relays convert codes to upper case, so send the FNV-1a hash of the name. Pages without HTTPS have no SHA-256.
  let hash = BigInt("0x6c62272e07bb014262b821756295c58d");
  for (const byte of new TextEncoder().encode(room.normalize()))
    hash = BigInt.asUintN(128, (hash ^ BigInt(byte)) * ((1n << 88n) + 315n));

  return `X-${hash.toString(16).toUpperCase()}`;
}
