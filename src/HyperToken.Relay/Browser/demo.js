// A shared drawing board. Each visitor keeps their own drawing, and sends it to later visitors. It disappears when its owner leaves.
import { qrCode } from "./demo-qr.js";
import { HyperToken } from "./hypertoken.js";

const ANIMALS = [..."🦊🐙🦉🐳🦔🐝🦜🐢🦄🐸🐼🦩🐌🦋🐧🦖🦁🐨🦀🐬🦓🐞🦒🐘"];
const PATHS = { direct: "directly", turn: "through a TURN server", relay: "through the relay" };

// Coordinates start at the centre of the board. Every screen shows at least MIN_EXTENT units in each direction.
// Points are clamped to MAX_EXTENT.
const MIN_EXTENT = 500;
const MAX_EXTENT = 1500;

/** Omits characters that people confuse, such as O and 0. */
const LETTERS = "ABCDEFGHJKLMNPQRSTUVWXYZ23456789";

// The relay is where this page came from. The address bar gets the invitation, so that a reload stays in the room.
const relay = location.origin + location.pathname.replace(/\/demo\/?$/i, "");
const room = invitedRoom() ?? freshRoom();
const invitation = `${relay}/demo?${new URLSearchParams({ room })}`;
history.replaceState(null, "", new URL(invitation).search);

const find = selector => document.querySelector(selector);
const canvas = find("canvas");
const pen = canvas.getContext("2d");
const saved = JSON.parse(sessionStorage.getItem(`hypertoken-demo ${room}`) ?? "{}");
const me = { look: saved.look ?? 0, lines: saved.lines ?? [] };
const others = new Map();
let isConnected = false, isDrawing = false, isNew = false, positions = [], scale = 1;

const client = new HyperToken(relay, { room });
client.addEventListener("open", () => isConnected = true);
client.addEventListener("away", () => isConnected = false);
client.addEventListener("joined", ({ detail }) => {
  others.set(detail.id, { lines: [] });
  updateLook(detail);
  client.send(detail.id, "show", me.lines);
});
client.addEventListener("changed", ({ detail }) => updateLook(detail));
client.addEventListener("left", ({ detail }) => {
  others.get(detail.id)?.pointer?.remove();
  others.delete(detail.id);
  redraw();
});
client.addEventListener("message", ({ detail: { from, type, payload } }) => others.has(from) && actions[type]?.(others.get(from), payload));
client.ready.then(chooseLook);

/** Returns null if the link has no code, or one that relays would refuse. */
function invitedRoom() {
  const code = new URLSearchParams(location.search).get("room")?.trim().toUpperCase();
  return code && code.length <= 64 ? code : null;
}

function freshRoom() {
  const letters = [...crypto.getRandomValues(new Uint8Array(8))].map(byte => LETTERS[byte % LETTERS.length]).join("");
  return `${letters.slice(0, 4)}-${letters.slice(4)}`;
}

const animalOf = ({ look }) => ANIMALS[look % ANIMALS.length] ?? "…";

/** The golden angle keeps any number of colours far apart. */
const colorOf = ({ look = 0 }) => `hsl(${20 + look * 137.5} 75% ${[46, 36, 56][Math.floor(look / 8) % 3]}%)`;

/** Records a visitor's look (animal and colour). If two have chosen the same, the one with the higher id chooses again. */
function updateLook({ id, me: look }) {
  others.get(id).look = Number.isInteger(look) && look >= 0 ? look : undefined;
  if (look === client.me && look !== null && id < client.id)
    chooseLook();

  redraw();
}

function chooseLook() {
  const taken = new Set([...client.peers.values()].map(peer => peer.me));
  for (let next = 0; taken.has(me.look); next++)
    me.look = next;

  client.me = me.look;
  redraw();
}

const clampToBoard = ([x, y]) => [x, y].map(value => Math.max(-MAX_EXTENT, Math.min(MAX_EXTENT, Number(value) || 0)));

/** The actions of an artist, whether local or remote. */
const actions = {
  show(artist, lines) {
    artist.lines = lines.map(line => line.map(clampToBoard));
    redraw();
  },

  move(artist, position) {
    artist.at = clampToBoard(position);
    if (artist === me)
      return;

    artist.pointer ??= add("div", "", "pointer");
    artist.pointer.textContent = animalOf(artist);
    artist.pointer.style.setProperty("--color", colorOf(artist));
    put(artist.pointer, artist.at);
  },

  draw(artist, stroke) {
    if (stroke.isNew || artist.lines.length === 0)
      artist.lines.push([]);

    const points = stroke.points.map(clampToBoard);
    const line = artist.lines.at(-1);
    line.push(...points);
    if (!isDrawing && scaleFor(points) < scale)
      redraw();
    else
      paint(artist, line.slice(-points.length - 1));

    actions.move(artist, points.at(-1));
  },

  undo(artist) { actions.show(artist, artist.lines.slice(0, -1)); },

  wipe(artist) { actions.show(artist, []); },

  cheer(artist) {
    for (let i = 0; i < 12; i++) {
      const angle = Math.random() * 2 * Math.PI;
      const particle = add("div", animalOf(artist), "cheer");
      particle.style = `--x: ${Math.cos(angle) * 200}px; --y: ${Math.sin(angle) * 200}px; --turn: ${angle}rad`;
      particle.onanimationend = () => particle.remove();
      put(particle, artist.at ?? [0, 0]);
    }
  },
};

