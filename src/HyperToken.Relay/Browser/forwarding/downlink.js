import { MAX_BUFFERED, PageLink } from "./page-link.js";

/** Browsers limit the length of a message. */
const CHUNK = 64 << 10;

/** The parent's end of a link in the tree of pages that forward large broadcasts. It sends payloads, and times the child's receipts. */
export class Downlink extends PageLink {
  send(bytes) {
    this.attempt(() => {
      if (this.channel.bufferedAmount + bytes.length > MAX_BUFFERED)
        throw new RangeError("The child does not take what it is sent.");

      this.meter.noteSent();
      for (let at = 0; at < bytes.length; at += CHUNK)
        this.channel.send(bytes.subarray(at, at + CHUNK));
    });
  }

  receive() {
    this.meter.noteReceipt();
    this.measure();
  }
}
