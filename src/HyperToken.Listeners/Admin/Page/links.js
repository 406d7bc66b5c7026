// The processes of a running network on a ring, in the order of their ids, with their links.
import { pointOf, shortNames, svg } from "./drawing.js";

const MAX_NAMED = 40;
const MAX_LINES = 1500;

/** The width of a letter, and the height of a line, in pixels. */
const FONT = { width: 7.2, height: 15 };

/** Up to this many names lie level. More would cover each other at the top and the bottom, so they point outwards. */
const MAX_LEVEL = 8;

export const colourOf = node => `var(--${node.isRelay ? "relay" : ["supernode", "server"].includes(node.role) ? node.role : "leaf"})`;

/**
 * Draws in pixels, so that the names keep their size in a narrow card.
 * @param {SVGSVGElement} picture
 * @param {any[]} nodes The nodes of the query `network`.
 * @param {{ pointed: string | null, onPoint: (id: string) => void }} pointer The links of the pointed node stand out.
 */
export function drawLinks(picture, nodes, { pointed, onPoint }) {
  const ordered = nodes.toSorted((one, other) => one.id < other.id ? -1 : 1);
  const names = nodes.length <= MAX_NAMED ? shortNames(ordered) : [];
  const width = picture.clientWidth;
  const isLevel = names.length <= MAX_LEVEL;
  const margin = 20 + FONT.width * Math.max(0, ...names.map(name => name.length));
  const wanted = Math.min(160, 20 + 20 * nodes.length, width / 2 - (isLevel ? margin / 2 : margin));
  const radius = Math.max(50, wanted, names.length * FONT.height / (2 * Math.PI));
  const height = 2 * (radius + (isLevel ? 2 * FONT.height : margin));

  // Random ids would cover each other, so the peers are spaced evenly.
  const places = new Map(ordered.map((node, index) => [prefixOf(node.id), { turn: index / nodes.length, radius }]));
  picture.replaceChildren();
  picture.setAttribute("viewBox", `${-width / 2} ${-height / 2} ${width} ${height}`);
  svg("circle", { r: radius, class: "ids" }, picture);
  drawLines(picture, nodes, places, pointed && prefixOf(pointed));
  ordered.forEach((node, index) => {
    const place = places.get(prefixOf(node.id));
    drawNode(picture, node, place, nodes.length).onpointerenter = () => onPoint(node.id);
    if (index < names.length)
      (isLevel ? drawLevelName : drawOutwardName)(picture, place).textContent = names[index];
  });
}

const prefixOf = id => id.slice(0, 16);

function drawLines(picture, nodes, places, pointed) {
  const drawn = new Set();
  for (const node of nodes) {
    for (const other of node.linked.filter(id => places.has(id))) {
      const ends = [prefixOf(node.id), other].sort();
      const isNear = ends.includes(pointed);
      if (drawn.has(ends.join()) || (drawn.size > MAX_LINES && !isNear))
        continue;

      drawn.add(ends.join());
      const [[x1, y1], [x2, y2]] = ends.map(id => pointOf(places.get(id)));
      svg("line", { x1, y1, x2, y2, class: isNear ? "near" : "" }, picture);
    }
  }
}

function drawNode(picture, node, place, count) {
  const [cx, cy] = pointOf(place);
  const room = Math.PI * place.radius / count;
  const r = Math.max(2, Math.min(room, 12, 7 + Math.sqrt(node.clients) / 2));
  const circle = svg("circle", { cx, cy, r, fill: colourOf(node), class: node.hops ? "" : "asked" }, picture);
  svg("title", {}, circle).textContent = `${node.name}: ${node.links} links, ${node.clients} clients, ${node.hops} hops`;
  return circle;
}

function drawLevelName(picture, place) {
  const [x, y] = pointOf(place);
  return svg("text", { x, y: y < 0 ? y - 14 : y + 24, "text-anchor": "middle" }, picture);
}

/** The names on the left half are turned round, so that none is upside down. */
function drawOutwardName(picture, { turn, radius }) {
  const isLeft = turn > 0.5;
  const transform = `rotate(${360 * turn + (isLeft ? 90 : -90)})`;
  return svg("text", { x: (isLeft ? -1 : 1) * (radius + 14), y: 4, transform, "text-anchor": isLeft ? "end" : "start" }, picture);
}
