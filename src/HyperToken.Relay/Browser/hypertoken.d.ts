/** How messages to a peer travel: through relays, from browser to browser, or from browser to browser with the help of a TURN server. */
export type Path = "relay" | "direct" | "turn";

/** The payloads by the types of their messages. By default, any type can have any payload. */
export type AnyMessages = Record<string, any>;

export interface Options<Me = any> {
    /**
     * The code of the room to enter, at most 64 characters, or null for no room. The room is created if it does not exist. Codes are
     * case-insensitive: `aB3x` and `Ab3X` are one room. Use `exactRoom` for names that people do not type.
     */
    room?: string | null;

    /** In place of `room`: a case-sensitive name of any length. Names are compared after Unicode normalization (NFC). */
    exactRoom?: string | null;

    /** This client's profile, such as `{ name, color }`: at most 16,384 characters of JSON. Other clients get it with `joined`. */
    me?: Me;

    /** False suits rooms of thousands: `peers` is then empty, and `memberCount` is all that the client learns of the others. */
    memberList?: boolean;

    /**
     * For how many milliseconds the relays keep the room's state after the last member has left. By default they allow a day. If no relay
     * has a folder for it, the client gets an `error`, unless the operator has chosen memory.
     */
    keepState?: number;

    /** The relay's token, if it requires one. A function is called before each connection, and before a JWT expires. */
    token?: string | (() => string | Promise<string>);

    /** The addresses of further relays of the same network. The client learns others by itself. */
    relays?: string[];

    /** Whether the client connects to peers directly when that is possible. The default is true. */
    direct?: boolean;

    /**
     * The class to connect with: that of the package `ws`, for example, or one of `hypertoken-client/forwarding`. It must pass on the
     * subprotocols, which carry the token and the session.
     */
    WebSocket?: new (address: string, protocols: string[]) => object;
}

export interface Peer<Me = any> {
    path: Path;

    /** The round-trip time in milliseconds, or null until it is known. Reading `peers` triggers a new measurement. */
    roundTrip: number | null;

    /** The peer's self-declared profile, or null. */
    me: Me | null;
    isHost: boolean;

    /** The peer's user id, if the relay authorizes clients and the peer is not anonymous. */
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

    /** Responds with a value or the result of a promise. If the promise rejects, the sender's request fails. */
    answer(value?: unknown): void;
}

/** One of the messages: its `type` tells TypeScript the type of its payload. */
export type MessageOf<Messages> = { [Type in keyof Messages & string]: Message<Type, Messages[Type]> }[keyof Messages & string];

export type RequestOf<Messages> = { [Type in keyof Messages & string]: Request<Type, Messages[Type]> }[keyof Messages & string];

/** The arguments after the type of a message. The payload can be left out if it may be null. */
export type Content<Payload, Options> =
  null extends Payload ? [payload?: Payload, options?: Options] : [payload: Payload, options?: Options];

export interface Progress {
    /** How many bytes have arrived; with several receivers, at the slowest of them. */
    sent: number;
    size: number;
}

export interface SendOptions {
    /** Called repeatedly while binary content is being sent. */
    onProgress?: (progress: Progress) => void;

    /**
     * For positions and the like: the message may get lost, and never arrives after a newer one of its type. It replaces a queued message
     * of its type, and delays no other messages.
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

    /** A peer is in this client's room. If a peer has seen this client leave, this client gets `left` and `joined` for that peer, too. */
    joined: { id: string; me: Me | null; user?: string };

    /** A peer has changed its `me`. */
    changed: { id: string; me: Me | null; user?: string };

    /** The number of members has changed. */
    memberCount: { count: number };

    /** This client has become the host, or has stopped being the host. */
    host: { isHost: boolean };

    /** A key of `state` has changed, by this client or another. The value of a deleted key is undefined. */
    state: { key: string; value: any; from: string | null; user?: string };

    /** `isSaving` has changed. False also follows a refusal, or a change of rooms. */
    saving: { isSaving: boolean };

    /** A peer is no longer in this client's room. */
    left: { id: string };

    /** The path to a peer has changed. */
    path: { id: string; path: Path };

    /** `count` messages from a peer are lost for good. */
    missed: { from: string; count: number };

    /**
     * The relay's validator has refused this client's broadcast of a `type`, or its write of a `key`. Nobody else has got it, and the write
     * is undone already. An `error` with the reason follows.
     */
    refused: { reason: string; type: string; key?: undefined } | { reason: string; key: string; type?: undefined };

    /** The relay has responded to `askRelay`, or sent a message for which there is no other event. */
    relay: { type: string; [field: string]: unknown };

    /** Something has failed. If it was a call, its promise fails with the same error. */
    error: Error;
}

