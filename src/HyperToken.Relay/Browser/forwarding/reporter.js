/** In milliseconds. The relay reserves part of the client's rate limit for ten reports a second. */
const REPORT_PAUSE = 100;

/** Gathers confirmations, events and measurements into reports for the relay. */
export class Reporter {
  #toRelay;
  #links;
  #got = 0;
  #events = [];
  #stats;
  #sentAt = -Infinity;
  #timer = null;

  constructor(toRelay, links) {
    this.#toRelay = toRelay;
    this.#links = links;
  }

  confirm(number) {
    this.#got = number;
    this.#sendSoon();
  }

  tell(link, kind, text = "") {
    this.#events.push([link, kind, text]);
    this.#sendSoon();
  }

  /** A page sends on all links at once, so their rates add up. Those that are not measured yet count as the average. */
  tellStatistics() {
    const meters = [...this.#links.values()].map(link => link.meter);
    const sending = meters.filter(meter => meter.hasSent);
    const rates = sending.map(meter => meter.rate).filter(Number.isFinite);
    const bandwidth = rates.length > 0 ? Math.round(mean(rates) * sending.length) : undefined;
    this.#stats = { bandwidth, loss: mean(meters.map(meter => meter.loss)) };
    this.#sendSoon();
  }

  end() { clearTimeout(this.#timer); }

  /** Browsers throttle the timers of hidden pages, so a report that is due is sent without a timer. */
  #sendSoon() {
    clearTimeout(this.#timer);
    const pause = this.#sentAt + REPORT_PAUSE - performance.now();
    if (pause > 0) {
      this.#timer = setTimeout(() => this.#sendSoon(), Math.ceil(pause));
      return;
    }

    this.#sentAt = performance.now();
    this.#toRelay(JSON.stringify({ type: "relay:forwarding", got: this.#got, events: this.#events.splice(0), stats: this.#stats }));
    this.#stats = undefined;
  }
}

function mean(numbers) { return numbers.reduce((sum, number) => sum + number, 0) / numbers.length; }
