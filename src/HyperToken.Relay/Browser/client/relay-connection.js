import { Dialer } from "./dialer.js";
import { joinParts, KEEP_ALIVE } from "./parts.js";
import { ECHO, MAX_IN_FLIGHT, DEFAULT_TIMEOUT, toPeer } from "./shared.js";

/** The time-out for an echo (a message to this client itself) in milliseconds after the network or the page's visibility has changed. */
const QUICK_ECHO_TIMEOUT = 2000;

/** The WebSocket to a relay. It observes the relay's rate limit, and reconnects after a failure. */
export class RelayConnection {
  /** Whether the connection stays open after its final messages, until `hangUp` or until the browser ends the page. */
  isLingering = false;

  #client;
  #dialer;
  #socket = null;
  #peerId = null;
  #openedAt = 0;
  #lastReceivedAt = Date.now();
  #interval = 0;
  #burst = 0;
  #nextSendAt = -Infinity;
  #flushTimer = null;
  #echoTimer = null;

  /** The messages to send before closing. Null until `close` is called. */
  #finalMessages = null;

  constructor(addresses, options, client) {
    this.#client = client;
    this.#dialer = new Dialer(addresses, options, client, (socket, welcome) => this.#opened(socket, welcome));
    this.#dialer.dialNow();
  }

  get isOpen() { return this.#socket !== null; }

  flush() {
    while (this.isOpen) {
      const delay = this.#socket.bufferedAmount > MAX_IN_FLIGHT ? 50 : this.#nextSendAt - performance.now();
      if (delay > 0) {
        this.#flushTimer ??= setTimeout(() => { this.#flushTimer = null; this.flush(); }, delay);
        return;
      }

      const texts = this.#finalMessages?.splice(0, 1) ?? this.#client.next();
      if (!texts)
        return;

      if (texts.length === 0)
        return this.isLingering ? undefined : this.#drop(1000);

      this.sendAtOnce(texts);
    }
  }

  /** Bypasses the queues and the rate limit. A page whose timers are about to stop cannot wait for them. */
  sendAtOnce(texts) {
    if (this.isOpen)
      texts.filter(Boolean).forEach(text => this.#send(text));
  }

  close(texts, lingers = false) {
    this.#dialer.stop();
    this.isLingering = lingers;
    this.#finalMessages = texts;
    if (!this.isOpen)
      return;

    this.#socket.onmessage = this.#socket.onclose = null;
    this.#recordActivity();

    // A page that is unloading cannot wait, so allow a full burst at once.
    this.#nextSendAt = -Infinity;
    this.flush();
  }

  hangUp() { this.close(this.#finalMessages); }

  /** Connects again after `close`. */
  reopen() {
    this.#drop(1000);
    this.isLingering = false;
    this.#finalMessages = null;
    this.#client.emit("away");
    this.#dialer.dialNow();
  }

  /** Ends the session, so that nothing of it reaches the client any more, and begins a new one. */
  restartSession() {
    this.#dialer.renewSessions();
    if (this.#finalMessages)
      return;

    if (this.isOpen)
      this.reopen();
    else
      this.#dialer.dialNow();
  }

  /** Browsers may not notice a dead connection, so this asks for an echo after a silence, or after a short one if it is urgent. */
  check(isUrgent) {
    const now = Date.now();
    const timeout = isUrgent ? QUICK_ECHO_TIMEOUT : DEFAULT_TIMEOUT;
    if (this.isOpen && now - this.#openedAt > DEFAULT_TIMEOUT)
      this.#dialer.resetBackOff();
    if (this.isOpen && !this.#finalMessages && !this.#echoTimer && Math.abs(now - this.#lastReceivedAt) > timeout)
      this.#requestEcho(timeout);
  }

  /** Probes or dials at once, after an event that may have broken or restored connectivity. */
  checkNow() {
    if (this.#finalMessages)
      return;

    if (this.isOpen)
      this.#requestEcho(QUICK_ECHO_TIMEOUT);
    else
      this.#dialer.dialNow();
  }

  #requestEcho(timeout) {
    clearTimeout(this.#echoTimer);
    this.#echoTimer = setTimeout(() => this.#disconnected("", true), timeout);
    this.#send(toPeer(this.#peerId, ECHO));
  }

  #send(text) {
    this.#nextSendAt = Math.max(this.#nextSendAt, performance.now() - this.#burst * this.#interval) + this.#interval;
    this.#socket.send(text);
  }

  #opened(socket, welcome) {
    // A client that moves has kept its old connection until now.
    const wasConnected = this.isOpen;
    this.#drop(4000);

    const { peerId, rateLimit = { maxMessages: 100, windowMs: 1000 }, relays = [] } = welcome;
    const downtime = Date.now() - this.#lastReceivedAt;
    socket.onmessage = joinParts(text => this.#received(text));
    socket.onclose = ({ reason }) => this.#disconnected(reason, false);
    this.#socket = socket;
    this.#peerId = peerId;
    this.#openedAt = this.#lastReceivedAt = Date.now();

    // Use only two thirds of the rate limit, as the network may bunch messages.
    this.#interval = rateLimit ? rateLimit.windowMs / rateLimit.maxMessages * 1.5 : 0;
    this.#burst = rateLimit ? Math.min(16, Math.max(0, rateLimit.maxMessages / 3 - 2)) : 0;
    this.#nextSendAt = -Infinity;
    this.#client.sleep.heardRelay();
    this.#client.opened(welcome, downtime, wasConnected);
    this.#dialer.addAdvertised(relays);
  }

  #received(text) {
    const message = JSON.parse(text);
    this.#client.sleep.heardRelay();
    this.#recordActivity();
    if (message.maxBytes && !message.fromPeerId)
      this.#client.limits.learn(message);

    if (text === KEEP_ALIVE)
      this.#client.rooms.restartTimeout();
    else if (message.type === "relay:relays" && !message.fromPeerId)
      this.#dialer.addAdvertised(message.relays);
    else if (message.type === "relay:move" && !message.fromPeerId)
      this.#dialer.dialOthers();
    else if (message.type === "relay:token" && !message.fromPeerId)
      this.#renewToken(this.#socket);
    else
      this.#client.received(message);
  }

  /** Bypasses the outbox, where the token could wait until the old one has expired, or go to a relay that has not asked for it. */
  async #renewToken(socket) {
    const token = await this.#dialer.fetchToken();
    if (token && socket === this.#socket)
      this.#send(JSON.stringify({ type: "relay:token", token }));
  }

  #recordActivity() {
    clearTimeout(this.#echoTimer);
    this.#echoTimer = null;
    this.#lastReceivedAt = Date.now();
  }

  /** Redials: at once after a time-out, otherwise with back-off and jitter, because a closing relay loses all its clients together. */
  #disconnected(reason, hasTimedOut) {
    this.#drop(4000);
    if (this.#finalMessages)
      return;

    if (hasTimedOut)
      this.#dialer.dialNow();
    else
      this.#dialer.dialSoon();

    if (reason)
      this.#client.emit("error", new Error(reason));

    this.#client.emit("away");
  }

  /** Closes the socket. The code 1000 ends the session. After any other code, the client may resume. */
  #drop(code) {
    const socket = this.#socket;
    clearTimeout(this.#flushTimer);
    clearTimeout(this.#echoTimer);
    this.#socket = this.#flushTimer = this.#echoTimer = null;
    if (socket) {
      // A ForwardingSocket delivers its held messages while it closes, so `onmessage` is removed last.
      socket.onclose = null;
      socket.close(code);
      socket.onmessage = null;
    }
  }
}
