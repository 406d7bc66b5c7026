import { Hearing } from "./broadcasts.js";
import { Channel } from "./channel.js";
import { FileReceiver } from "./file-receiver.js";
import { Link } from "./link.js";
import { payloadOf, withUser } from "./payloads.js";
import { Member } from "./presence.js";
import { Questions } from "./questions.js";
import { failure, ignore, MAX_PIECE, PATIENCE, randomText, RELAY_FRAME, toBase64, toPeer, VERSION } from "./shared.js";

const MAX_NEWEST_TYPES = 1000;

// Times in milliseconds.
const ACK_PAUSE = 50;
const PING_PAUSE = 2000;
const CHANNEL_LIMIT = 15_000;

/** Another client, with the link and the data channel to it. */
export class Peer {
  version = 0;

  /** Whether the peer receives this client's broadcasts, from which number on, and the stream in which it was last greeted. */
  isHere = false;
  since = 1;
  greeted = 0;

  held = null;
  isChecked = false;

  /** Whether both clients are members of a room that the relays keep. The relay then vouches for the peer's identity. */
  isMember = false;
  user;
  canRepeat = true;
  hearing = new Hearing(this);

  /** Set once the peer is a friend: both sides have exchanged keys. */
  theirKey = null;

  leftAt = 0;
  dormantSince = 0;
  heardAt = Date.now();
  link = null;
  channel = null;
  files = new FileReceiver(this);
  questions = new Questions(this);

  /** Resolves when the last queued file chunk for this peer has been sent. */
  fileTurn = Promise.resolve();

  #client;
  #key = randomText();
  #knowsMeAs;
  #hears;
  #newest = new Map();
  #wokeAt = -Infinity;
  #isBack = false;
  #failure = null;
  #takesChannels = false;
  #isProving = false;
  #ackTimer = null;
  #retryAt = 0;
  #retryPause = 1000;

  constructor(client, address) {
    this.#client = client;
    this.id = this.address = address;
    this.#knowsMeAs = client.address;
    this.member = new Member(client, this);
  }

  get path() { return this.channel?.path ?? "relay"; }

  /** Whether the peer supports profiles, shared state, requests, binary data in objects, and the fast paths for files. */
  get isCurrent() { return this.version >= VERSION; }

  tell(type, detail) { this.member.emit(type, withUser({ ...detail, from: this.id }, this.user)); }

