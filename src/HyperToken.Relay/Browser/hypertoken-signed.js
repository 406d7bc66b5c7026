// Extends the client of hypertoken.js with a key: it signs its messages, verifies signed messages, and makes and finds claims.
// hypertoken-signed.d.ts describes each member, docs/reference/protocol.md the signed messages and the claims.
import { HyperToken as Client } from "./hypertoken.js";

const CURVE = { name: "ECDSA", namedCurve: "P-256" };
const ALGORITHM = { name: "ECDSA", hash: "SHA-256" };

/** The length of a public key in base64. */
const KEY_LENGTH = 124;
const MAX_KEYS = 100;

/** The field of a payload that holds a signed message. */
const SIGNED = "hypertoken:signed";

/** A signature is valid for ten minutes, so that a message cannot be replayed much later. */
const SIGNATURE_LIFETIME = 600_000;
const MAX_SEEN = 10_000;
const MAX_ID_LENGTH = 100;
const MAX_CHECKS = 10_000;
const MAX_PENDING = 10_000;

/** In bytes. */
const MAX_VALUE = 4096;

/** A relay accepts this many concurrent requests from a client. */
const MAX_REQUESTS = 8;

// Times in milliseconds.
const RESPONSE_TIMEOUT = 40_000;
const CLOSE_TIMEOUT = 1000;
const CLOCK_TOLERANCE = 10_000;

export class HyperToken extends Client {
  #key;
  #publicKey;

  // Signing is asynchronous. These chains keep calls in order, so that a message after a room change is signed for the new room.
  #lastCall = Promise.resolve();
  #lastChange = Promise.resolve();
  #pendingCalls = 0;
  #pendingChanges = 0;

  #lastEvent = Promise.resolve();
  #pendingChecks = 0;
  #seen = new Set();

  /** All ids by which others may know this client. */
  #ids = new Set();

  #requests = new Requests(message => this.askRelay(message));

  /** Whether the page listens for contradictions (conflicting claims for one key), and whether the subscription request is pending. */
  #hasListener = false;
  #isSubscribing = false;

  constructor(address, options = {}) {
    if (!globalThis.crypto?.subtle)
      throw new Error("Browsers have signatures only on pages with HTTPS, and at localhost.");

    const { key } = options;
    if (key && !(key.publicKey && key.privateKey?.algorithm.namedCurve === CURVE.namedCurve))
      throw new TypeError("The key is not one of createKey or loadKey.");

    super(address, options);
    this.#key = key;
    if (key) {
      this.#publicKey = exportKey(key).then(toBase64);
      this.#changeRoom(() => this.ready);
    }
  }

  broadcast(type, payload, options) {
    return this.#signAndSend(type, payload, () => this.room, signed => super.broadcast(type, signed, options));
  }

  send(id, type, payload, options) {
    return this.#signAndSend(type, payload, () => id, signed => super.send(id, type, signed, options));
  }

