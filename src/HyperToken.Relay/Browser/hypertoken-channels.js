// Lets a client of hypertoken.js join channels through its relay. hypertoken-channels.d.ts describes each member,
// docs/reference/browser-protocol.md the protocol. Bundle.targets joins this file and its imports into the one that relays serve, so no two
// of them may declare the same name.
//
// A client's Switchboard has a Membership for each channel, and correlates the relay's responses with their Calls. A relay forgets a page's
// channels when the connection ends, so each Membership joins again on every new one.
import { Inbox } from "./channels/inbox.js";
import { Membership } from "./channels/membership.js";
import { Switchboard } from "./channels/switchboard.js";

const switchboards = new WeakMap();

export async function joinChannel(client, name) {
  if (!switchboards.has(client))
    switchboards.set(client, new Switchboard(client));

  const inbox = new Inbox();
  const membership = new Membership(switchboards.get(client), name, inbox);
  await membership.begin();
  return new Channel(membership, inbox);
}

class Channel extends EventTarget {
  #membership;
  #inbox;

  constructor(membership, inbox) {
    super();
    this.#membership = membership;
    this.#inbox = inbox;
    inbox.target = this;
  }

  get name() { return this.#membership.name; }

  get mayPublish() { return this.#membership.mayPublish; }

  broadcast(type, payload) { return this.#membership.report(this.#membership.broadcast(type, payload)); }

  request(type, payload, options) { return this.#membership.report(this.#membership.request(type, payload, options)); }

  leave() { return this.#membership.leave(); }

  addEventListener(type, listener, options) {
    super.addEventListener(type, listener, options);
    if (type === "message")
      this.#inbox.release();
  }
}
