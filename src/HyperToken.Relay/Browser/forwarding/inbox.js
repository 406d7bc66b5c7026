import { KEEP_ALIVE } from "../client/parts.js";

/** How many characters may wait behind a missing payload. Needed because the relay limits only news (room updates), not other messages. */
const MAX_HELD = 16 << 20;

/**
 * Keeps the relay's messages in order. A payload is a large message that another page, the parent, forwards. Messages behind a missing
 * payload wait until the parent or the relay delivers it.
 */
export class Inbox {
  #entries = [];
  #missing = new Map();
  #lastPayload = 0;
  #held = 0;
  #toClient;
  #toChild;

  constructor(toClient, toChild) {
    this.#toClient = toClient;
    this.#toChild = toChild;
  }

  get isFull() { return this.#held > MAX_HELD; }

  add(text) {
    this.#entries.push({ text, links: [] });
    this.#held += text.length;
    this.#deliver();
    if (this.#entries.length > 0)
      this.#toClient(KEEP_ALIVE);
  }

  /** Reserves a position for a payload, which will also be forwarded on these links. */
  reserve(number, links) {
    const entry = { text: null, links };
    this.#lastPayload = number;
    this.#missing.set(number, entry);
    this.#entries.push(entry);
  }

  /** Adds a payload from the relay: either a new payload, or the repair for a reserved position. */
  addCopy(number, links, text) {
    if (number > this.#lastPayload)
      this.reserve(number, links);

    this.fill(number, text);
  }

  /** Puts a payload in its reserved position. Duplicates are ignored. */
  fill(number, text) {
    const entry = this.#missing.get(number);
    if (!entry)
      return;

    this.#missing.delete(number);
    entry.text = text;
    this.#held += text.length;
    this.#deliver();
  }

  /**
   * Drops the waiting news: the next relay replays from the last news that the client saw, so delivering any would hide the gap. No relay
   * replays other clients' messages, errors or notices of conflicting claims, so they are delivered now.
   */
  end() {
    this.#missing.clear();
    for (const { text } of this.#entries.splice(0)) {
      const message = JSON.parse(text ?? "{}");
      if (message.fromPeerId || message.cmd === "error" || ["room:letter", "relay:contradiction"].includes(message.type))
        this.#toClient(text);
    }
  }

  #deliver() {
    while (this.#entries[0]?.text) {
      const { text, links } = this.#entries.shift();
      const bytes = links.length > 0 ? new TextEncoder().encode(text) : null;
      this.#held -= text.length;
      links.forEach(link => this.#toChild(link, bytes));
      this.#toClient(text);
    }
  }
}
