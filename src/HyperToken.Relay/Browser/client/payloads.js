import { fromBase64, toBase64 } from "./shared.js";

const BYTES = "hypertoken:bytes";
const BINARY_TYPE = /^((Big)?(Int|Uint|Float)\d+(Clamped)?Array|DataView)$/;

/** Relays refuse a message that is nested deeper than 128 levels, and the protocol's own objects take some of them. */
const MAX_DEPTH = 120;

export const isBinary = payload => payload instanceof Blob || payload instanceof ArrayBuffer || ArrayBuffer.isView(payload);

/** Serializes a value, and throws if it has more levels than a relay takes. `replace` gets each value after and before its `toJSON`. */
export function writeJson(root, maxDepth = MAX_DEPTH, replace = null) {
  const path = [];
  return JSON.stringify(root, function (key, converted) {
    const value = replace ? replace(converted, this[key]) : converted;
    if (typeof value !== "object" || value === null)
      return value;

    path.length = path.lastIndexOf(this) + 1;
    if (path.push(value) > maxDepth)
      throw new RangeError("This value is nested too deeply for a relay.");

    return value;
  });
}

/** Writes a message whose payload may contain binary data. Only clients from version 2 on can read that. */
export function writeMessage(message) {
  let hasBytes = false;
  const text = writeJson(message, MAX_DEPTH + 1, (value, original) => {
    // The value of a Buffer has been through its toJSON already.
    const isView = ArrayBuffer.isView(original);
    if (!isView && !(original instanceof ArrayBuffer))
      return value;

    hasBytes = true;
    const bytes = isView ? new Uint8Array(original.buffer, original.byteOffset, original.byteLength) : new Uint8Array(original);
    return { [BYTES]: toBase64(bytes), as: original[Symbol.toStringTag] };
  });
  return hasBytes ? `${text.slice(0, -1)},"hasBytes":true}` : text;
}

/** Serializes a message so that all receivers can read it. Binary data becomes plain JSON unless all are known to decode it. */
export const textFor = (peers, text, message) =>
  text.endsWith(',"hasBytes":true}') && !peers.every(peer => peer?.isUpToDate) ? JSON.stringify(message) : text;

export const payloadOf = ({ payload, hasBytes }) => hasBytes ? JSON.parse(JSON.stringify(payload), readBytes) : payload;

/** Parses JSON into a deeply frozen value. A mutation would not be replicated, so it should fail. */
export const readFrozen = text => JSON.parse(text, (_, value) => Object.freeze(value));

/** Adds the `user` field only for authenticated clients. */
export const withUser = (detail, user) => user ? { ...detail, user } : detail;

function readBytes(_, value) {
  if (typeof value?.[BYTES] !== "string")
    return value;

  const { buffer } = fromBase64(value[BYTES]);
  return BINARY_TYPE.test(value.as) ? new globalThis[value.as](buffer) : buffer;
}
