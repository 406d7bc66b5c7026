// All peers in the order of their ids, with each leaf beside its supernode, and the buckets of one peer.
import { counted, dot, dotSize, label, pointOf, RADIUS, setCaption, setLegend, sharedBits, svg } from "./drawing.js";

const ID_BITS = 256;
const BUCKET_COLOURS = 6;

const ROLES = { server: ["peer", "peers"], supernode: ["supernode", "supernodes"], leaf: ["leaf", "leaves"], killed: ["killed", "killed"] };

/**
 * @param {Element} card
 * @param {{ index: number, id: string, role: string, supernode: string | null }[]} peers
 * @param {any} table The chosen peer's response to the query `table`.
 * @param {(index: number) => void} choose Called with the live peer that is nearest to a click.
 */
export function drawRing(card, peers, table, choose) {
  const places = layOut(peers);
  const picture = card.querySelector("svg");
  const chosen = places.get(table.id.slice(0, 16));
  const size = dotSize(peers.length);
  picture.replaceChildren();
  picture.style.setProperty("--stroke", `${size / 4}`);
  for (const leaf of places.values()) {
    if (leaf.role === "leaf" && places.has(leaf.supernode))
      svg("path", { d: `M${pointOf(leaf)} ${pointOf(places.get(leaf.supernode))}`, class: "edge leaf" }, picture);
  }

  table.buckets.forEach((bucket, number) => drawBucket(picture, places, chosen, bucket, kindOf(number)));
  table.supernodes?.forEach(id => drawContact(picture, chosen, places.get(id.slice(0, 16)), "supernode"));
  for (const peer of places.values())
    dot(picture, peer, { size: peer.radius < RADIUS ? size + 2.5 : size, kind: peer.role, title: `peer ${peer.index} (${peer.id})` });

  dot(picture, chosen, { size: 8, kind: "origin", title: `peer ${chosen.index} (${chosen.id})` });
  label(picture, { turn: chosen.turn, radius: chosen.radius - 48 }, `peer ${chosen.index}`);
  picture.onclick = event => choose(nearestTo(event, picture, [...places.values()].filter(peer => peer.role !== "killed")).index);
  setCaption(card, describe(chosen, table));
  setLegend(card, [
    ...Object.entries(ROLES).filter(([role]) => peers.some(peer => peer.role === role))
      .map(([role, [one, many]]) => [role, counted(peers.filter(peer => peer.role === role).length, one, many)]),
    ...table.buckets.map(({ bucket, contacts }, number) => [kindOf(number), `${contacts.length} in bucket ${bucket}`]),
  ]);
}

const kindOf = number => `bucket bucket-${number % BUCKET_COLOURS}`;

/** Spaces the peers evenly, because random ids would cover each other. */
function layOut(peers) {
  const hubs = new Set(peers.filter(peer => !peer.supernode).map(peer => peer.id));
  const groups = new Map();
  for (const peer of peers) {
    const hub = hubs.has(peer.supernode) ? peer.supernode : peer.id;
    groups.set(hub, [...groups.get(hub) ?? [], peer]);
  }

  const hasLeaves = peers.some(peer => peer.role === "leaf");
  const places = new Map();
  for (const hub of [...groups.keys()].sort()) {
    const row = groups.get(hub).filter(peer => peer.id !== hub);
    row.splice(Math.floor(row.length / 2), 0, groups.get(hub).find(peer => peer.id === hub));
    for (const peer of row) {
      const isInside = hasLeaves && !peer.supernode && peer.role !== "leaf";
      places.set(peer.id, { ...peer, hub, turn: (places.size + 0.5) / peers.length, radius: isInside ? 0.7 * RADIUS : RADIUS });
    }
  }

  return places;
}

/** Draws a line to each contact, and an arc along the part of the ring that the bucket is for. */
function drawBucket(picture, places, owner, { bucket, contacts }, kind) {
  contacts.forEach(id => drawContact(picture, owner, places.get(id.slice(0, 16)), kind));
  const turns = [...places.values()].filter(peer => sharedBits(peer.hub, owner.id) === ID_BITS - 1 - bucket).map(peer => peer.turn);
  if (turns.length === 0)
    return;

  const radius = RADIUS + 15;
  const first = turns[0] - 0.4 / places.size;
  const last = turns.at(-1) + 0.4 / places.size;
  const arc = `A${radius},${radius} 0 ${Number(last - first > 0.5)} 1 ${pointOf({ turn: last, radius })}`;
  svg("path", { d: `M${pointOf({ turn: first, radius })} ${arc}`, class: `range ${kind}` }, picture);
}

/** A table may still name a peer that was killed long ago, and has no place. */
function drawContact(picture, from, to, kind) {
  if (!to)
    return;

  const [start, end] = [pointOf(from), pointOf(to)];
  const bend = start.map((value, axis) => 0.3 * (value + end[axis]));
  svg("path", { d: `M${start} Q${bend} ${end}`, class: `contact ${kind}` }, picture);
}

/** Among a thousand peers, a dot is too small to hit. */
function nearestTo(event, picture, places) {
  const click = new DOMPoint(event.clientX, event.clientY).matrixTransform(picture.getScreenCTM().inverse());
  const distanceOf = place => {
    const [x, y] = pointOf(place);
    return Math.hypot(x - click.x, y - click.y);
  };
  return places.reduce((nearest, place) => distanceOf(place) < distanceOf(nearest) ? place : nearest);
}

function describe({ index }, { supernodes, contacts, buckets }) {
  return supernodes
    ? `Peer ${index} is a leaf of ${counted(supernodes.length, "supernode")}.`
    : `Peer ${index} has ${counted(contacts, "contact")} in ${counted(buckets.length, "bucket")}. Each arc is the range of one bucket.`;
}
