import { fromBase64, toBase64 } from "./shared.js";

const BYTES = "hypertoken:bytes";
const BINARY_TYPE = /^((Big)?(Int|Uint|Float)\d+(Clamped)?Array|DataView)$/;

export const isBinary = payload => payload instanceof Blob || payload instanceof ArrayBuffer || ArrayBuffer.isView(payload);

/** Writes a message whose payload may contain binary data. Only clients from version 2 on can read that. */
export function writeMessage(message) {
  let hasBytes = false;
  const text = JSON.stringify(message, function (key, value) {
    // The value of a Buffer has been through its toJSON already.
    const original = this[key];
    const isView = ArrayBuffer.isView(original);
    if (!isView && !(original instanceof ArrayBuffer))
      return value;

    hasBytes = true;
    const bytes = isView ? new Uint8Array(original.buffer, original.byteOffset, original.byteLength) : new Uint8Array(original);
    return { [BYTES]: toBase64(bytes), as: original[Symbol.toStringTag] };
  });
  return hasBytes ? `${text.slice(0, -1)},"hasBytes":true}` : text;
}

/** Returns the text of a message as its receivers can read it. Other clients get binary data as plain JSON. */
export const textFor = (peers, text, message) =>
  text.endsWith(',"hasBytes":true}') && !peers.every(peer => peer?.isCurrent) ? JSON.stringify(message) : text;

export const payloadOf = ({ payload, hasBytes }) => hasBytes ? JSON.parse(JSON.stringify(payload), readBytes) : payload;

/** Reads JSON as a value that cannot be changed. A change inside it would reach nobody, so it should fail. */
export const readFrozen = text => JSON.parse(text, (_, value) => Object.freeze(value));

/** Only clients of an authenticated user have that field. */
export const withUser = (detail, user) => user ? { ...detail, user } : detail;

function readBytes(_, value) {
  if (typeof value?.[BYTES] !== "string")
    return value;

  const { buffer } = fromBase64(value[BYTES]);
  return BINARY_TYPE.test(value.as) ? new globalThis[value.as](buffer) : buffer;
}
