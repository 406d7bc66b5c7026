// Keeps the pictures up to date. `ask` runs a query of the admin endpoint.
import { counted, setCaption } from "./drawing.js";
import { drawLookup } from "./lookup.js";
import { drawRing } from "./ring.js";
import { drawTree } from "./tree.js";

const [tree, ring, lookup] = ["tree", "buckets", "lookup"].map(id => document.getElementById(id));

/** Shows the card in which the user traces a broadcast through a network of processes. */
export function offerTrace(ask) {
  const button = tree.querySelector("button");
  tree.hidden = false;
  button.onclick = async () => {
    button.disabled = true;
    setCaption(tree, "Waiting for the peers' reports …");
    try {
      drawTree(tree, await ask("trace"), { subject: "A broadcast", playedSeconds: 0 });
    } catch (failure) {
      setCaption(tree, `No trace: ${failure.message}`);
    }

    button.disabled = false;
  };
}

/** The pictures of `hypertoken up`. Each is redrawn only when its data has changed, so that its animation can finish. */
export class LivePictures {
  #ask;
  #chosen = ring.querySelector("input");
  #drawn = new Map();
  #line = { id: "", shownAt: 0 };

  constructor(ask) {
    this.#ask = ask;
    setCaption(tree, "Type a line in the terminal, and watch it spread. Then try /kill 30% silently, and another line.");
    tree.querySelector("button").textContent = "Replay";
    tree.hidden = ring.hidden = lookup.hidden = false;
    for (const card of [tree, lookup])
      card.querySelector("button").onclick = () => this.#replay(card);
  }

  /** Returns a summary of the network. */
  async update() {
    const overlay = await this.#ask("overlay");
    const live = overlay.peers.filter(peer => peer.role !== "killed");
    if (this.#hasChanged(tree, overlay.line))
      this.#drawLine(overlay.line);

    if (this.#hasChanged(lookup, overlay.lookup)) {
      const names = new Map(overlay.peers.map(peer => [peer.id, `peer ${peer.index}`]));
      drawLookup(lookup, overlay.lookup, id => names.get(id) ?? id.slice(0, 8));
    }

    const chosen = live.find(peer => peer.index >= this.#chosen.valueAsNumber) ?? live[0];
    if (document.activeElement !== this.#chosen)
      this.#chosen.valueAsNumber = chosen.index;

    const table = await this.#ask(`table/${chosen.index}`);
    if (this.#hasChanged(ring, [overlay.peers, table.id, table.buckets, table.supernodes]))
      drawRing(ring, overlay.peers, table, index => this.#chosen.valueAsNumber = index);

    return `${counted(live.length, "peer")} in one process, strategy ${overlay.strategies.join(" and ")}`;
  }

  #drawLine({ id, text, strategy, trace }) {
    if (id !== this.#line.id)
      this.#line = { id, shownAt: performance.now() };

    // Only a request with the token gets the text.
    const subject = text === null ? "The latest line" : `“${text}”`;
    drawTree(tree, trace, { subject, strategy, playedSeconds: (performance.now() - this.#line.shownAt) / 1000 });
  }

  #replay(card) {
    this.#drawn.delete(card);
    if (card === tree)
      this.#line.id = "";
  }

  #hasChanged(card, data) {
    const before = this.#drawn.get(card);
    this.#drawn.set(card, JSON.stringify(data));
    return data !== null && this.#drawn.get(card) !== before;
  }
}
