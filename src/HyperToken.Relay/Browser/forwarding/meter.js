/** Less traffic says nothing about capacity. */
const MIN_SAMPLE = 256 << 10;

/** In milliseconds. */
const SAMPLE_PAUSE = 5000;

/** Measures one link with WebRTC's statistics. */
export class Meter {
  hasSent = false;

  /** The bytes per second that the link carries while it is busy. */
  rate = NaN;

  /** The share of connectivity checks without an answer. */
  loss = 0;

  #inFlight = 0;
  #busySince = 0;
  #busyTime = 0;
  #busyPeriods = 0;
  #bytes = 0;
  #sampledAt = -Infinity;
  #firstPair;

  /** Only an idle link has delivered all the bytes that the statistics count as sent. */
  get wantsSample() { return this.#inFlight === 0 && performance.now() - this.#sampledAt > SAMPLE_PAUSE; }

  noteSent() {
    this.hasSent = true;
    if (this.#inFlight++ === 0)
      this.#busySince = performance.now();
  }

  noteReceipt() {
    if (this.#inFlight === 0 || --this.#inFlight > 0)
      return;

    this.#busyTime += performance.now() - this.#busySince;
    this.#busyPeriods++;
  }

  async sample(connection) {
    this.#sampledAt = performance.now();
    const all = [...(await connection.getStats()).values()];
    const pair = all.find(({ type, nominated, state }) => type === "candidate-pair" && nominated && state === "succeeded");
    const channel = all.find(({ type }) => type === "data-channel");
    if (pair)
      this.#measureLoss(pair);
    if (this.#inFlight === 0 && channel?.bytesSent - this.#bytes >= MIN_SAMPLE)
      this.#measureRate(channel.bytesSent, (pair?.currentRoundTripTime ?? 0) * 1000);
  }

  /** Checks get lost while a path is being found, so those do not count. Nor does the last, which may be on its way. */
  #measureLoss(pair) {
    if (this.#firstPair?.id !== pair.id)
      this.#firstPair = pair;

    const asked = pair.requestsSent - this.#firstPair.requestsSent;
    const answered = pair.responsesReceived - this.#firstPair.responsesReceived;
    this.loss = asked - answered > 1 ? (asked - answered - 1) / asked : 0;
  }

  /** Each busy period includes a round trip, however fast the line is. A queue inflates that, so at most half is taken off. */
  #measureRate(bytesSent, roundTrip) {
    const time = Math.max(this.#busyTime - this.#busyPeriods * roundTrip, this.#busyTime / 2, 1);
    this.rate = (bytesSent - this.#bytes) * 1000 / time;
    this.#bytes = bytesSent;
    this.#busyTime = this.#busyPeriods = 0;
  }
}