  createRoom() { return this.#changeRoom(() => super.createRoom()); }

  joinRoom(...room) { return this.#changeRoom(() => super.joinRoom(...room)); }

  leaveRoom() { return this.#changeRoom(() => super.leaveRoom()); }

  close() {
    const close = () => {
      super.close();
      this.#requests.end(new Error("This client was closed."));
    };
    if (this.#pendingCalls === 0)
      return close();

    // Wait for pending messages to be signed. The time-out covers the case that there is no connection.
    this.#lastCall = Promise.race([this.#lastCall, new Promise(resolve => setTimeout(resolve, CLOSE_TIMEOUT))]).then(close);
  }

  async claim(key, value, until, author = this.#key) {
    if (!author)
      throw new TypeError("A claim needs the key of its author.");

    const [hash, publicKey] = await Promise.all([keyOf(key), exportKey(author)]);
    const claim = { key: hash, value: toBytes(value).slice(), until: Math.floor(until / 1000), publicKey };
    if (claim.value.length > MAX_VALUE)
      throw new RangeError(`The value of a claim can have ${MAX_VALUE} bytes.`);
    if (!(claim.until >= 0))
      throw new TypeError("The end of a claim is a date.");

    const signature = await sign(author, await signedBytes(claim));
    const texts = { value: toBase64(claim.value), publicKey: toBase64(publicKey), signature: toBase64(signature) };
    const own = { author: await authorOf(author), bytes: claim.value };
    return this.#queryKeepers(hash, { type: "relay:claim", claim: { ...claim, ...texts } }, own);
  }

  async findClaim(key) {
    const hash = await keyOf(key);
    return this.#queryKeepers(hash, { type: "relay:find", key: hash });
  }

  addEventListener(type, ...listener) {
    super.addEventListener(type, ...listener);
    if (type === "contradiction" && !this.#hasListener) {
      this.#hasListener = true;
      this.#subscribe();
    }
  }

  /** Messages wait until their signatures are checked, and all later events wait for them. */
  dispatchEvent(event) {
    // The base constructor may raise an error event before these fields exist.
    if (!(#key in this))
      return super.dispatchEvent(event);

    const { type, detail } = event;
    if (type === "relay" && detail.type === "relay:contradiction")
      this.#receiveContradiction(detail).catch(error => this.#emit("error", error));
    else if (type === "relay")
      this.#requests.handleResponse(detail);
    if (type === "open")
      this.#opened(detail);

    const check = type === "message" ? this.#check(detail) : null;
    if (!check && this.#pendingChecks === 0)
      return super.dispatchEvent(event);

    this.#pendingChecks++;
    this.#lastEvent = Promise.all([check, this.#lastEvent]).then(() => {
      this.#pendingChecks--;
      super.dispatchEvent(event);
    });
    return true;
  }

  #changeRoom(change) {
    if (!this.#key)
      return change();

    const done = this.#lastCall.then(change);
    this.#pendingChanges++;
    this.#lastChange = this.#enqueue(done).then(() => { this.#pendingChanges--; });
    return done;
  }

  #signAndSend(type, payload = null, findReceiver, send) {
    if (!this.#key)
      return send(payload);

    // Bound the queue, because there may never be a connection.
    if (this.#pendingChanges > 0 && this.#pendingCalls > MAX_PENDING) {
      const failed = Promise.reject(new Error("Too much data is queued for the room."));
      failed.catch(error => this.#emit("error", error));
      return failed;
    }

    let text;
    try {
      text = isBinary(payload) ? undefined : JSON.stringify(payload);
    } catch {
      // The base class fails on the same payload, and reports the error.
    }

    const signed = text === undefined ? payload : this.#lastChange.then(() => this.#sign({ type, to: findReceiver() }, text));
    const ready = this.#lastCall.then(() => signed);
    const done = ready.then(send);
    this.#enqueue(ready);

    // Callers may ignore this promise. The client also reports failures as events.
    done.catch(() => { });
    return done;
  }

  /** Lets the next call wait for this one. */
  #enqueue(call) {
    const end = () => { this.#pendingCalls--; };
    this.#pendingCalls++;
    return this.#lastCall = call.then(end, end);
  }

  async #sign(head, payload) {
    const header = { ...head, at: Date.now(), id: crypto.randomUUID() };
    const text = `${JSON.stringify(header).slice(0, -1)},"payload":${payload}}`;
    const [publicKey, signature] = await Promise.all([this.#publicKey, sign(this.#key, messageBytes(text))]);
    return { [SIGNED]: text, publicKey, signature: toBase64(signature) };
  }

  /** Unwraps a message. Returns a promise that sets `author` after verification, or null if there is nothing to verify. */
  #check(message) {
    message.author = null;
    const envelope = message.payload;
    let signed;
    try {
      signed = JSON.parse(envelope[SIGNED]);
      message.payload = signed.payload;
    } catch {
      return null;
    }

    const { type, to, at, id } = signed;
    const matchesContext = type === message.type && (message.isBroadcast ? to === this.room : this.#ids.has(to));

    // Signed fields are still untrusted. Converting an object to a string may throw, and long ids would fill the memory.
    const isWellFormed = typeof at === "number" && typeof id === "string" && id.length <= MAX_ID_LENGTH;
    if (!matchesContext || !isWellFormed || !(Math.abs(Date.now() - at) < SIGNATURE_LIFETIME) || this.#pendingChecks >= MAX_CHECKS)
      return null;

    return verify(envelope, messageBytes(envelope[SIGNED])).then(author => {
      const name = `${author} ${id}`;
      if (!author || this.#seen.has(name))
        return;

      message.author = author;
      this.#seen.add(name);
      if (this.#seen.size > MAX_SEEN)
        this.#seen.delete(this.#seen.values().next().value);
    });
  }

  #opened({ id, address }) {
    this.#ids.add(id).add(address);
    this.#requests.resendAll();
    if (this.#hasListener && !this.#isSubscribing)
      this.#subscribe();
  }

  #subscribe() {
    this.#isSubscribing = true;
    this.#requests.ask({ type: "relay:contradictions" })
      .catch(error => this.#emit("error", error))
      .finally(() => { this.#isSubscribing = false; });
  }

  async #queryKeepers(key, message, own) {
    const response = await this.#requests.ask(message);
    const { keepers, answers, silentKeepers = 0, refusal = null } = response;
    const claims = await verifyClaims(response.claims, key);
    return { ...checkVerdict(response, claims, own), claims, keepers, answers, silentKeepers, refusal, isConflict: claims.length > 1 };
  }

  async #receiveContradiction({ claims }) {
    const key = claims?.[0]?.key;
    const verified = await verifyClaims(claims, key);
    if (verified.length === 2)
      this.#emit("contradiction", { key, claims: verified });
  }

  #emit(type, detail) { this.dispatchEvent(new CustomEvent(type, { detail })); }
}

/** Returns a new key that is not stored. */
export const createKey = () => crypto.subtle.generateKey(CURVE, false, ["sign", "verify"]);

/** Returns the key that the browser keeps for this site under a name. */
export async function loadKey(name = "hypertoken") {
  const opening = indexedDB.open("hypertoken", 1);
  opening.onupgradeneeded = () => opening.result.createObjectStore("keys");
  const database = await toPromise(opening);
  try {
    // Create the key first, because the transaction would commit during the wait.
    const fresh = await createKey();
    const keys = database.transaction("keys", "readwrite").objectStore("keys");
    const key = await toPromise(keys.get(name));
    if (!key) {
      await toPromise(keys.put(fresh, name));

      // Otherwise the browser may evict the key when storage is low. It may prompt the user, so do not await the result.
      navigator.storage?.persist?.().catch(() => { });
    }

    return key ?? fresh;
  } finally {
    database.close();
  }
}

/** Returns the id of a key's owner, as others see it. */
export const authorOf = async key => toHex(await hash(await exportKey(key)));

/** Returns the hash by which the network identifies the key of a claim. */
export const keyOf = async key => toHex(await hash(toBytes(key)));

/** Sends requests to the relay, and correlates the responses. Retries after a reconnection, or if the relay was busy. */
class Requests {
  #send;
  #pending = new Map();
  #lastId = 0;

  constructor(send) { this.#send = send; }

  ask(message) {
    return new Promise((resolve, reject) => {
      const request = ++this.#lastId;
      this.#pending.set(request, { message: { ...message, request }, resolve, reject, isSent: false, timer: null });
      this.#sendNext();
    });
  }

  handleResponse({ request, error, retryAfter, ...response }) {
    const pending = this.#pending.get(request);
    if (!pending)
      return;

    clearTimeout(pending.timer);
    if (retryAfter) {
      pending.timer = setTimeout(() => this.#resend(pending), retryAfter);
      return;
    }

    this.#pending.delete(request);
    error === undefined ? pending.resolve(response) : pending.reject(new Error(error));
    this.#sendNext();
  }

  /** Resends the requests that went out on the lost connection. Only those have a timer; `isSent` is also true while they are queued. */
  resendAll() { [...this.#pending.values()].filter(({ timer }) => timer).forEach(pending => this.#resend(pending)); }

  end(error) {
    this.#pending.forEach(({ timer, reject }) => {
      clearTimeout(timer);
      reject(error);
    });
    this.#pending.clear();
  }

  #resend(pending) {
    clearTimeout(pending.timer);
    pending.timer = null;
    pending.isSent = false;
    this.#sendNext();
  }

  #sendNext() {
    for (const pending of [...this.#pending.values()].slice(0, MAX_REQUESTS).filter(({ isSent }) => !isSent)) {
      const { message } = pending;
      const fail = error => this.handleResponse({ request: message.request, error });
      pending.isSent = true;
      this.#send(message).then(
        () => { pending.timer = setTimeout(fail, RESPONSE_TIMEOUT, "The relay does not answer."); },
        error => fail(error.message));
    }
  }
}

/** Takes the relay's verdict only if it fits the verified claims. `own` is the claim that the page has made, if it has made one. */
function checkVerdict({ verdict, reason, claims: sent }, claims, own) {
  if (claims.length === 2)
    return { verdict: "contradicted", reason: null };

  const isClaimed = verdict === "claimed" && claims.length === 1 && (!own || statementOf(claims[0]) === statementOf(own));
  const isUnclaimed = verdict === "unclaimed" && sent.length === 0 && !own;
  if (isClaimed || isUnclaimed)
    return { verdict, reason: null };
  if (verdict === undefined)
    return { verdict: "undecided", reason: "The relay is of an earlier release, and gives no verdict." };
  if (verdict === "undecided")
    return { verdict, reason: typeof reason === "string" ? reason : "The relay gives no reason." };

  return { verdict: "undecided", reason: "The relay's verdict does not fit its claims, or they have ended by this device's clock." };
}

const statementOf = ({ author, bytes }) => `${author} ${bytes}`;

/** Relays are untrusted, so the page verifies the claims itself. Two prove a conflict, so more are invalid. Omits expired claims. */
async function verifyClaims(claims, key) {
  try {
    const verified = await Promise.all(claims.map(claim => verifyClaim(claim, key)));
    const statements = new Set(verified.map(statementOf));
    if (verified.length <= 2 && statements.size === verified.length)
      return verified.filter(({ until }) => until > Date.now() - CLOCK_TOLERANCE);
  } catch {
    // Fall through to the same error as for a duplicate claim.
  }

  throw new Error("The relay has sent a wrong claim.");
}

async function verifyClaim(claim, key) {
  const { until } = claim;
  const bytes = fromBase64(claim.value);
  const author = await verify(claim, await signedBytes({ key, value: bytes, until, publicKey: fromBase64(claim.publicKey) }));
  if (!author || claim.key !== key)
    throw new Error("This is not a claim for the key.");

  return { key, author, value: new TextDecoder().decode(bytes), bytes, until: new Date(until * 1000) };
}

async function signedBytes({ key, value, until, publicKey }) {
  const end = new DataView(new ArrayBuffer(8));
  end.setBigUint64(0, BigInt(until));
  const parts = [toBytes("hypertoken claim v1\0"), fromHex(key), await hash(publicKey), new Uint8Array(end.buffer), value];
  return Uint8Array.from(parts.flatMap(part => [...part]));
}

const messageBytes = text => toBytes(`hypertoken client message v1\0${text}`);

const exportKey = async key => new Uint8Array(await crypto.subtle.exportKey("spki", key.publicKey));

const sign = async (key, bytes) => new Uint8Array(await crypto.subtle.sign(ALGORITHM, key.privateKey, bytes));

/** Returns the id of the author, or null if the signature does not match the key. */
async function verify({ publicKey, signature }, bytes) {
  try {
    const [key, author] = await readKey(publicKey);
    return await crypto.subtle.verify(ALGORITHM, key, fromBase64(signature), bytes) ? author : null;
  } catch {
    return null;
  }
}

/** Caches recent keys, because importing a key takes longer than verifying a signature. */
const knownKeys = new Map();

function readKey(publicKey) {
  if (publicKey.length !== KEY_LENGTH)
    throw new TypeError("This is not a public key.");

  if (!knownKeys.has(publicKey)) {
    const spki = fromBase64(publicKey);
    if (knownKeys.size === MAX_KEYS)
      knownKeys.delete(knownKeys.keys().next().value);

    knownKeys.set(publicKey, Promise.all([crypto.subtle.importKey("spki", spki, CURVE, false, ["verify"]), hash(spki).then(toHex)]));
  }

  return knownKeys.get(publicKey);
}

const hash = async bytes => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

const isBinary = payload => payload instanceof Blob || payload instanceof ArrayBuffer || ArrayBuffer.isView(payload);

function toBytes(content) {
  if (typeof content === "string")
    return new TextEncoder().encode(content);
  if (content instanceof ArrayBuffer)
    return new Uint8Array(content);
  if (ArrayBuffer.isView(content))
    return new Uint8Array(content.buffer, content.byteOffset, content.byteLength);

  throw new TypeError("Keys and values of claims are texts or bytes.");
}

const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join("");

const fromHex = text => Uint8Array.from(text.match(/../g), digits => parseInt(digits, 16));

const toBase64 = bytes => btoa(String.fromCharCode(...bytes));

const fromBase64 = text => Uint8Array.from(atob(text), letter => letter.charCodeAt(0));

const toPromise = request => new Promise((resolve, reject) => {
  request.onsuccess = () => resolve(request.result);
  request.onerror = () => reject(request.error);
});
