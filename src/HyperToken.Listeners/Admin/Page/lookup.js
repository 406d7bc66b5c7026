// The queries of one lookup. Events run to the right, and the target is at the bottom.
import { counted, reveal, setCaption, setLegend, sharedBits, svg, time } from "./drawing.js";

const PLOT = { left: -130, width: 375, top: -220, height: 440 };
const SECONDS = 4;
const MAX_NAMED = 28;

/**
 * @param {Element} card
 * @param {{ from: string, target: string, isFound: boolean, queries: { id: string, askedMs: number, answeredMs: number | null }[] }} lookup
 * @param {(id: string) => string} nameOf
 */
export function drawLookup(card, { from, target, isFound, queries }, nameOf) {
  const picture = card.querySelector("svg");
  const distanceOf = ({ id }) => BigInt(`0x${id}`) ^ BigInt(`0x${target}`);
  const rows = queries.toSorted((one, other) => Number(distanceOf(other) - distanceOf(one)));
  const rowHeight = PLOT.height / rows.length;

  // Events are spaced evenly, because one time-out would squeeze all other queries into a pixel.
  const events = [...new Set(queries.flatMap(({ askedMs, answeredMs }) => [askedMs, answeredMs ?? askedMs]))].sort((a, b) => a - b);
  const progressAt = ms => events.indexOf(ms) / Math.max(1, events.length - 1);
  const xOf = ms => PLOT.left + PLOT.width * progressAt(ms);
  const write = (x, y, anchor, text) => svg("text", { x, y, "text-anchor": anchor, class: "axis" }, picture).textContent = text;

  picture.replaceChildren();
  rows.forEach(({ id, askedMs, answeredMs }, row) => {
    const y = PLOT.top + rowHeight * (row + 0.5);
    const kind = answeredMs === null ? "silent" : id === target ? "origin" : "forwarded";
    const endMs = answeredMs ?? askedMs;
    svg("path", { d: `M${PLOT.left},${y} h${PLOT.width}`, class: "guide" }, picture);
    const shape = { d: `M${xOf(askedMs)},${y} H${xOf(endMs) + 3}`, class: `query ${kind}`, "stroke-width": Math.min(12, 0.7 * rowHeight) };
    reveal(svg("path", shape, picture), SECONDS * progressAt(askedMs), SECONDS * (progressAt(endMs) - progressAt(askedMs)));
    if ((rows.length - 1 - row) % Math.ceil(rows.length / MAX_NAMED) === 0) {
      write(-255, y + 4, "start", nameOf(id));
      write(PLOT.left - 12, y + 4, "end", id === target ? "all" : sharedBits(id, target));
    }
  });

  write(-255, PLOT.top - 16, "start", "the peers asked, and the bits that they share with the target");
  write(PLOT.left, PLOT.top + PLOT.height + 22, "start", "in the order of events");
  write(PLOT.left + PLOT.width, PLOT.top + PLOT.height + 22, "end", `${time(events.at(-1) ?? 0)} in all`);
  const outcome = isFound ? "found" : "did not find";
  setCaption(card, `By asking ${counted(queries.length, "peer")}, ${nameOf(from)} ${outcome} ${nameOf(target)}.`);
  setLegend(card, [["forwarded", "a query, until its answer"], ["origin", "to the target itself"], ["silent", "no answer"]]);
}
