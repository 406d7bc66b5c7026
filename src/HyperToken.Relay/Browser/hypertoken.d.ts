/** How messages to a peer travel: through relays, from browser to browser, or from browser to browser with the help of a TURN server. */
export type Path = "relay" | "direct" | "turn";

/** The payloads by the types of their messages. By default, any type can have any payload. */
export type AnyMessages = Record<string, any>;

export interface Options<Me = any> {
    /**
     * The code of the room to enter, at most 64 characters. If nobody is in it, it begins anew. Null is no room.
     * Case does not count: `aB3x` and `Ab3X` are one room. Use `exactRoom` for names that people do not type.
     */
    room?: string | null;

    /** In place of `room`: a name of any length in which case counts. The two Unicode spellings of an accented letter are the same. */
    exactRoom?: string | null;

    /** Who this client is, such as `{ name, color }`: at most 16,384 characters of JSON. The others get it with `joined`. */
    me?: Me;

    /** False suits rooms of thousands: `peers` is then empty, and `memberCount` is all that the client learns of the others. */
    memberList?: boolean;

    /** For how many milliseconds the relays keep the room's state after the last member has left. By default they allow a day. */
    keepState?: number;

    /** The relay's token, if it requires one. A function is called before each connection, so that it can bring a new token. */
    token?: string | (() => string | Promise<string>);

    /** The addresses of further relays of the same network. The client learns others by itself. */
    relays?: string[];

    /** Whether the client connects to peers directly when that is possible. The default is true. */
    direct?: boolean;

    /** The class to connect with: that of the package `ws` in Node.js 20, or one of `hypertoken-client/forwarding`. */
    WebSocket?: new (address: string) => object;
}

export interface Peer<Me = any> {
    path: Path;

    /** How long a message to the peer and its answer take, in milliseconds. Null until it is known. Reading `peers` has it measured anew. */
    roundTrip: number | null;

    /** What the peer says about itself, or null. */
    me: Me | null;
    isHost: boolean;

    /** Its user, if the relay checks who may do what, and it is not anonymous. */
    user?: string;
}

export interface Message<Type extends string = string, Payload = any> {
    /** The id of the sender. */
    from: string;

    /** The sender's user, as in `peers`. */
    user?: string;
    type: Type;
    payload: Payload;

    /** Whether the message was for everybody in the room, not only for this client. */
    isBroadcast: boolean;
}

export interface Request<Type extends string = string, Payload = any> {
    /** The id of the sender. */
    from: string;

    /** The sender's user, as in `peers`. */
    user?: string;
    type: Type;
    payload: Payload;

    /** Answers with a value, or with what a promise brings. If the promise fails, so does the sender's request. */
    answer(value?: unknown): void;
}

/** One of the messages: its `type` tells TypeScript the type of its payload. */
export type MessageOf<Messages> = { [Type in keyof Messages & string]: Message<Type, Messages[Type]> }[keyof Messages & string];

export type RequestOf<Messages> = { [Type in keyof Messages & string]: Request<Type, Messages[Type]> }[keyof Messages & string];

/** The arguments after the type of a message. The payload can be left out if it may be null. */
export type Content<Payload, Options> = null extends Payload ? [payload?: Payload, options?: Options] : [payload: Payload, options?: Options];

export interface Progress {
    /** How many bytes have arrived; with several receivers, at the slowest of them. */
    sent: number;
    size: number;
}

export interface SendOptions {
    /** For binary content: is called again and again while it travels. */
    onProgress?: (progress: Progress) => void;

    /**
     * For positions and the like: the message may get lost, and never arrives after a newer one of its type. It replaces one that still
     * waits, and holds up nothing else.
     */
    newestOnly?: boolean;
}

export interface Events<Messages = AnyMessages, Me = any> {
    /** The client is connected, for the first time or again. The address is its id at this relay; others may know it by either. */
    open: { id: string; address: string };

    /** The connection is lost. The client connects again by itself. */
    away: null;
    message: MessageOf<Messages>;

    /** A peer has called `request`, and waits for the answer. */
    request: RequestOf<Messages>;

    /** A part of binary content has arrived. */
    progress: { from: string; type: string; received: number; size: number };

    /** A peer is in this client's room. A client that the others have seen leave gets `left` and `joined` for each of them, too. */
    joined: { id: string; me: Me | null; user?: string };

    /** A peer has another `me`. */
    changed: { id: string; me: Me | null; user?: string };

    /** The room has another number of members. */
    memberCount: { count: number };

    /** This client has become the host, or is the host no longer. */
    host: { isHost: boolean };

    /** A key of `state` has changed, by this client or another. The value of a deleted key is undefined. */
    state: { key: string; value: any; from: string | null; user?: string };

    /** A peer is no longer in this client's room. */
    left: { id: string };

    /** Messages to a peer take another path. */
    path: { id: string; path: Path };