  /** Marks the peer as present in the room. A dormant peer also gets the broadcasts that it has missed. */
  enter() {
    this.isHere = true;
    this.#isBack = this.dormantSince > 0;
    if (this.#isBack)
      [this.dormantSince, this.#failure, this.#wokeAt] = [0, null, Date.now()];
    else
      this.since = this.#client.kept.list.find(this.id)?.since ?? this.#client.speech.last + 1;
  }

  /** Rejects the promises of unacknowledged messages, although the peer still receives them if it returns. */
  fallAsleep() {
    this.dormantSince = Date.now();
    this.#fail(new Error(`${this.id} has left.`));
  }

  greet(isAgain) {
    const { canBeDirect, presence, room, speech } = this.#client;
    this.link ??= new Link({ key: this.#key, direct: canBeDirect, version: VERSION });
    if (this.isHere && (isAgain || this.greeted !== speech.stream)) {
      this.greeted = speech.stream;
      const isBack = this.#isBack;
      const start = [speech.stream, this.since, isBack ? 0 : speech.last];
      this.#isBack = false;
      this.link.push(JSON.stringify({ start, room, profile: presence.profile, isBack }))?.then(() => { this.#hears = speech; }, ignore);
      if (isBack)
        this.#repeatBroadcasts(this.since);
    }

    this.#client.wake(this);
  }

  push(item) {
    if (this.#failure)
      return failure(this.#failure);

    this.greet();
    return this.link.push(item) ?? failure(new Error("Too much waits for this peer."));
  }

  /** Returns a falsy value if the relay has to carry this broadcast, or still carries earlier ones. */
  tellDirectly(item) {
    if (!this.channel?.isOpen || this.#hears !== this.#client.speech)
      return null;

    this.#client.wake(this);
    return this.link.push(item);
  }

  /** Returns false if the relay has to carry the queued items. */
  flush() {
    if (!this.channel?.isOpen)
      return false;

    for (let frame; this.channel.hasRoom && (frame = this.link.next(MAX_PIECE));)
      this.channel.send(frame);

    return true;
  }

  next(limit) { return this.#isProving ? null : this.link?.next(limit); }

  receive(frame) {
    this.heardAt = Date.now();
    if (frame.was)
      return;

    if (!this.link)
      this.greet();

    const { number } = this.link;
    const items = this.link.take(frame);
    const hasForgotten = this.link.number !== number;
    if (hasForgotten)
      this.member.rejoin();

    items.forEach(item => this.#handle(item));
    if (!this.link)
      return;

    if (frame.again || hasForgotten)
      this.greet(true);

    // Relays have a rate limit, so delay acknowledgements to combine them.
    if (this.path !== "relay" || this.link.hasMore || frame.more)
      this.#client.wake(this);
    else if (this.link.owes && !this.#ackTimer)
      this.#ackTimer = setTimeout(() => { this.#ackTimer = null; this.#client.wake(this); }, ACK_PAUSE);
  }

  hear(item) {
    this.heardAt = Date.now();
    this.hearing.take(item);
  }

  /** Delivers a `newestOnly` message, unless a later message of its type has overtaken it. */
  hearNewest(item) {
    const { type, newest } = item;
    const isBroadcast = item.isBroadcast === true;
    const key = `${isBroadcast} ${type}`;
    if (newest <= this.#newest.get(key) || isBroadcast && !this.isHere && !this.isMember)
      return;

    if (this.#newest.size === MAX_NEWEST_TYPES)
      this.#newest.clear();

    this.#newest.set(key, newest);
    this.tell("message", { type, payload: payloadOf(item), isBroadcast });
  }

  /** Discards the ordering state of the peer's broadcasts in other rooms. */
  listenIn(room) {
    if (this.hearing.room !== room)
      this.hearing = new Hearing(this);
  }

  /** Retransmits, because messages may have been lost. At a new address, this client first proves its identity. */
  async reconnect(hasMoved) {
    if (this.theirKey && (hasMoved || this.#knowsMeAs !== this.#client.address)) {
      this.#isProving = true;
      await this.prove([this]);
      this.#isProving = false;
    }

    this.#knowsMeAs = this.#client.address;
    if (this.link) {
      this.link.repeat(true);
      this.greet(true);
    }
  }

  async prove(friends) {
    const was = await Promise.all(friends.map(friend => friend.proofFor(this.address)));
    await this.post({ type: "hypertoken:link", was }).catch(ignore);
  }

  proofFor(address) { return proofOf(this.#key, this.theirKey, this.#client.address, address); }

  proofFrom(address) { return proofOf(this.theirKey, this.#key, address, this.#client.address); }

  tick(now, wantsRoundTrip) {
    this.hearing.tick(now);
    this.member.tick(now);
    this.files.tick(now);
    const isStuck = this.link?.isStuck(now);
    if (isStuck || this.channel?.isOpen === false && now > this.#retryAt)
      this.channel?.close();
    if (isStuck) {
      this.link.repeat();
      this.#client.wake(this);
    }

    if (wantsRoundTrip && this.isHere && this.isCurrent && this.link?.isIdle && now - this.link.answeredAt > PING_PAUSE)
      this.push("{}");

    this.#upgrade(now);
  }

  /** Retransmits all unacknowledged items, and says goodbye. */
  *leave(bye) {
    if (this.isHere || !bye.mayReturn)
      this.link.push(JSON.stringify({ bye }));

    this.link.repeat();
    for (let frame; (frame = this.link.next(RELAY_FRAME, Infinity));)
      yield toPeer(this.address, frame);
  }

  end(error) {
    this.#fail(error);
    this.link = null;
  }

  post(message) { return this.#client.post(toPeer(this.address, JSON.stringify(message))); }

  signal(message) {
    if (message.type === "webrtc-offer") {
      const { address, peers } = this.#client;
      if (!this.link || !peers.takesChannels || this.channel?.isOpen === false && address < this.address)
        return;

      this.channel?.close();
      this.#openChannel();
    }

    this.channel?.signal(message);
  }

  closed(wasOpen) {
    this.channel = null;
    this.#retryPause = wasOpen ? 2000 : Math.min(this.#retryPause * 2, 300_000);
    this.#retryAt = Date.now() + this.#retryPause;
    if (wasOpen && !this.#failure)
      this.changePath();
  }

  /** Retransmits, because items in flight may be lost, or overtaken on the new path. */
  changePath() {
    this.link.repeat();
    this.#client.wake(this);
    this.member.emit("path", { id: this.id, path: this.path });
  }

  #fail(error) {
    this.#failure = error;
    this.link?.fail(error);
    this.questions.fail(error);
    this.channel?.close();
  }

  #handle(item) {
    const { hello, start, profile, want, bye } = item;
    const { isChecked, kept, peers, presence, room, speech, state } = this.#client;
    if (this.isMember && (hello || start))
      this.member.hearGreeting();
    else if (profile && !this.isMember)
      this.member.hear(profile, item.room);

    // Links bypass the relay's authorization, so they must not carry unauthorized broadcasts.
    if (isChecked && (start || want || item.broadcast || item.isBroadcast && kept.list.find(this.id)?.isMute !== false))
      return;

    if (start && item.isBack && this.isHere && Date.now() - this.#wokeAt > PATIENCE) {
      this.#repeatBroadcasts(this.since);
      this.member.rejoin();
      if (!this.isMember)
        presence.becomeYoungest();
    }

    if (hello) {
      this.theirKey = String(hello.key);
      this.version = Math.max(this.version, hello.version || 1);
      this.#takesChannels = hello.direct;
      this.#upgrade(Date.now());
    } else if (start) {
      this.hearing.start(start, item.room);
      if (item.room === room && !this.isMember)
        peers.meet(this);
    } else if (item.broadcast) {
      if (this.hearing.room === room)
        this.hear(item);
    } else if (want) {
      this.#repeatBroadcasts(this.isHere && want[0] === speech.stream ? Math.max(want[1], this.since) : Infinity);
    } else if (bye) {
      if (!("room" in bye))
        peers.forget(this, true);
      else if (bye.room === room)
        bye.mayReturn ? peers.putToSleep(this) : peers.part(this);
    } else if (item.ask) {
      this.#answer(item);
    } else if (item.answer) {
      this.questions.answered(item);
    } else if (item.state) {
      state.merge(this, item.state, item.room);
    } else if (item.file) {
      this.files.take(item);
    } else if ("payload" in item) {
      this.tell("message", { type: item.type, payload: payloadOf(item), isBroadcast: false });
    }
  }

  /** After an absence this runs without a request, so that old broadcasts precede any newer snapshot that a page sends on `joined`. */
  #repeatBroadcasts(first) { this.#client.speech.repeat(first).forEach(text => this.push(text)); }

  #answer(item) {
    const answer = value => this.questions.answer(item.ask, value);
    const { room, state } = this.#client;
    if ("wantsState" in item)
      answer(this.isHere && item.wantsState === room ? state.all : []);
    else if (item.file)
      answer(this.files.reached(item.file, item.upTo));
    else
      this.tell("request", { type: item.type, payload: payloadOf(item), answer });
  }

  // The peer with the smaller address offers a data channel.

  #upgrade(now) {
    const { address, peers } = this.#client;
    if (this.#takesChannels && !this.channel && now >= this.#retryAt && address < this.address && peers.takesChannels)
      this.#openChannel().offer();
  }

  #openChannel() {
    this.#retryAt = Date.now() + CHANNEL_LIMIT;
    return this.channel = new Channel(this.#client, this);
  }
}

/** Pages without HTTPS have no `crypto.subtle`, and send the proof unhashed. */
async function proofOf(...texts) {
  const text = texts.join();
  const digest = await crypto.subtle?.digest("SHA-256", new TextEncoder().encode(text));
  return digest ? toBase64(new Uint8Array(digest)) : text;
}