export type Listener<Detail> = ((event: CustomEvent<Detail>) => void) | EventListenerObject | null;

/** The name of an event that is only known at run time. A literal must be one of the events, so a misspelt one does not compile. */
export type AnyName<Name> = string extends Name ? Name : never;

/**
 * A client of a network of relays.
 * @typeParam Messages The payloads by type, such as `{ chat: string; move: [number, number] }`. They are not validated at run time.
 * @typeParam Me The clients' profiles.
 * @typeParam State The keys and values that the members of a room share.
 */
export class HyperToken<Messages = AnyMessages, Me = any, State = Record<string, any>> extends EventTarget {
    /** @param address The address of a relay. The default is the server of the page. */
    constructor(address?: string, options?: Options<Me>);

    /**
     * Resolves when the client is connected, and in its room if it was given one. It then has the room's `state`. If the room refuses the
     * client, it rejects, and so does `broadcast` until the client has entered a room or called `leaveRoom`.
     */
    readonly ready: Promise<string | null>;

    /** The id by which the others know this client. Null until it is connected. */
    readonly id: string | null;

    /** The code of this client's room, or null. */
    readonly room: string | null;

    /** The other clients in this client's room, by id. Outside rooms, the other clients in the lobby. */
    readonly peers: Map<string, Peer<Me>>;

    /** The number of clients in the room, this one included. In a room of thousands it may be a few seconds old. */
    readonly memberCount: number;

    /** This client's authenticated user, and its permissions in its room. */
    readonly access: { readonly user: string | null; readonly mayPublish: boolean; readonly mayWrite: boolean };

    /** This client's profile. Assign a new value to change it; other clients get `changed`. */
    me: Me | null;

    /**
     * Whether this client has been in its room the longest. Clients without this module do not count. After a sleep, it is false until the
     * relay has confirmed it, or has been silent for 10 seconds. A page that the browser freezes counts as the youngest.
     */
    readonly isHost: boolean;

    /**
     * An object that the members of the room share, with at most 262,144 characters of JSON. Assign or delete its keys; for each key the
     * last writer wins. The values are frozen, so assign a changed copy. The state lasts while the room has members, and then for
     * `keepState`.
     */
    readonly state: Partial<State>;

    /** Whether some writes to `state` wait for a relay's confirmation. Without a call of `saved`, the client asks once a second. */
    readonly isSaving: boolean;

    /**
     * Resolves when a relay has this client's writes so far, or later writes to the same keys; in a room that keeps its state, when they
     * are in a relay's folder. Rejects if the relay has refused one since the previous call, if the client leaves the room first, where no
     * relay keeps the state or has a folder for it, and after the time-out, by default 10,000 ms. The client then keeps trying.
     */
    saved(options?: { timeout?: number }): Promise<void>;

    /**
     * Sends a message to everybody in the room, and resolves when it is on its way. It can have 5 million characters of JSON. A Blob, an
     * ArrayBuffer or a typed array is sent in parts, and can have 256 MiB. For these, the promise resolves when every receiver that is
     * still in the room has the content.
     */
    broadcast<Type extends keyof Messages & string>(type: Type, ...content: Content<Messages[Type], SendOptions>): Promise<void>;

    /**
     * Sends a message to one peer. The promise resolves when the peer has the message, and rejects if the peer has left. A relay
     * delivers only within a room.
     * Clients without this module acknowledge nothing: for them, it resolves when the message is on its way.
     */
    send<Type extends keyof Messages & string>(peerId: string, type: Type, ...content: Content<Messages[Type], SendOptions>): Promise<void>;

    /**
     * Sends one peer a `request` event, or asks server code. Rejects if the peer leaves, or with an error whose `code` says why: `failed`
     * if the handler has thrown, `no-handler` if server code has none for the type, and `timeout` after the time-out, by default 10,000 ms.
     */
    request<Answer = any, Type extends keyof Messages & string = keyof Messages & string>(
        peerId: string, type: Type, ...content: Content<Messages[Type], { timeout?: number }>): Promise<Answer>;

    /** Opens a new room, enters it, and returns its code. */
    createRoom(): Promise<string>;

    /** Enters a room. Fails if the room does not exist, unless `create` is set. With `exact`, the code is an `exactRoom`. */
    joinRoom(code: string, options?: { create?: boolean; exact?: boolean }): Promise<string>;

    leaveRoom(): Promise<null>;

    /**
     * Returns a client for a further room, with this client's options and `me`. It has its own connection and id, and closes with this
     * client.
     */
    openRoom(options: Options<Me>): this;

    /** Sends the pending messages, leaves gracefully, and disconnects for good. All further calls fail. */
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
