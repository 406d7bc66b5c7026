import { announcesFreezing, DEFAULT_TIMEOUT } from "./shared.js";

// The longest times in milliseconds for which the client's timer may rest in a page that is awake. Chromium runs the timers of a hidden
// page once a minute. Other browsers throttle less, but may suspend a hidden page without an event.
const MAX_REST = 5000;
const MAX_HIDDEN_REST = 25_000;
const MAX_CHROMIUM_REST = 70_000;

const isHidden = () => globalThis.document?.visibilityState === "hidden";

/**
 * Notices that the page has slept. The room may have another host by then, so the page's view is stale until an echo has returned. If the
 * relay stays silent, the page goes on with the view that it has, as in any partition.
 */
export class Sleep {
  #client;
  #ranAt = Date.now();
  #ranAtUptime = performance.now();
  #wasHidden = isHidden();
  #silentSince = 0;

  /** The number of the echo that ends the doubt, or 0 if there is no doubt. */
  #awaitedEcho = 0;

  constructor(client) { this.#client = client; }

  /** Checks first, because the page's overdue timers may run before the client's. */
  get isViewStale() {
    this.check();
    return this.#awaitedEcho > 0;
  }

  check() {
    const now = Date.now();
    const uptime = performance.now();
    const rest = now - this.#ranAt;
    const maxRest = !this.#wasHidden ? MAX_REST : announcesFreezing() ? MAX_CHROMIUM_REST : MAX_HIDDEN_REST;

    // On most systems, `performance.now` stands still while the device sleeps. Throttling never makes the two clocks differ.
    const hasSlept = rest > maxRest || rest - (uptime - this.#ranAtUptime) > MAX_REST;
    this.#ranAt = now;
    this.#ranAtUptime = uptime;
    this.#wasHidden = isHidden();
    if (hasSlept)
      this.woke();
    else if (this.#awaitedEcho && Math.abs(now - this.#silentSince) > DEFAULT_TIMEOUT)
      this.#endDoubt();
  }

  woke() {
    const { echoes, peers, presence } = this.#client;
    const wasInDoubt = this.#awaitedEcho > 0;
    if (peers.count === 1 && !wasInDoubt)
      return;

    this.#awaitedEcho = echoes.nextNumber;
    this.#silentSince = Date.now();
    echoes.request();
    presence.updateSoon();

    // A connection that has died during the sleep must not pass for a silent relay.
    if (presence.isSenior && !wasInDoubt)
      this.#client.checkConnection();
  }

  /** Call this before a message of the relay is handled, while the view is still the one from before the sleep. */
  heardRelay() {
    this.check();
    this.#silentSince = Date.now();
  }

  echoed(number) {
    if (this.#awaitedEcho && number >= this.#awaitedEcho)
      this.#endDoubt();
  }

  #endDoubt() {
    this.#awaitedEcho = 0;
    this.#client.presence.updateSoon();
  }
}
