/** In milliseconds. The relay reserves part of the client's rate limit for ten reports a second. */
const REPORT_INTERVAL = 100;

/** Gathers the confirmations, events and measurements of this page's forwarding links into reports for the relay. */
export class Reporter {
  #toRelay;
  #links;
  #confirmed = 0;
  #events = [];
  #stats;
  #sentAt = -Infinity;
  #timer = null;

  constructor(toRelay, links) {
    this.#toRelay = toRelay;
    this.#links = links;
  }

  confirm(number) {
    this.#confirmed = number;
    this.#sendSoon();
  }

  addEvent(link, kind, text = "") {
    this.#events.push([link, kind, text]);
    this.#sendSoon();
  }

  /** Reports bandwidth and loss. A page sends on all links at once, so their rates add up. Unmeasured links count as the average. */
  addStatistics() {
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
    const delay = this.#sentAt + REPORT_INTERVAL - performance.now();
    if (delay > 0) {
      this.#timer = setTimeout(() => this.#sendSoon(), Math.ceil(delay));
      return;
    }

    this.#sentAt = performance.now();
    this.#toRelay(JSON.stringify({ type: "relay:forwarding", got: this.#confirmed, events: this.#events.splice(0), stats: this.#stats }));
    this.#stats = undefined;
  }
}

function mean(numbers) { return numbers.reduce((sum, number) => sum + number, 0) / numbers.length; }
