import { askForParts } from "./parts.js";
import { ignore, DEFAULT_TIMEOUT, randomText, VERSION } from "./shared.js";

const MAX_RELAYS = 16;

/** A load balancer may lead a moving client back to its own relay, which refuses it. So one round is not enough. */
const ROUNDS_TO_MOVE = 4;

/** Most web servers and proxies refuse a header of over 8 KiB, with a response that pages cannot read. */
const SAFE_TOKEN_LENGTH = 8000;

// Times in milliseconds.
const MIN_BACK_OFF = 500;
const MAX_BACK_OFF = 30_000;
const ATTEMPT_DELAY = 1000;

/** After a failure, the next relay may be busy taking over the failed one's clients. Dialling a third would double that work. */
const BUSY_ATTEMPT_DELAY = 4000;
const CONNECT_TIMEOUT = 20_000;

const TOKEN_IS_LOST = "has not got the token. Update the relay, and let a class in the option WebSocket pass on both of its arguments.";

/** The value in the URL only lets a load balancer lead the client back to its relay. Proxies log it, so it resumes nothing. */
function renewSession(relay) {
  relay.sessionSecret = randomText();
  relay.url.searchParams.set("hypertoken-session", randomText());
}

/** Escapes the characters that the name of a subprotocol cannot have. */
const escapeOffer = text => encodeURIComponent(text).replaceAll("(", "%28").replaceAll(")", "%29");

/**
 * Finds a relay that responds. Each round starts with the last relay, which has this client's session. Then come the configured relays, and
 * then the advertised ones. An unresponsive address delays the next attempt by seconds only.
 */
export class Dialer {
  #client;
  #tokenProvider;
  #token;
  #round = 0;
  #Socket;
  #onWelcome;
  #relays = [];
  #lastRelay = null;
  #untried = [];
  #failures = 0;
  #backOff = MIN_BACK_OFF;
  #timer;

  /** The rounds that are left to find another relay while the connection still works. Null unless the client is moving. */
  #roundsToMove = null;

