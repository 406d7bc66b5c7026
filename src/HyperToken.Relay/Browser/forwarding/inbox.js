/** In characters. The relay limits the news behind a missing payload, but not other messages. */
const MAX_HELD = 16 << 20;

/** The client ignores this message, but knows by it that the relay is alive. */
const SIGN_OF_LIFE = "{}";

/** Keeps the relay's messages in order: those behind a payload wait until it has come, from the parent or from the relay. */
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
      this.#toClient(SIGN_OF_LIFE);
  }

  /** Holds the place of a payload, which will also go to the children at these links. */
  reserve(number, links) {
    const entry = { text: null, links };
    this.#lastPayload = number;
    this.#missing.set(number, entry);
    this.#entries.push(entry);
  }

  /** Takes a payload from the relay: a new one, or the repair of one that has its place. */
  addCopy(number, links, text) {
    if (number > this.#lastPayload)
      this.reserve(number, links);

    this.fill(number, text);
  }

  /** Puts a payload in its place, unless it has come the other way. */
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
   * The next relay repeats the news after the last that the client has seen, so none may skip the gap. No relay repeats other messages
   * of clients, so those are handed over.
   */
  end() {
    this.#missing.clear();
    for (const { text } of this.#entries.splice(0)) {
      const message = JSON.parse(text ?? "{}");
      if (message.fromPeerId || message.type === "room:letter")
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
