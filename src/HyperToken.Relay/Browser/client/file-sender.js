import { MAX_FILE_BYTES } from "./file-receiver.js";
import { ignore, markHandled, toBase64 } from "./shared.js";

// Sizes in bytes. A file is read and confirmed in chunks. A chunk is sent in parts, whose size depends on the path.
const CHUNK = 1_200_000;
const LINK_PART = 24_000;
const BINARY_PART = 60_000;
const RELAY_PART = 240_000;

const CHUNKS_IN_FLIGHT = 2;

let lastFile = 0;

/**
 * Sends binary content chunk by chunk. Where possible it uses a fast path that may lose parts: one relayed broadcast for several receivers,
 * or raw bytes on a data channel for one. Each receiver then reports its progress, and gets the rest over its reliable Link.
 */
export async function sendFile(client, peers, type, content, { isBroadcast, onProgress }) {
  const blob = content instanceof Blob ? content : new Blob([content]);
  const { size } = blob;
  if (size > MAX_FILE_BYTES)
    throw new RangeError(`A file can have ${MAX_FILE_BYTES >> 20} MiB.`);

  const file = ++lastFile;
  const { sendLog } = client;
  const sent = new Map(peers.map(peer => [peer, 0]));
  const upToDate = peers.filter(peer => peer.isUpToDate);
  const relayReceivers = client.room && upToDate.length > 1 ? upToDate : [];
  const read = at => markHandled(blob.slice(at, at + CHUNK).arrayBuffer());

  // Push to the link itself, which keeps the item even for a peer that has left and may return.
  const abort = peer => sent.delete(peer) && peer.link?.push(JSON.stringify({ file, isOver: true })) && client.scheduleSend(peer);

  // A receiver that leaves does not fail a broadcast.
  const forEachPeer = send => markHandled(Promise.all([...sent.keys()].map(peer => send(peer).catch(error => {
    abort(peer);
    if (!isBroadcast || peer.isPresent)
      throw error;
  }))));

  function progress(peer, bytes) {
    if (sent.get(peer) < bytes) {
      sent.set(peer, bytes);
      onProgress?.({ sent: Math.min(...sent.values()), size });
    }
  }

  try {
    const inFlight = [];
    let next = read(0);
    await forEachPeer(peer => peer.push(JSON.stringify({ file, type, name: content.name, mime: content.type, size, isBroadcast })));
    for (let at = 0; at < size && sent.size > 0; at += CHUNK) {
      const chunk = { file, at, bytes: new Uint8Array(await next) };
      next = read(at + CHUNK);

      // The sharers get the chunk in one relayed broadcast. A new send log means that this client has left their room.
      const sharers = relayReceivers.filter(peer => sent.has(peer) && client.sendLog === sendLog);
      if (sharers.length > 0)
        await shareChunk(client, sharers, chunk);

      inFlight.push(forEachPeer(peer => sendChunk(peer, chunk, sharers.includes(peer), bytes => progress(peer, bytes))));
      if (inFlight.length > CHUNKS_IN_FLIGHT)
        await inFlight.shift();
    }

    await Promise.all(inFlight);
  } catch (error) {
    peers.forEach(abort);
    throw error;
  }
}

function* partsOf({ at, bytes }, length, from = at) {
  for (let start = Math.max(from, at); start < at + bytes.length; start += length)
    yield { at: start, part: bytes.subarray(start - at, start - at + length) };
}

/** Broadcasts a chunk to `sharers` through the relay. It lists all other clients as reached directly, so that relays skip them. */
async function shareChunk(client, sharers, chunk) {
  for (const { at, part } of partsOf(chunk, RELAY_PART)) {
    const others = client.peers.recipients.filter(peer => !sharers.includes(peer)).map(peer => peer.address);
    const text = JSON.stringify({ type: "hypertoken:file", payload: { file: chunk.file, at, part: toBase64(part) } });
    if (!client.rooms.isChanging)
      await client.post(text, { direct: JSON.stringify(others) }).catch(ignore);
  }
}

async function sendChunk(peer, chunk, isShared, progress) {
  const { file, at, bytes } = chunk;
  const isDirect = !isShared && peer.isUpToDate && peer.dataChannel?.isOpen;
  if (isDirect)
    await enqueue(peer, () => sendBinary(peer.dataChannel, chunk));

  const received = isShared || isDirect ? (await peer.pendingRequests.ask({ file, upTo: at + bytes.length })).payload : at;
  if (!(received >= at + bytes.length)) {
    await enqueue(peer, () => Promise.all([...partsOf(chunk, LINK_PART, received)].map(({ at: start, part }) =>
      peer.push(JSON.stringify({ file, at: start, part: toBase64(part) }))
        .then(() => isShared || isDirect || progress(start + part.length)))));
  }

  progress(at + bytes.length);
}

async function sendBinary(dataChannel, chunk) {
  for (const { at, part } of partsOf(chunk, BINARY_PART)) {
    const message = new Uint8Array(8 + part.length);
    const header = new DataView(message.buffer);
    header.setUint32(0, chunk.file);
    header.setUint32(4, at);
    message.set(part, 8);
    await dataChannel?.sendBinary(message);
  }
}

/** Interleaves files chunk by chunk. This bounds the queue, and a small file does not wait for a large one. */
function enqueue(peer, send) {
  const sent = peer.fileQueue.then(send);
  peer.fileQueue = sent.catch(ignore);
  return sent;
}
