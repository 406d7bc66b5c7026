// Shapes and texts that the pictures share. A picture's centre is 0,0. An angle is a part of a full turn, clockwise from the top.

/** @typedef {{ turn: number, radius: number }} Place */

export const RADIUS = 230;

const MAX_NAME_LENGTH = 20;

/** Appends an SVG element. */
export function svg(name, attributes, parent) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes))
    element.setAttribute(key, value);

  return parent.appendChild(element);
}

/** @param {Place} place */
export function pointOf({ turn, radius }) {
  const angle = 2 * Math.PI * turn;
  return [radius * Math.sin(angle), -radius * Math.cos(angle)].map(value => Number(value.toFixed(1)));
}

/** Returns the radius of a dot, so that this many fit on the circle. */
export const dotSize = count => Math.max(1.3, Math.min(6, 2.4 * RADIUS / count));

export function dot(picture, place, { size, kind, title }) {
  const [cx, cy] = pointOf(place);
  const circle = svg("circle", { cx, cy, r: size, class: `peer ${kind}` }, picture);
  svg("title", {}, circle).textContent = title;
  return circle;
}

/** Writes a text beside a place, on the side that has more room. */
export function label(picture, place, text) {
  const [x, y] = pointOf(place);
  const anchor = Math.abs(x) < 170 ? "middle" : x < 0 ? "start" : "end";
  svg("text", { x, y: y > 0 ? y + 22 : y - 13, "text-anchor": anchor }, picture).textContent = text;
}

/**
 * Returns names that fit beside dots and still differ. Long names of one network mostly differ at their ends, as addresses and pods do.
 * @param {{ id: string, name: string }[]} peers
 */
export function shortNames(peers) {
  const cut = (name, length) => name.length > length ? `…${name.slice(1 - length)}` : name;
  const names = peers.map(peer => cut(peer.name, MAX_NAME_LENGTH));
  const isShared = name => names.indexOf(name) !== names.lastIndexOf(name);
  const withId = peer => `${cut(peer.name, MAX_NAME_LENGTH - 5)} ${peer.id.slice(0, 4)}`;
  return names.map((name, index) => isShared(name) ? withId(peers[index]) : name);
}

/** Makes a shape appear after some seconds. A line grows from its start. */
export function reveal(shape, delay, duration = 0.2) {
  shape.classList.add("appears");
  shape.setAttribute("pathLength", "1");
  shape.style.animationDelay = `${delay}s`;
  shape.style.animationDuration = `${duration}s`;
}

/** Fills the legend of a card with pairs of a kind and its meaning. */
export function setLegend(card, entries) {
  card.querySelector(".legend").replaceChildren(...entries.map(([className, textContent]) =>
    Object.assign(document.createElement("li"), { className, textContent })));
}

/** Changes the caption of a card only if it differs, because a screen reader announces each change. */
export function setCaption(card, text) {
  const caption = card.querySelector(".caption");
  if (caption.textContent !== text)
    caption.textContent = text;
}

export const counted = (count, one, many = `${one}s`) => `${count.toLocaleString("en")} ${count === 1 ? one : many}`;

export const time = ms => ms < 1000 ? `${ms.toFixed(ms < 10 ? 1 : 0)} ms` : `${(ms / 1000).toFixed(1)} s`;

export const rate = perSecond => perSecond.toFixed(perSecond > 0 && perSecond < 10 ? 1 : 0);

/** Returns how many leading bits two ids of 16 hexadecimal digits have in common. */
export const sharedBits = (one, other) => one === other ? 64 : 64 - (BigInt(`0x${one}`) ^ BigInt(`0x${other}`)).toString(2).length;
