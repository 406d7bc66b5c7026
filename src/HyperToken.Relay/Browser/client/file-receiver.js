import { fromBase64 } from "./shared.js";

/** The limit in bytes for one file, and for all files that one peer sends concurrently. */
export const MAX_FILES = 256 << 20;

const MAX_EARLY_PARTS = 1000;

/** After this many milliseconds without a part, the missing parts count as lost. */
const PART_LIMIT = 3000;

/** Reassembles the files from one peer. */
export class FileReceiver {
  #peer;
  #open = new Map();
  #heardAt = 0;

  constructor(peer) { this.#peer = peer; }

  /** Handles a file's header, one of its parts, or its cancellation. */
  take({ file: id, part = "", at, isOver = false, ...head }) {
    if (isOver)
      return this.#close(id);

    if (head.type !== undefined) {
      const open = [...this.#open.values()].reduce((sum, { size }) => sum + size, head.size);
      if (!(open <= MAX_FILES))
        return this.#peer.tell("missed", { count: 1 });

      this.#open.set(id, { ...head, bytes: new Uint8Array(head.size), received: 0, ends: new Map(), asked: [] });
    }

    this.#add(id, at, fromBase64(part));
  }

  takeBinary(buffer) {
    const head = new DataView(buffer);
    this.#add(head.getUint32(0), head.getUint32(4), new Uint8Array(buffer, 8));
  }

  /** Returns the number of contiguous bytes received, once it reaches `upTo` or parts stop arriving. */
  reached(id, upTo) {
    const file = this.#open.get(id);
    this.#heardAt = Date.now();
    return !file || file.received >= upTo || file.asked.length === MAX_EARLY_PARTS
      ? file?.received ?? MAX_FILES
      : new Promise(resolve => file.asked.push({ upTo, resolve }));
  }

  tick(now) {
    if (Math.abs(now - this.#heardAt) > PART_LIMIT)
      this.#open.forEach(file => this.#answer(file, Infinity));
  }

  /** Older clients send their parts in order, and do not say where each begins. */
  #add(id, start, part) {
    const file = this.#open.get(id);
    if (!file || start > file.received && file.ends.size === MAX_EARLY_PARTS)
      return;

    const { type, name, mime, size, bytes, ends, isBroadcast } = file;
    const at = start ?? file.received;
    bytes.set(part, at);
    ends.set(at, Math.max(at + part.length, ends.get(at) ?? 0));
    for (const [first, end] of [...ends].sort(([one], [other]) => one - other)) {
      if (first <= file.received && ends.delete(first))
        file.received = Math.max(file.received, end);
    }

    this.#heardAt = Date.now();
    this.#peer.tell("progress", { type, received: file.received, size });
    this.#answer(file, file.received);
    if (file.received < size)
      return;

    this.#close(id);
    const content = mime === undefined ? bytes.buffer
      : name === undefined ? new Blob([bytes], { type: mime }) : new File([bytes], name, { type: mime });
    this.#peer.tell("message", { type, payload: content, isBroadcast });
  }

  #answer(file, upTo) {
    file.asked.filter(question => question.upTo <= upTo).forEach(({ resolve }) => resolve(file.received));
    file.asked = file.asked.filter(question => question.upTo > upTo);
  }

  #close(id) {
    this.#open.get(id)?.asked.forEach(({ resolve }) => resolve(MAX_FILES));
    this.#open.delete(id);
  }
}
