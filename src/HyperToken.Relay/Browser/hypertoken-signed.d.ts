import {
  HyperToken as Client, type AnyMessages, type AnyName, type Events, type Listener, type Message, type MessageOf, type Options,
} from "./hypertoken.js";

export type * from "./hypertoken.js";

export interface SignedOptions<Me = any> extends Options<Me> {
    /** Signs all messages except files and requests, and is the author of claims. See `loadKey` and `createKey`. */
    key?: CryptoKeyPair;
}

export interface SignedMessage extends Message {
    /** The id of the key that signed the message for this room or this client; null if the message is unsigned or cannot be verified. */
    author: string | null;
}

/** A signed statement that a key has a value until a certain date. */
export interface Claim {
    /** The subject of the claim, as `keyOf` returns it. */
    key: string;

    /** The id of the key that has signed the claim. */
    author: string;
    value: string;

    /** The value as bytes. TypeScript calls this type `Uint8Array<ArrayBuffer>` from version 5.7 on. */
    bytes: ReturnType<Uint8Array["slice"]>;
    until: Date;
}

export interface ClaimResult {
    /**
     * What the key's keepers have proved. Act on this, and not on the counts.
     * - `unclaimed`: a majority knows that the key has no claim.
     * - `claimed`: a majority stores the one claim in `claims`, and none knows another.
     * - `contradicted`: the key has two claims.
     * - `undecided`: too few could tell. The key may have any claim, and a new claim may be stored. Ask again later.
     */
    verdict: "unclaimed" | "claimed" | "contradicted" | "undecided";

    /** A sentence that says why the verdict is `undecided`, or null for any other. */
    reason: string | null;

    /** No claim, one, or two that contradict each other. */
    claims: Claim[];

    /** How many peers keep the claim until it expires, at most 20, and how many have responded. */
    keepers: number;
    answers: number;

    /** How many keepers have not responded, and so may have a claim that `claims` lacks. */
    silentKeepers: number;

    /** The most frequent reason for which peers rejected the claim, or null. */
    refusal:
        "conflict" | "ended" | "tooLongLived" | "tooLarge" | "badSignature" | "full" | "busy" | "rejected" | "overShare" | "noFile" | null;

    /** Whether there are two claims. */
    isConflict: boolean;
}

export interface SignedEvents<Messages = AnyMessages, Me = any> extends Omit<Events<Messages, Me>, "message"> {
    message: MessageOf<Messages> & Pick<SignedMessage, "author">;

    /** Somewhere in the network, two claims contradict each other. */
    contradiction: { key: string; claims: [Claim, Claim] };
}

/** A client that signs its messages, and makes and finds claims. Needs a page with HTTPS, or one at localhost. */
export class HyperToken<Messages = AnyMessages, Me = any, State = Record<string, any>> extends Client<Messages, Me, State> {
    /** @param address The address of a relay. The default is the server of the page. */
    constructor(address?: string, options?: SignedOptions<Me>);

    /**
     * Claims that a key has a value. If somebody claims another value for it before the claim expires, all listeners are notified.
     * Many calls at once wait their turn. The call fails if no keeper has a file, or the relay's validator rejects the claim.
     * @param key Text or bytes of any length. The network sees only their hash, so every byte counts:
     * pass what people type as `text.trim().normalize()`.
     * @param value At most 4,096 bytes, readable for everybody.
     * @param until The expiry, 1 minute to 366 days from now.
     * @param author The key that signs; by default the client's own.
     */
    claim(key: string | BufferSource, value: string | BufferSource, until: Date | number, author?: CryptoKeyPair): Promise<ClaimResult>;

    /** Asks the network what has been claimed for a key. */
    findClaim(key: string | BufferSource): Promise<ClaimResult>;

    addEventListener<Name extends keyof SignedEvents>(
        type: Name, listener: Listener<SignedEvents<Messages, Me>[Name]>, options?: boolean | AddEventListenerOptions): void;
    addEventListener<Name extends string>(
        type: AnyName<Name>, listener: EventListenerOrEventListenerObject | null, options?: boolean | AddEventListenerOptions): void;
    removeEventListener<Name extends keyof SignedEvents>(
        type: Name, listener: Listener<SignedEvents<Messages, Me>[Name]>, options?: boolean | EventListenerOptions): void;
    removeEventListener<Name extends string>(
        type: AnyName<Name>, listener: EventListenerOrEventListenerObject | null, options?: boolean | EventListenerOptions): void;
}

/** Returns the key that this browser stores for the site under a name. The first call creates it, and requests persistent storage. */
export function loadKey(name?: string): Promise<CryptoKeyPair>;

/** Returns a new key that is not stored. */
export function createKey(): Promise<CryptoKeyPair>;

/** Returns the id of a key: the `author` of everything that it signs. */
export function authorOf(key: CryptoKeyPair): Promise<string>;

/** Returns the `key` of claims for a text or for bytes. */
export function keyOf(key: string | BufferSource): Promise<string>;
