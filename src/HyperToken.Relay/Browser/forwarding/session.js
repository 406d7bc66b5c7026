import { KEEP_ALIVE } from "../client/parts.js";
import { Downlink } from "./downlink.js";
import { Inbox } from "./inbox.js";
import { Reporter } from "./reporter.js";
import { Uplink } from "./uplink.js";

const NOTICE = '{"type":"relay:forwarding",';

/**
 * Follows the relay's forwarding notices for the lifetime of one connection. They say which pages to link to, and which large messages
 * (payloads) to expect or forward on those links.
 */
export class Session {
  #links = new Map();
  #uplink = null;
  #iceServers = null;
  #toClient;
  #inbox;
  #reporter;

  /** The notice that has announced the next message as a payload. */
  #announced = null;

  constructor(toRelay, toClient) {
    this.#toClient = toClient;
    this.#inbox = new Inbox(toClient, (id, bytes) => this.#links.get(id)?.send(bytes));
    this.#reporter = new Reporter(toRelay, this.#links);
  }

  receive(text) {
    // Each part of a payload yields one, after the notice that has announced the payload.
    if (text === KEEP_ALIVE)
      return this.#toClient(text);

    // The first message is the relay's welcome.
    this.#iceServers ??= stunServersOf(JSON.parse(text));
    const announced = this.#announced;
    const notice = text.startsWith(NOTICE) ? JSON.parse(text) : null;
    this.#announced = null;

    // Other clients can send this type, too, but the relay then adds their id.
    if (notice && !notice.fromPeerId)
      this.#handleNotice(notice);
    else if (announced)
      this.#inbox.addCopy(announced.copy, announced.to, text);
    else
      this.#inbox.add(text);

    // The relay responds to the failure by sending all missing payloads.
    if (this.#inbox.isFull)
      this.#uplink?.fail("closed", "Too much data is queued behind a payload.");
  }

  end() {
    this.#reporter.end();
    this.#links.forEach(link => link.close());
    this.#links.clear();
    this.#inbox.end();
  }

  #handleNotice(notice) {
    if (notice.expect) {
      this.#inbox.reserve(notice.expect, notice.to);
      this.#uplink.expect(notice.expect, notice.length, notice.hash);
    } else if (notice.copy) {
      this.#announced = notice;
    } else if (notice.link) {
      this.#connect(notice.link, notice.isParent);
    } else if (notice.signal) {
      this.#links.get(notice.signal).signal(notice.text);
    } else if (notice.unlink) {
      this.#links.get(notice.unlink).close();
      this.#links.delete(notice.unlink);
    }
  }

  #connect(id, isParent) {
    const link = isParent ? new Downlink(id, this.#reporter) : new Uplink(id, this.#reporter, this.#inbox);
    if (!isParent)
      this.#uplink = link;

    this.#links.set(id, link);
    link.open(this.#iceServers, isParent, data => link.receive(data));
  }
}

/** Returns only the STUN servers. Forwarding through a TURN server would cost its operator more than the relay saves. */
function stunServersOf(welcome) {
  const urls = (welcome.iceServers ?? []).flatMap(server => server.urls).filter(url => /^stuns?:/i.test(url));
  return urls.length > 0 ? [{ urls }] : [];
}
