// Limits and small functions that several parts use.

/** The version of the protocol between pages. A client with a `me` declares VERSION + 1, so that peers wait for its profile. */
export const VERSION = 2;

/** Up to this many peers, a client opens a Link to each at once. In larger groups, it opens them on demand. */
export const SMALL_GROUP = 16;
export const MAX_PENDING = 10_000;

// Sizes in characters of JSON.
export const MAX_BACKLOG = 16 << 20;
export const MAX_IN_FLIGHT = 1 << 20;
export const RELAY_FRAME = 256 << 10;
export const MAX_PIECE = 32 << 10;

// Times in milliseconds.
export const DEFAULT_TIMEOUT = 10_000;

export const ECHO = '{"type":"hypertoken:echo"}';
export const REUNION = "hypertoken:reunion";

export const toPeer = (address, text) => `{"type":"p2p","targetPeerId":${JSON.stringify(address)},"payload":${text}}`;

export function toBase64(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += 8192)
    text += String.fromCharCode.apply(null, bytes.subarray(at, at + 8192));

  return btoa(text);
}

export function fromBase64(base64) {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++)
    bytes[i] = text.charCodeAt(i);

  return bytes;
}

export const randomText = () => toBase64(crypto.getRandomValues(new Uint8Array(18)));

/** Returns a timestamp above the given one, and near the current time. A random fraction breaks ties between clients. */
export const stampAfter = stamp => Math.max(Date.now(), Math.floor(stamp) + 1) + Math.random();

/** Whether the browser raises `freeze` before it stops a page's scripts. Chromium does. */
export const announcesFreezing = () => "onfreeze" in (globalThis.document ?? {});

export const errorWith = (code, message) => Object.assign(new Error(message), { code });

export const ignore = () => { };

/** Prevents an unhandled rejection, because callers may ignore the promise. */
export function markHandled(promise) {
  promise.catch(ignore);
  return promise;
}

export const rejected = error => markHandled(Promise.reject(error));
