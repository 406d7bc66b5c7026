import { Meter } from "./meter.js";

/** Twice the bytes that a relay allows in flight on one link. */
export const MAX_BUFFERED = 8 << 20;

const MAX_CAUSE = 200;

/** One end of a WebRTC connection between a parent page and the child to which it forwards broadcasts. An error closes this link only. */
export class PageLink {
  meter = new Meter();
  isClosed = false;
  channel = null;

  #id;
  #reporter;
  #connection = null;
  #hasRemoteDescription = false;

  constructor(id, reporter) {
    this.#id = id;
    this.#reporter = reporter;
  }

  open(iceServers, makesOffer, receive) {
    this.attempt(async () => {
      const connection = this.#connection = new RTCPeerConnection({ iceServers });
      connection.onicecandidate = ({ candidate }) => candidate && this.#report("signal", JSON.stringify({ candidate }));
      connection.onconnectionstatechange = () => connection.connectionState === "failed" && this.fail("closed", "ICE has failed.");
      this.channel = connection.createDataChannel("hypertoken:forwarding", { negotiated: true, id: 0 });
      this.channel.binaryType = "arraybuffer";
      this.channel.onopen = () => this.#report("open");
      this.channel.onclose = () => this.fail("closed", "The data channel has closed.");
      this.channel.onmessage = ({ data }) => this.attempt(() => receive(data));
      if (makesOffer)
        await this.#sendDescription();
    });
  }

  signal(text) {
    this.attempt(async () => {
      const { candidate, description } = JSON.parse(text);
      if (candidate)
        return this.#connection.addIceCandidate(candidate);

      // Each further description or media section would make this page gather and report more candidates.
      if (this.#hasRemoteDescription || description.sdp.match(/^m=\w*/gm).join() !== "m=application")
        throw new Error("The other end wants more than a data channel.");

      this.#hasRemoteDescription = true;
      await this.#connection.setRemoteDescription(description);
      if (description.type === "offer")
        await this.#sendDescription();
    });
  }

  measure() {
    if (!this.meter.wantsSample)
      return;

    this.attempt(async () => {
      await this.meter.sample(this.#connection);
      if (!this.isClosed)
        this.#reporter.addStatistics();
    });
  }

  async attempt(action) {
    try {
      if (!this.isClosed)
        await action();
    } catch (error) {
      // The error may quote the other end, and a lone surrogate would make the whole report unreadable.
      this.fail("closed", String(error).slice(0, MAX_CAUSE).replace(/[^ -~]/g, "?"));
    }
  }

  fail(kind, cause) {
    this.#report(kind, cause);
    this.close();
  }

  close() {
    this.isClosed = true;
    this.#connection?.close();
  }

  async #sendDescription() {
    await this.#connection.setLocalDescription();
    this.#report("signal", JSON.stringify({ description: this.#connection.localDescription }));
  }

  #report(kind, text) {
    if (!this.isClosed)
      this.#reporter.addEvent(this.#id, kind, text);
  }
}
