import type { AnyMessages, AnyName, Content, HyperToken, Listener } from "./hypertoken.js";

export interface ChannelMessage<Type extends string = string, Payload = any> {
    /** The id of the .NET peer, or the id that the sending page has at its current relay. */
    from: string;
    type: Type;

    /**
     * A page's payload as it was sent. A .NET peer's is read as a JSON object or array if it is one, or else as a string if it is UTF-8.
     * Any other is a Uint8Array.
     */
    payload: Payload;

    /** The payload of a .NET peer as it was sent. Use it for binary content, which may happen to be UTF-8. Null if a page is the sender. */
    bytes: Uint8Array | null;
}

/** One of the messages: its `type` tells TypeScript the type of its payload. */
export type ChannelMessageOf<Messages> =
  { [Type in keyof Messages & string]: ChannelMessage<Type, Messages[Type]> }[keyof Messages & string];

export interface ChannelEvents<Messages = AnyMessages> {
    /** A broadcast of a peer or of another page. The first listener also gets those since the join. */
    message: ChannelMessageOf<Messages>;

    /**
     * Messages are lost, or may be, as after every reconnection. Ask a member for the state. `from` is the peer or relay that has published
     * them. It and `count` are null if they are not known.
     */
    missed: { from: string | null; count: number | null };

    /** The client is no longer in the channel, because a relay has forbidden it after a reconnection. */
    closed: Error;
}

/** A channel that a client has joined. Its calls fail with an error whose `code` says why, and the client then has the event `error`. */
export interface Channel<Messages = AnyMessages> extends EventTarget {
    readonly name: string;

    /** Whether the relay's access check lets this client broadcast here. */
    readonly mayPublish: boolean;

    /**
     * Sends a message to all peers and all other pages in the channel, and resolves when the relay has published it. Without a connection,
     * it waits. The payload may be or contain binary data, but no Blob.
     */
    broadcast<Type extends keyof Messages & string>(type: Type, ...content: Content<Messages[Type], never>): Promise<void>;

    /**
     * Asks any member, and returns its answer, which is read like the `payload` of a message, unless `asBytes` is set. If that member fails
     * or is silent for some seconds, the next is asked, so several may handle the request. Only .NET peers are asked, and their handlers
     * take no null. The time-out is 10,000 ms by default, and a relay asks for at most a minute.
     */
    request<Answer = any>(type: string, payload: unknown, options?: { timeout?: number; asBytes?: boolean }): Promise<Answer>;

    /** Leaves the channel. No event follows, and all further calls fail. Resolves when the pending broadcasts have ended. */
    leave(): Promise<void>;

    addEventListener<Name extends keyof ChannelEvents>(
        type: Name, listener: Listener<ChannelEvents<Messages>[Name]>, options?: boolean | AddEventListenerOptions): void;
    addEventListener<Name extends string>(
        type: AnyName<Name>, listener: EventListenerOrEventListenerObject | null, options?: boolean | AddEventListenerOptions): void;
    removeEventListener<Name extends keyof ChannelEvents>(
        type: Name, listener: Listener<ChannelEvents<Messages>[Name]>, options?: boolean | EventListenerOptions): void;
    removeEventListener<Name extends string>(
        type: AnyName<Name>, listener: EventListenerOrEventListenerObject | null, options?: boolean | EventListenerOptions): void;
}

/**
 * Joins a channel through the client's relay, whatever room the client is in. It waits until the client is connected. After a reconnection,
 * the client joins again by itself.
 * @typeParam Messages The payloads by type. They are not validated at run time.
 * @param name 1 to 256 bytes in UTF-8. Every byte counts.
 */
export function joinChannel<Messages = AnyMessages>(client: HyperToken<any, any, any>, name: string): Promise<Channel<Messages>>;
