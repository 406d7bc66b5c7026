import { fromBase64 } from "./shared.js";

/** The limit in bytes for one file, and for all files that one peer sends concurrently. */
export const MAX_FILE_BYTES = 256 << 20;

const MAX_PENDING_PARTS = 1000;

/** After this many milliseconds without a part, the missing parts count as lost. */
const PART_TIMEOUT = 3000;

/** Reassembles the files from one peer. */
export class FileReceiver {
  #peer;
  #transfers = new Map();
  #lastActivityAt = 0;

  constructor(peer) { this.#peer = peer; }

  /** Handles a file's header, one of its parts, or its cancellation. */
  ingest({ file: id, part = "", at = 0, isOver = false, ...header }) {
    if (isOver)
      return this.#close(id);

    if (header.type !== undefined) {
      // The negated comparison also rejects NaN, as from a missing size.
      const totalBytes = [...this.#transfers.values()].reduce((sum, { size }) => sum + size, header.size);
      if (!(totalBytes <= MAX_FILE_BYTES))
        return this.#peer.emitEvent("missed", { count: 1 });

      this.#transfers.set(id, { ...header, bytes: new Uint8Array(header.size), received: 0, ends: new Map(), waiters: [] });
    }

    this.#add(id, at, fromBase64(part));
  }

  ingestBinary(buffer) {
    const header = new DataView(buffer);
    this.#add(header.getUint32(0), header.getUint32(4), new Uint8Array(buffer, 8));
  }

  /**
   * Returns the number of contiguous bytes received, once it reaches `upTo` or parts stop arriving. For a finished or unknown file it
   * returns MAX_FILE_BYTES, so that the sender resends nothing.
   */
  waitForBytes(id, upTo) {
    const file = this.#transfers.get(id);
    this.#lastActivityAt = Date.now();
    return !file || file.received >= upTo || file.waiters.length === MAX_PENDING_PARTS
      ? file?.received ?? MAX_FILE_BYTES
      : new Promise(resolve => file.waiters.push({ upTo, resolve }));
  }

  tick(now) {
    if (Math.abs(now - this.#lastActivityAt) > PART_TIMEOUT)
      this.#transfers.forEach(file => this.#respond(file, Infinity));
  }

  /** Stores a part, and delivers the file once it is complete. */
  #add(id, at, part) {
    const file = this.#transfers.get(id);
    if (!file || at > file.received && file.ends.size === MAX_PENDING_PARTS)
      return;

    const { type, name, mime, size, bytes, ends, isBroadcast } = file;
    bytes.set(part, at);
    ends.set(at, Math.max(at + part.length, ends.get(at) ?? 0));
    for (const [first, end] of [...ends].sort(([one], [other]) => one - other)) {
      if (first <= file.received && ends.delete(first))
        file.received = Math.max(file.received, end);
    }

    this.#lastActivityAt = Date.now();
    this.#peer.emitEvent("progress", { type, received: file.received, size });
    this.#respond(file, file.received);
    if (file.received < size)
      return;

    this.#close(id);
    const content = mime === undefined ? bytes.buffer
      : name === undefined ? new Blob([bytes], { type: mime }) : new File([bytes], name, { type: mime });
    this.#peer.emitEvent("message", { type, payload: content, isBroadcast });
  }

  #respond(file, upTo) {
    file.waiters.filter(request => request.upTo <= upTo).forEach(({ resolve }) => resolve(file.received));
    file.waiters = file.waiters.filter(request => request.upTo > upTo);
  }

  #close(id) {
    this.#transfers.get(id)?.waiters.forEach(({ resolve }) => resolve(MAX_FILE_BYTES));
    this.#transfers.delete(id);
  }
}
