// The tree of one broadcast: its origin in the centre, and one circle for each hop.
import { counted, dot, dotSize, label, pointOf, RADIUS, reveal, setCaption, setLegend, shortNames, svg, time } from "./drawing.js";

const SECONDS_PER_HOP = 0.5;
const MAX_NAMED = 16;

/** A tree of a few peers needs no more room than this. */
const SMALL_TREE = { peers: 3, radius: 80 };

const MEANINGS = {
  forwarded: "forwarded",
  failover: "by failover",
  repair: "only by repair",
  silent: "sent, but no answer",
};

/**
 * Draws the response to the query `trace`.
 * @param {Element} card
 * @param {{ peers: number | null, isSample: boolean, hops: any[], slowestPath: string[], wasted: string[][], wastedCount: number }} trace
 * @param {{ subject: string, strategy?: string, playedSeconds: number }} options A tree that has grown continues its animation from
 *   `playedSeconds`.
 */
export function drawTree(card, trace, { subject, strategy, playedSeconds }) {
  const radius = trace.hops.length <= SMALL_TREE.peers ? SMALL_TREE.radius : RADIUS;
  const { nodes, depth, tips } = layOut(trace.hops, radius);
  const picture = card.querySelector("svg");
  const size = dotSize(tips);

  // A peer grows with its branch, so that the trunk stays visible among a thousand twigs.
  const sizeOf = node => Math.min(6, size * Math.cbrt(node.endTip - node.firstTip));
  picture.replaceChildren();
  picture.setAttribute("viewBox", `-260 ${-radius - 30} 520 ${2 * (radius + 30)}`);
  picture.style.setProperty("--stroke", `${size / 4}`);
  for (let hop = 1; hop <= depth; hop++)
    svg("circle", { r: radius * hop / depth, class: "guide" }, picture);

  drawWasted(picture, trace.wasted, nodes, playedSeconds);
  for (const node of nodes.filter(each => each.above)) {
    const kind = trace.slowestPath.includes(node.id) ? `${node.via} slowest` : node.via;
    const edge = svg("path", { d: branchOf(node.above, node), class: `edge ${kind}` }, picture);
    edge.style.setProperty("--stroke", `${sizeOf(node) / 3}`);
    reveal(edge, node.shownAt - SECONDS_PER_HOP - playedSeconds, SECONDS_PER_HOP);
  }

  for (const node of nodes) {
    const look = { size: node.via === "origin" ? 8 : sizeOf(node), kind: node.via, title: titleOf(node) };
    reveal(dot(picture, node, look), node.shownAt - playedSeconds);
  }

  if (nodes.length <= MAX_NAMED)
    shortNames(nodes).forEach((name, index) => label(picture, nodes[index], name));

  setCaption(card, `${describe(trace, subject, nodes)} ${describeCopies(trace, strategy, nodes)}`);
  setLegend(card, legendOf(trace));
}

/** Draws the copies that reached a peer which had the broadcast already. The more there are, the fainter each is. */
function drawWasted(picture, wasted, nodes, playedSeconds) {
  const byId = new Map(nodes.map(node => [node.id, node]));
  const opacity = Math.max(0.12, Math.min(0.8, 6 / Math.sqrt(wasted.length)));
  for (const [from, to] of wasted.map(ids => ids.map(id => byId.get(id)))) {
    const line = svg("path", { d: `M${pointOf(from)} ${pointOf(to)}`, class: "wasted", "stroke-opacity": opacity }, picture);
    reveal(line, from.shownAt - playedSeconds, SECONDS_PER_HOP);
  }
}

/** Gives all tips of the tree the same share of the circle, and puts each other peer in the middle of its tips. */
function layOut(hops, radius) {
  const parents = new Set(hops.map(hop => hop.parent));
  const byId = new Map();
  let tips = 0;
  for (const hop of hops) {
    const above = byId.get(hop.parent);

    // A detour gets a pause, so that the eye sees the gap before it closes.
    const steps = hop.via === "failover" || hop.via === "repair" ? 3 : 1;
    const shownAt = above ? above.shownAt + steps * SECONDS_PER_HOP : 0;
    const node = { ...hop, above, shownAt, depth: hop.via === "origin" ? 0 : (above?.depth ?? 0) + 1, firstTip: tips };
    byId.set(hop.id, node);
    if (!parents.has(hop.id))
      tips++;

    for (let ancestor = node; ancestor; ancestor = ancestor.above)
      ancestor.endTip = tips;
  }

  const nodes = [...byId.values()];
  const depth = Math.max(1, ...nodes.map(node => node.depth));
  for (const node of nodes) {
    node.turn = (node.firstTip + node.endTip) / 2 / tips;
    node.radius = radius * node.depth / depth;
  }

  return { nodes, depth, tips };
}

/** Returns a path that winds outwards. A straight line to a child on the far side would cross the centre. */
function branchOf(from, to) {
  const sweep = from.radius > 0 ? to.turn - from.turn : 0;
  const steps = 12 + Math.ceil(100 * Math.abs(sweep));
  const points = Array.from({ length: steps + 1 }, (_, step) => pointOf({
    turn: to.turn - sweep * (1 - step / steps) ** 2,
    radius: from.radius + (to.radius - from.radius) * step / steps,
  }));
  return `M${points.join(" ")}`;
}

const arrivalOf = ({ ms, isEstimate }) => `${isEstimate ? "about " : ""}${time(ms)}`;

function titleOf(node) {
  if (node.via === "origin" || node.via === "silent")
    return `${node.name}: ${MEANINGS[node.via] ?? "the origin"}`;

  const hop = node.hopMs === null ? "" : `; this hop took ${time(node.hopMs)}`;
  return `${node.name}: from ${node.above?.name ?? "an unknown peer"}, after ${arrivalOf(node)}${hop}`;
}

function describe({ peers, isSample, slowestPath }, subject, nodes) {
  const [origin, ...others] = nodes;
  const reached = others.filter(node => node.via !== "silent");
  const last = reached.find(node => node.id === slowestPath.at(-1));
  const count = peers === null
    ? `at least ${counted(reached.length, "peer")}`
    : `${reached.length.toLocaleString("en")} of ${counted(peers - 1, "peer")}`;
  const depth = Math.max(...reached.map(node => node.depth));
  const speed = last ? ` within ${counted(depth, "hop")} and ${arrivalOf(last)}` : "";
  return `${subject} from ${origin.name} reached ${count}${speed}.${isSample ? " Only this branch was asked to report." : ""}`;
}

function describeCopies({ wastedCount }, strategy, nodes) {
  const reached = nodes.filter(node => node.via !== "silent").length - 1;
  const copies = (1 + wastedCount / reached).toFixed(2);
  return reached === 0 ? "" : `${strategy ? `With the strategy ${strategy}, it` : "It"} took ${copies} copies a peer.`;
}

function legendOf({ hops, wastedCount }) {
  const entries = Object.entries(MEANINGS)
    .map(([via, meaning]) => ({ via, meaning, count: hops.filter(hop => hop.via === via).length }))
    .filter(({ count }) => count > 0)
    .map(({ via, meaning, count }) => [via, `${count} ${meaning}`]);
  if (wastedCount > 0)
    entries.push(["wasted", counted(wastedCount, "wasted copy", "wasted copies")]);

  return [...entries, ["slowest", "slowest path"]];
}