  constructor(addresses, { token, WebSocket = globalThis.WebSocket }, client, onWelcome) {
    this.#client = client;
    [this.#tokenProvider, this.#token] = typeof token === "function" ? [token] : [null, token];
    this.#Socket = WebSocket;
    this.#onWelcome = onWelcome;
    addresses.forEach(address => this.#add(address, true));
  }

  /** Adds the addresses that a relay has advertised. An HTTPS page can use unencrypted addresses only at localhost. */
  addAdvertised(addresses) {
    const usable = globalThis.location?.protocol === "https:" ? /^wss:|^ws:\/\/(localhost|127\.0\.0\.1)[:/]/ : /^wss?:/;
    addresses.filter(address => usable.test(address)).forEach(address => this.#add(address, false));
  }

  /** Dials at once, and cancels pending attempts, which may have begun on a network that is gone. */
  dialNow() {
    this.stop();
    this.resetBackOff();
    this.#beginRound();
  }

  dialSoon() {
    this.#roundsToMove = null;
    this.#scheduleRound();
  }

  /** Looks for another relay while the connection still works. A failure is no error, because the client can stay. */
  dialOthers() {
    this.stop();
    this.#roundsToMove = ROUNDS_TO_MOVE;
    this.#beginRound();
  }

  /** Calls the page's function for tokens. A failure is reported, and yields no token. */
  fetchToken() { return Promise.resolve().then(this.#tokenProvider).catch(error => this.#client.emit("error", error)); }

  /** Makes the next connection a new one for every relay, instead of resuming an earlier one. */
  renewSessions() { this.#relays.forEach(renewSession); }

  resetBackOff() { this.#backOff = MIN_BACK_OFF; }

  stop() {
    this.#round++;
    this.#roundsToMove = null;
    clearTimeout(this.#timer);
    this.#relays.forEach(relay => this.#endAttempt(relay)?.close(1000));
  }

  get #isMoving() { return this.#roundsToMove !== null; }

  #scheduleRound() {
    this.#schedule(this.#backOff * (0.5 + Math.random()), () => this.#beginRound());
    this.#backOff = Math.min(this.#backOff * 2, MAX_BACK_OFF);
  }

  /**
   * Adds a relay. Each gets a different session (the secret for resuming), because knowing a session is enough to impersonate the client.
   */
  #add(address, isGiven) {
    if (!/^(ws|http)s?:/i.test(address))
      throw new TypeError(`${address} is not the address of a relay.`);

    const url = new URL(address);
    url.protocol = url.protocol.replace("http", "ws");
    const { href } = url;
    if (this.#relays.some(relay => relay.href === href))
      return;

    const added = { href, url, isGiven };
    renewSession(added);

    // The most recently advertised relays are the most likely to be alive.
    const given = this.#relays.filter(relay => relay.isGiven).length;
    this.#relays.splice(given, 0, added);
    this.#relays.splice(given + MAX_RELAYS).forEach(relay => this.#endAttempt(relay)?.close(1000));
  }

  /** Starts to try all relays in turn. Tokens expire, so a page may give a function that returns a new one. */
  async #beginRound() {
    const round = ++this.#round;
    if (this.#tokenProvider) {
      this.#schedule(CONNECT_TIMEOUT, () => this.#beginRound());
      this.#token = await this.fetchToken();
      if (round !== this.#round)
        return;
    }

    // A moving client tries its own address too, which may be that of a load balancer.
    const others = this.#relays.filter(relay => relay !== this.#lastRelay);
    const order = this.#isMoving ? [...others, this.#lastRelay] : [this.#lastRelay, ...others];
    this.#untried = order.filter(relay => this.#relays.includes(relay) && !relay.socket);
    this.#tryNext();
  }

  #tryNext(delay = ATTEMPT_DELAY) {
    const relay = this.#untried.shift();
    if (this.#untried.length > 0)
      this.#schedule(this.#lastRelay ? delay : DEFAULT_TIMEOUT, () => this.#tryNext());
    else if (!this.#isMoving || --this.#roundsToMove > 0)
      this.#scheduleRound();
    else
      clearTimeout(this.#timer);

    if (relay)
      this.#try(relay);
  }

  #try(relay) {
    const { searchParams } = relay.url;

    // VERSION + 1 tells peers to wait for this client's profile.
    searchParams.set("hypertoken-client", VERSION + Number(this.#client.presence.me !== null));
    searchParams.set("hypertoken-start", this.#client.rooms.next || this.#client.rooms.isRefused ? "room" : "lobby");

    // A relay that has not joined its network sends the page on, until all others have failed too.
    searchParams.set("hypertoken-others", Number(this.#isMoving || this.#failures < this.#relays.length - 1));
    searchParams.set("hypertoken-moving", Number(this.#isMoving));
    searchParams.set("hypertoken-offers", 1);
    if (this.#tokenProvider)
      searchParams.set("hypertoken-renews", 1);

    try {
      if (!this.#Socket)
        throw new Error('There is no WebSocket. Pass a class such as that of the package "ws" as the option WebSocket.');

      // A page's own class may read the messages. It inherits or lacks the constants of a WebSocket, and decides itself about parts.
      if (this.#Socket === globalThis.WebSocket || Object.hasOwn(this.#Socket, "OPEN"))
        askForParts(relay.url);

      const socket = relay.socket = new this.#Socket(relay.url.href, this.#offersFor(relay));
      relay.timer = setTimeout(() => this.#failed(relay), CONNECT_TIMEOUT);
      socket.onerror = ignore;
      socket.onclose = ({ reason }) => this.#failed(relay, reason);
      socket.onmessage = ({ data }) => this.#welcomed(relay, JSON.parse(data));
    } catch ({ message }) {
      // The page may not have added its listeners yet.
      queueMicrotask(() => this.#failed(relay, message));
    }
  }

  /** Secrets travel as subprotocols, the only header that a page can set. The relay's response repeats the first, which has none. */
  #offersFor(relay) {
    const offers = ["hypertoken", `hypertoken-session.${escapeOffer(relay.sessionSecret)}`];
    if (this.#token)
      offers.push(`hypertoken-token.${escapeOffer(this.#token)}`);

    return offers;
  }

  #welcomed(relay, welcome) {
    // Without the token, the access check would refuse the room, which is final. Another relay may get the token.
    relay.hasMissedToken = Boolean(this.#token && welcome.isChecked && !welcome.hasToken);
    if (relay.hasMissedToken)
      return this.#failed(relay);

    const socket = this.#endAttempt(relay);
    this.stop();
    relay.hasWelcomed = true;
    this.#lastRelay = relay;
    this.#failures = 0;
    this.#onWelcome(socket, welcome);
  }

  #failed(relay, reason) {
    this.#endAttempt(relay)?.close(1000);
    if (this.#client.closer.signal.aborted)
      return;

    // There is no session to resume, and a load balancer should not lead to the same relay for ever.
    if (!relay.hasWelcomed)
      renewSession(relay);

    if (this.#untried.length > 0)
      this.#tryNext(BUSY_ATTEMPT_DELAY);
    if (this.#isMoving)
      return;

    if (reason)
      this.#client.emit("error", new Error(reason));
    else if (++this.#failures === this.#relays.length + 1)
      this.#reportFailure(relay);
  }

  /** Reports why no relay accepts the client. Some may be down while another refuses it, so all are asked. */
  async #reportFailure(last) {
    const relays = [...new Set([this.#lastRelay ?? this.#relays[0], ...this.#relays])];
    const refusals = await Promise.all(relays.map(relay => refusalOf(relay, this.#token).catch(() => null)));
    const hint = this.#token?.length > SAFE_TOKEN_LENGTH ? "The token may be too long. " : "";
    if (this.#failures > 0 && !this.#client.closer.signal.aborted)
      this.#client.emit("error", new Error(refusals.find(Boolean) ?? `${hint}No relay answers. The last was ${last.href}.`));
  }

  /** Stops watching an attempt, and returns its socket. */
  #endAttempt(relay) {
    const { socket, timer } = relay;
    clearTimeout(timer);
    relay.socket = null;
    if (socket)
      socket.onclose = socket.onmessage = null;

    return socket;
  }

  #schedule(delay, action) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(action, delay);
  }
}

/** Returns why a relay refuses the client, if it does. Browsers do not say why a WebSocket has failed, but they do for a plain request. */
async function refusalOf({ url, href, hasMissedToken }, token) {
  const relay = `The relay at ${href.replace(/\?.*/, "")}`;
  if (hasMissedToken)
    return `${relay} ${TOKEN_IS_LOST}`;

  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  const response = await fetch(url.href.replace("ws", "http"), { headers, signal: AbortSignal.timeout(DEFAULT_TIMEOUT / 5) });
  const cause = await response.text();
  if (response.status === 401)
    return `${relay} wants a token, and this client has none or a wrong one. ${cause}`;

  // A proxy whose relay is down responds with 503 too, usually in HTML.
  if ([403, 429, 503].includes(response.status) && response.headers.get("content-type") === "text/plain")
    return `${relay} refuses this client. ${cause}`;
}