function act(action, payload) {
  actions[action](me, payload);
  client.broadcast(action, payload, { newestOnly: action === "move" });
}

for (const action of ["undo", "wipe", "cheer"])
  find(`#${action}`).onclick = () => act(action);

find("#who").onclick = () => find("#who").ariaExpanded = String(document.body.classList.toggle("shows-list"));
addEventListener("pagehide", () => sessionStorage.setItem(`hypertoken-demo ${room}`, JSON.stringify(me)));
new ResizeObserver(redraw).observe(canvas);

canvas.onpointerdown = event => {
  canvas.setPointerCapture(event.pointerId);
  sendPositions();
  isDrawing = isNew = true;
  trackPointer(event);
};
canvas.onpointermove = trackPointer;
canvas.onpointerup = canvas.onpointercancel = () => {
  sendPositions();
  isDrawing = false;
  redraw();
};

function trackPointer({ isPrimary, offsetX, offsetY }) {
  // A second finger would draw a line from the first.
  if (!isPrimary)
    return;

  // Batch the points of one animation frame.
  if (positions.length === 0)
    requestAnimationFrame(sendPositions);

  positions.push([offsetX - canvas.clientWidth / 2, offsetY - canvas.clientHeight / 2].map(value => Math.round(value / scale * 10) / 10));
}

function sendPositions() {
  if (positions.length === 0)
    return;

  if (isDrawing)
    act("draw", { isNew, points: positions });
  else
    act("move", positions.at(-1));

  isNew = false;
  positions = [];
}

/** Returns the pixels for each unit of the board at which this screen shows all the points. */
function scaleFor(points) {
  const reach = axis => points.reduce((most, point) => Math.max(most, Math.abs(point[axis])), MIN_EXTENT);
  return Math.min(canvas.clientWidth / 2 / reach(0), canvas.clientHeight / 2 / reach(1));
}

/** Redraws the board, zoomed out until this screen shows every line. The zoom is frozen while the local pen is down. */
function redraw() {
  const artists = [me, ...others.values()];
  scale = isDrawing ? scale : scaleFor(artists.flatMap(({ lines }) => lines.flat()));
  canvas.width = canvas.clientWidth * devicePixelRatio;
  canvas.height = canvas.clientHeight * devicePixelRatio;
  pen.setTransform(scale * devicePixelRatio, 0, 0, scale * devicePixelRatio, canvas.width / 2, canvas.height / 2);
  Object.assign(pen, { lineWidth: 10, lineCap: "round", lineJoin: "round" });
  artists.forEach(artist => artist.lines.forEach(line => paint(artist, line)));
  artists.filter(({ at }) => at).forEach(artist => actions.move(artist, artist.at));
}

function paint(artist, [[x, y] = [NaN, NaN], ...points]) {
  find("h1").style.opacity = 0;
  pen.strokeStyle = colorOf(artist);
  pen.beginPath();
  pen.moveTo(x, y);

  // Without a length, a tap would leave no dot.
  pen.lineTo(x + 0.1, y);
  points.forEach(point => pen.lineTo(...point));
  pen.stroke();
}

function add(tag, textContent, className = "", parent = find("main")) {
  return parent.appendChild(Object.assign(document.createElement(tag), { textContent, className }));
}

function put(element, [x, y]) {
  element.style.left = `calc(50% + ${x * scale}px)`;
  element.style.top = `calc(50% + ${y * scale}px)`;
}

function addRow(artist, text) {
  const row = add("li", animalOf(artist), "", find("ul"));
  row.style.setProperty("--color", colorOf(artist));
  add("span", text, "", row);
}

// List the visitors, and the network path to each.
setInterval(() => {
  const { peers } = client;
  find("#who").textContent = !isConnected ? "Connecting …" : `${animalOf(me)} ${peers.size > 0 ? `+${peers.size}` : "Invite"}`;
  find("ul").replaceChildren();
  addRow(me, isConnected ? "you" : "you, connecting …");
  for (const [id, { path, roundTrip }] of peers)
    addRow(others.get(id) ?? {}, PATHS[path] + (roundTrip === null ? "" : `, ${Math.round(roundTrip)} ms`));
}, 500);

const code = qrCode(invitation);
find("a").href = find("a").textContent = invitation;
find("#local").hidden = !/^(localhost|127\..*|\[::1\])$/.test(location.hostname);
find("path").setAttribute("d", code.flatMap((row, y) => row.map((isDark, x) => isDark ? `M${x} ${y}h1v1h-1z` : "")).join(""));
find("svg").setAttribute("viewBox", `-4 -4 ${code.length + 8} ${code.length + 8}`);
find("svg").style.display = code.length > 0 ? "" : "none";
