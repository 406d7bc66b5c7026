import { MAX_IN_FLIGHT, MAX_PIECE } from "./shared.js";

const PATH_POLL_INTERVAL = 5000;

/** A WebRTC connection with two data channels: one reliable, and one unreliable and unordered. */
export class DataChannel {
  /** "direct" or "turn". Null until the connection is open. */
  path = null;

  #peer;
  #connection;
  #data;
  #lossy;
  #capacityWaiters = [];

  constructor(client, peer) {
    this.#peer = peer;
    const connection = this.#connection = new RTCPeerConnection({ iceServers: client.welcome.iceServers });
    connection.onicecandidate = ({ candidate }) => candidate && peer.post({ type: "webrtc-ice-candidate", candidate });
    connection.onconnectionstatechange = () => /disconnected|failed/.test(connection.connectionState) && this.close();

    const data = this.#data = connection.createDataChannel("hypertoken:link", { negotiated: true, id: 0 });
    data.bufferedAmountLowThreshold = MAX_IN_FLIGHT / 8;
    data.binaryType = "arraybuffer";
    data.onbufferedamountlow = () => {
      peer.flush();
      this.#releaseWaiters();
    };
    data.onmessage = ({ data: content }) =>
      client.guard(peer.id, () => typeof content === "string" ? peer.receive(JSON.parse(content)) : peer.files.ingestBinary(content));
    data.onclose = () => this.close();
    data.onopen = () => this.#attempt(() => this.#findPath());

    this.#lossy = connection.createDataChannel("hypertoken:newest", { negotiated: true, id: 1, ordered: false, maxRetransmits: 0 });
    this.#lossy.onmessage = message => client.guard(peer.id, () => peer.receiveNewest(JSON.parse(message.data)));
  }

  get isOpen() { return this.path !== null; }

  get hasCapacity() { return this.#data.bufferedAmount < MAX_IN_FLIGHT / 4; }

  send(text) { this.#data.send(text); }

  /** Sends bytes once the buffer has capacity. They are dropped if the channel has closed. */
  async sendBinary(bytes) {
    while (this.#isInUse && !this.hasCapacity)
      await new Promise(resolve => this.#capacityWaiters.push(resolve));

    if (this.#isInUse && this.#data.readyState === "open")
      this.#data.send(bytes);
  }

  /**
   * Sends a `newestOnly` message unreliably. Returns false if the relay has to carry the message. On a full channel it is dropped, because
   * a newer one will follow.
   */
  sendNewest(text) {
    if (!this.isOpen || this.#lossy.readyState !== "open" || text.length > MAX_PIECE)
      return false;

    if (this.#lossy.bufferedAmount < MAX_PIECE)
      this.#lossy.send(text);

    return true;
  }

  offer() { this.#attempt(() => this.#sendDescription("offer")); }

  signal({ offer, answer, candidate }) {
    this.#attempt(async () => {
      if (candidate)
        return this.#connection.addIceCandidate(candidate);

      // A signal with neither offer nor answer means that the peer has closed the channel. This call then fails, and closes this end.
      await this.#connection.setRemoteDescription(offer ?? answer);
      if (offer)
        await this.#sendDescription("answer");
    });
  }

  close({ isSilent = false } = {}) {
    if (!this.#isInUse)
      return;

    // Signal the close through the relay, because the peer would not notice it on a dead path.
    if (this.isOpen && !isSilent)
      this.#peer.post({ type: "webrtc-close" });

    this.#connection.close();
    this.#peer.closed(this.isOpen && !isSilent);
    this.#releaseWaiters();
  }

  get #isInUse() { return this.#peer.dataChannel === this; }

  #releaseWaiters() { this.#capacityWaiters.splice(0).forEach(resolve => resolve()); }

  #attempt(action) { action().catch(() => this.close()); }

  async #sendDescription(kind) {
    await this.#connection.setLocalDescription();
    this.#peer.post({ type: `webrtc-${kind}`, [kind]: this.#connection.localDescription });
  }

  /** Finds out whether the path is direct. Polls, because at first the browser may not know that the path leads through a TURN server. */
  async #findPath() {
    const stats = await this.#connection.getStats();
    const all = [...stats.values()];
    const transport = all.find(({ selectedCandidatePairId }) => selectedCandidatePairId);

    // Not all browsers tell which pair is in use.
    const pair = stats.get(transport?.selectedCandidatePairId) ?? all.find(({ nominated, state }) => nominated && state === "succeeded");
    const ends = [pair?.localCandidateId, pair?.remoteCandidateId].map(id => stats.get(id) ?? {});
    if (!this.#isInUse)
      return;

    // If a packet from the peer's TURN server overtakes the candidate, Firefox calls that end "prflx" for good.
    const isTurn = ({ candidateType, address, port }) =>
      candidateType === "relay" || this.#connection.remoteDescription.sdp.includes(` ${address} ${port} typ relay`);
    const path = ends.some(isTurn) ? "turn" : "direct";
    setTimeout(() => this.#attempt(() => this.#findPath()), PATH_POLL_INTERVAL);
    if (path !== this.path) {
      this.path = path;
      this.#peer.changePath();
    }
  }
}
