import { toPeer } from "./shared.js";

/**
 * Sends this client numbered messages through its relay. A relay handles a client's messages in order. So an echo that returns proves
 * that the relay has handled the earlier ones, and that the client has all that the relay has sent until then.
 */
export class Echoes {
  #client;
  #lastNumber = 0;

  constructor(client) { this.#client = client; }

  /** The lowest number of an echo that is sent from now on. */
  get nextNumber() { return this.#lastNumber + 1; }

  /** With `save`, the relay returns the echo only when the writes before it are saved: "now" if a call waits for that, or else "soon". */
  request(save) {
    const write = () => toPeer(this.#client.address, JSON.stringify({ type: "hypertoken:echo", number: ++this.#lastNumber, save }));
    this.#client.post("", { replaces: `echo ${save}`, write });
  }
}
