/** In bytes. A smaller sample says nothing about the link's capacity. */
const MIN_SAMPLE = 256 << 10;

/** In milliseconds. */
const SAMPLE_INTERVAL = 5000;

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

  /** Whether a sample is due and the link is idle. Only an idle link has delivered all the bytes that the statistics count as sent. */
  get wantsSample() { return this.#inFlight === 0 && performance.now() - this.#sampledAt > SAMPLE_INTERVAL; }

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

  /** Ignores checks from before the path was chosen, when losses are normal, and the last check, which may be in flight. */
  #measureLoss(pair) {
    if (this.#firstPair?.id !== pair.id)
      this.#firstPair = pair;

    const requests = pair.requestsSent - this.#firstPair.requestsSent;
    const responses = pair.responsesReceived - this.#firstPair.responsesReceived;
    this.loss = requests - responses > 1 ? (requests - responses - 1) / requests : 0;
  }

  /** Subtracts one round trip for each busy period. Queueing inflates round trips, so at most half of the time is subtracted. */
  #measureRate(bytesSent, roundTrip) {
    const time = Math.max(this.#busyTime - this.#busyPeriods * roundTrip, this.#busyTime / 2, 1);
    this.rate = (bytesSent - this.#bytes) * 1000 / time;
    this.#bytes = bytesSent;
    this.#busyTime = this.#busyPeriods = 0;
  }
}
