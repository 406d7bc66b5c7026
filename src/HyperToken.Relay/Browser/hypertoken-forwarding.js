// Lets pages pass large broadcasts on to each other. docs/reference/browser-protocol.md describes the protocol. Bundle.targets joins this
// file and its imports into the one that relays serve, so no two of them may declare the same name.
//
// The module stands between the client and its WebSocket, and restores the stream of messages that the relay would have sent. So order,
// rights and recovery from a lost relay remain the business of the client and the relay.
import { askForParts, joinParts } from "./client/parts.js";
import { Session } from "./forwarding/session.js";

/** Implements the part of the WebSocket interface that the client uses. */
export class ForwardingSocket {
  onmessage = null;
  onclose = null;
  onerror = null;

  #socket;
  #session;

  constructor(address, protocols) {
    const url = new URL(address);
    askForParts(url);

    // Pages without HTTPS cannot compute hashes.
    if (globalThis.RTCPeerConnection && globalThis.crypto?.subtle)
      url.searchParams.set("hypertoken-forwarding", this instanceof ReceivingSocket ? "receive" : "forward");

    this.#socket = new WebSocket(url.href, protocols);
    this.#session = new Session(text => this.send(text), data => this.onmessage?.({ data }));
    this.#socket.onmessage = joinParts(text => this.#session.receive(text));
    this.#socket.onerror = event => this.onerror?.(event);
    this.#socket.onclose = event => {
      this.#session.end();
      this.onclose?.(event);
    };
  }

  get bufferedAmount() { return this.#socket.bufferedAmount; }

  send(text) { this.#socket.send(text); }

  close(code) {
    this.#socket.onmessage = null;
    this.#socket.close(code);
    this.#session.end();
  }
}

/** Receives broadcasts from other pages, but forwards none. The base constructor tells the relay so. */
export class ReceivingSocket extends ForwardingSocket { }