    /** So many messages of a peer are lost for good. */
    missed: { from: string; count: number };

    /** The relay has answered `askRelay`, or said something else for which there is no other event. */
    relay: { type: string; [field: string]: unknown };

    /** Something has failed. If it was a call, its promise fails with the same error. */
    error: Error;
}

export type Listener<Detail> = ((event: CustomEvent<Detail>) => void) | EventListenerObject | null;

/** The name of an event that is only known at run time. A literal must be one of the events, so a misspelt one does not compile. */
export type AnyName<Name> = string extends Name ? Name : never;

/**
 * A client of a network of relays.
 * @typeParam Messages The payloads by type, such as `{ chat: string; move: [number, number] }`. Nothing checks that others keep to them.
 * @typeParam Me What clients say about themselves.
 * @typeParam State The keys and values that the members of a room share.
 */
export class HyperToken<Messages = AnyMessages, Me = any, State = Record<string, any>> extends EventTarget {
    /** @param address The address of a relay. The default is the server of the page. */
    constructor(address?: string, options?: Options<Me>);

    /** Ends when the client is connected, and in its room if it was given one. It then has the room's `state`. */
    readonly ready: Promise<string | null>;

    /** The id by which the others know this client. Null until it is connected. */
    readonly id: string | null;

    /** The code of this client's room, or null. */
    readonly room: string | null;

    /** The others in this client's room by their ids. If it is in none, those that are in none either. */
    readonly peers: Map<string, Peer<Me>>;

    /** The number of clients in the room, this one included. In a room of thousands it may be a few seconds old. */
    readonly memberCount: number;

    /** Who the relay takes this client for, and what it allows it in its room. */
    readonly access: { readonly user: string | null; readonly mayPublish: boolean; readonly mayWrite: boolean };

    /** Who this client is. Assign a new value to change it; the others get `changed`. */
    me: Me | null;

    /** Whether this client has been in its room the longest. Older versions of this module, and clients of other kinds, do not count. */
    readonly isHost: boolean;

    /**
     * An object that the members of the room share, with at most 262,144 characters of JSON. Assign or delete its keys; for each key the last
     * writer wins. The values are frozen, so assign a changed copy. It lasts while anybody is in the room, and for `keepState`.
     */
    readonly state: Partial<State>;

    /**
     * Tells everybody in the room. The promise ends when the message is on its way. It can have 5 million characters of JSON. A Blob, an
     * ArrayBuffer or a typed array travels in parts, and can have 256 MiB. For these, the promise ends when everybody has it who stays.
     */
    broadcast<Type extends keyof Messages & string>(type: Type, ...content: Content<Messages[Type], SendOptions>): Promise<void>;

    /**
     * Tells one peer, in whatever room it is. The promise ends when the peer has the message, and fails if the peer has left. Clients of
     * other kinds acknowledge nothing: for them, it ends when the message is on its way.
     */
    send<Type extends keyof Messages & string>(peerId: string, type: Type, ...content: Content<Messages[Type], SendOptions>): Promise<void>;

    /** Asks one peer, which gets the event `request`. It fails if the peer leaves, or does not answer within the timeout of 10,000 ms. */
    request<Answer = any, Type extends keyof Messages & string = keyof Messages & string>(
        peerId: string, type: Type, ...content: Content<Messages[Type], { timeout?: number }>): Promise<Answer>;

    /** Opens a new room, enters it, and returns its code. */
    createRoom(): Promise<string>;

    /** Enters a room. If nobody is in it, that fails; with `create` the room begins anew. With `exact`, the code is an `exactRoom`. */
    joinRoom(code: string, options?: { create?: boolean; exact?: boolean }): Promise<string>;

    leaveRoom(): Promise<null>;

    /** Returns a client for a further room, with this one's options and `me`. It has a connection and an id of its own, and closes with this one. */
    openRoom(options: Options<Me>): this;

    /** Sends what was said before, says goodbye, and disconnects for good. All further calls fail. */
    close(): void;

    /** Sends the relay a request for which there is no other method. The answer is an event `relay`. */
    askRelay(message: { type: string; [field: string]: unknown }): Promise<void>;

    addEventListener<Name extends keyof Events>(
        type: Name, listener: Listener<Events<Messages, Me>[Name]>, options?: boolean | AddEventListenerOptions): void;
    addEventListener<Name extends string>(
        type: AnyName<Name>, listener: EventListenerOrEventListenerObject | null, options?: boolean | AddEventListenerOptions): void;
    removeEventListener<Name extends keyof Events>(
        type: Name, listener: Listener<Events<Messages, Me>[Name]>, options?: boolean | EventListenerOptions): void;
    removeEventListener<Name extends string>(
        type: AnyName<Name>, listener: EventListenerOrEventListenerObject | null, options?: boolean | EventListenerOptions): void;
}
