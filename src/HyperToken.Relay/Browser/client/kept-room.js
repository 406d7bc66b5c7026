import { Author } from "./broadcasts.js";
import { MemberList } from "./member-list.js";
import { VERSION } from "./shared.js";

/** More authors than a relay's history holds, so that no replayed broadcast is delivered twice. */
const MAX_AUTHORS = 20_000;
const FULL_ACCESS = Object.freeze({ user: null, mayPublish: true, mayWrite: true });
const NO_ACCESS = Object.freeze({ user: null, mayPublish: false, mayWrite: false });

/**
 * A room whose members, state and history the relays keep. The page sends each change to its relay once, and receives all updates from
 * there. After a lost connection it sends its position in each relay's stream, and the relay replays the rest.
 */
export class KeptRoom {
  /** False outside rooms, and at relays that keep none. It stays true while the client looks for another relay. */
  isInUse = false;

  /** Proves to any relay that the client's id is its own. */
  key;
  size = 0;
  rank = 0;

  /** The stamp for new keys while the room is provisional, because its relay may lack the real state. Otherwise 0. */
  newKeyStamp = 0;

  #client;
  #access = FULL_ACCESS;
  #keepState;
  #joinCount = 0;
  #positions = null;
  #authors = new Map();
  #snapshot = {};
  #unsent = new Set();

  /** The members' messages that a new connection has brought before the room's state. Null unless the client is re-entering. */
  #earlyLetters = null;

  /** The profile that the relay has, and the profile in the pending room request. */
  #publishedProfile;
  #requestedProfile;

  constructor(client, { memberList = true, keepState = 0 }) {
    if (!(keepState >= 0 && keepState < 2 ** 40))
      throw new RangeError("keepState is a number of milliseconds.");

    this.#client = client;
    this.#keepState = keepState;
    this.list = new MemberList(client, memberList !== false);
  }

  get access() { return this.#client.rooms.isRefused ? NO_ACCESS : this.#access; }

  /** Whether the client has a new connection, and has yet to compare its state with the relay's. */
  get isReentering() { return this.#earlyLetters !== null; }

  opened() {
    if (this.isInUse)
      this.#earlyLetters ??= [];
  }

  /** Delivers the messages that have waited for the response to a room request. */
  releaseLetters() {
    const letters = this.#earlyLetters;
    this.#earlyLetters = null;
    letters?.forEach(letter => this.received(letter));
  }

  /**
   * Begins a room request, and returns its `member` field, or undefined if the relay does not keep rooms. `stay` is the number of the
   * broadcast stream that the client will use in the room.
   */
  describe(isSameRoom) {
    const { id, presence, sendLog, welcome } = this.#client;
    const [me, rank] = [presence.me, isSameRoom ? presence.rank : null];
    this.#snapshot = {};
    this.#requestedProfile = me;
    return this.key && welcome.key && {
      id, key: this.key, entry: ++this.#joinCount, stay: sendLog.stream + Number(!isSameRoom), me, rank,
      memberList: this.list.isWanted, keepState: this.#keepState, at: isSameRoom ? this.#positions : null, knowsProvisional: true,
    };
  }

  /** Handles the response to a room request. `lostAt` is the time of the last message on the previous connection. */
  enter(response, lostAt) {
    const { member, members } = response;
    const client = this.#client;
    if (!member) {
      client.unsaved.setObstacle("No relay keeps the state here.");
      return this.isInUse && this.leave();
    }

    // `hasLeft` means that the other members have seen this client leave.
    const { user = null, mayPublish, mayWrite, rank, hasLeft, heard: lastReceivedPost } = member;
    this.isInUse = true;
    this.#access = Object.freeze({ user, mayPublish, mayWrite });
    client.unsaved.setObstacle(mayWrite ? null : "This client may not write here.");
    this.rank = rank;
    this.newKeyStamp = member.provisional ?? 0;
    this.#publishedProfile = JSON.stringify({ me: this.#requestedProfile, rank });
    this.#positions ??= {};
    if (hasLeft)
      client.presence.resetRank();

    this.#applyHeader(response);
    client.outbox.requeue(client.sendLog, lastReceivedPost, lostAt);
    client.state.compare(this.#snapshot);
    this.#snapshot = {};
    this.list.replace(members, hasLeft, lastReceivedPost === undefined && !hasLeft);
    this.publish();
  }

  /**
   * Forgets the relay's view of the room. Members that have a Peer stay until the Peer leaves, so the client can continue in the room at a
   * relay that keeps no rooms.
   */
  leave() {
    this.isInUse = false;
    this.#access = FULL_ACCESS;
    this.size = 0;
    this.newKeyStamp = 0;
    this.#positions = null;
    this.#authors.clear();
    this.#unsent.clear();
    this.#client.unicasts.clear();
    this.list.clear();
  }

  /** Returns false if the message is not about this room. */
  received(message) {
    const { type, items } = message;
    const client = this.#client;
    if (type === "room:state") {
      this.#snapshot = message;
    } else if (type === "room:news") {
      this.#applyHeader(message);
      items.forEach(item => client.guard(item.from ?? item.id, () => this.#applyItem(item)));
    } else if (type === "room:letter" && this.isReentering) {
      this.#earlyLetters.push(message);
    } else if (type === "room:letter") {
      client.guard(message.from, () => this.#dispatch(this.authorOf(message.from, message.user), message.message));
    } else if (type === "room:refused") {
      this.#applyRefusal(message);
    } else if (type === "room:at-risk") {
      if (!this.isReentering)
        client.unsaved.echoed(message.number, new Error(message.message));
    } else {
      return false;
    }

    return true;
  }

  /** Sends the client's profile (`me`) and rank (seniority) to the relay, if they still differ when the outbox reaches this entry. */
  publish() {
    if (this.isInUse && this.#profile !== this.#publishedProfile)
      this.#client.post("", { replaces: "room:me", write: () => this.takeProfile() });
  }

  /** Returns the message with the profile and rank if the relay lacks them, or an empty text. */
  takeProfile() {
    if (!this.isInUse || this.#profile === this.#publishedProfile)
      return "";

    this.#publishedProfile = this.#profile;
    return `{"type":"room:me",${this.#publishedProfile.slice(1)}`;
  }

  /** Sends a key's value to the relay, with the next message or else by itself. All keys that are written until then share one message. */
  write(key) {
    this.#client.unsaved.add(key);
    if (!this.isInUse || !this.access.mayWrite)
      return;

    if (this.#unsent.size === 0)
      this.#client.post("", { replaces: "room:write" });

    this.#unsent.add(key);
  }

  /** Returns the messages with the writes that have not been sent. */
  takeWrites() {
    const { limits, state } = this.#client;
    const batches = [];
    let length = Infinity;
    for (const text of state.entriesOf([...this.#unsent]).map(entry => JSON.stringify(entry))) {
      length += text.length;
      if (length > limits.frameLength) {
        batches.push([]);
        length = text.length;
      }

      batches.at(-1).push(text);
    }

    this.#unsent.clear();
    return batches.map(texts => `{"type":"room:write","entries":[${texts}]}`);
  }

  authorOf(id, user) {
    let author = this.#authors.get(id);
    if (!author) {
      if (this.#authors.size === MAX_AUTHORS)
        this.#authors.delete(this.#authors.keys().next().value);

      this.#authors.set(id, author = new Author(this.#client, id));
    }

    author.user = user;
    return author;
  }

  /** Returns the Peer for a member that uses this module, creating it if necessary. Most members of a large room never need one. */
  peerOf(id) {
    const member = this.list.find(id) ?? (this.list.isWanted ? null : this.#authors.get(id));
    return member?.client ? this.#client.peers.identify(member, this.authorOf(id, member.user)) : undefined;
  }

  get #profile() {
    const { me, rank, isFrozen } = this.#client.presence;
    return JSON.stringify({ me, rank: rank ?? this.rank, isFrozen: isFrozen || undefined });
  }

  #applyHeader({ at = {}, size, host, provisional }) {
    this.newKeyStamp = provisional ?? this.newKeyStamp;
    for (const [stream, position] of Object.entries(at))
      this.#positions[stream] = Math.max(this.#positions[stream] ?? 0, position);

    if (size) {
      this.size = size;
      this.list.host = host;
      this.#client.presence.updateSoon();
    }
  }

  #applyRefusal({ message: reason, refused, entries, byValidator }) {
    const client = this.#client;
    const error = new Error(reason);

    // This comes first, because a listener may write the key again.
    refused.forEach(([key]) => client.unsaved.refuse(key, error));
    client.state.rollBack(refused, entries);
    if (byValidator)
      refused.forEach(([key]) => client.emit("refused", { key, reason }));

    client.emit("error", error);
  }

  #applyItem(item) {
    const { id, left, from, user, entries, message, post } = item;
    const client = this.#client;

    // A member's `client` is its protocol version: 0 if it does not use this module, as with server code.
    if (entries)
      return client.state.mergeFromRelay(entries, from, user, this.list.find(from)?.client === 0);
    if ((id ?? left ?? from) === client.id)
      return;
    if (id)
      return this.list.put(item);
    if (left)
      return this.list.remove(left, item.isLost);

    const author = this.authorOf(from, user);
    if (!message)
      return author.reorderBuffer.handleLoss(post);

    // Broadcasts of server code have no number of their own, so they take that of the enclosing message (`post`).
    const broadcasts = message.type === "hypertoken:broadcasts" ? message.payload : [message];
    author.address = message.fromPeerId;
    author.client = post && !broadcasts[0].broadcast ? 0 : VERSION;
    if (post)
      broadcasts.forEach(each => author.reorderBuffer.ingest(each.broadcast ? each : { ...each, broadcast: post }));
    else if (author.peer?.link)
      this.#dispatch(author, message);
    else
      author.receiveUnnumbered(message);
  }

  /** Dispatches a member's message. A Peer is involved only if the member uses a link. */
  #dispatch(author, message) {
    const { peers } = this.#client;
    author.address = message.fromPeerId;
    const isLink = message.payload?.type === "hypertoken:link";
    author.client ||= isLink ? VERSION : 0;
    const peer = (isLink || author.peer?.link) && peers.identify(this.list.find(author.id) ?? author, author);
    if (peer)
      peers.receiveRelayed({ ...message, fromPeerId: peer.address });
    else
      author.receiveUnnumbered(message);
  }
}
