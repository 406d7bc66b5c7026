import type { AnyMessages, Events, HyperToken, Options, Peer } from "../hypertoken.js";

export interface RoomOptions<Messages = AnyMessages, Me = any, State = Record<string, any>> extends Options<Me> {
    /**
     * Listeners, by event name. They receive all events, even before `ready`, whereas a listener that an effect adds to the client misses
     * the first messages. The listeners of the latest render are called.
     */
    on?: { [Name in keyof Events]?: (detail: Events<Messages, Me>[Name], client: HyperToken<Messages, Me, State>) => void };
}

/** The room at one render. Each part stays the same object until it changes, and so does each peer. */
export interface Room<Messages = AnyMessages, Me = any, State = Record<string, any>> {
    /** Null until the client is in its room and has the state. The hook closes it. */
    readonly client: HyperToken<Messages, Me, State> | null;

    /** The others in the room by their ids. `client.peers` has the round trips, too. */
    readonly peers: ReadonlyMap<string, Readonly<Omit<Peer<Me>, "roundTrip">>>;
    readonly isHost: boolean;

    /** The number of clients in the room, including this page. Undefined while there is no client. */
    readonly memberCount: number | undefined;

    /** A frozen copy of the room's state. Write to `client.state`. */
    readonly state: Readonly<Partial<State>>;

    /** Whether some writes wait for a relay's confirmation. */
    readonly isSaving: boolean;

    /** While it is `away`, the client reconnects by itself. It is `closed` without an address, and if the room cannot be entered. */
    readonly connection: "connecting" | "open" | "away" | "closed";

    /** The last failure. The next connection clears it. */
    readonly error: Error | null;
}

/**
 * Keeps a component in a room for as long as it is mounted. Each call has a connection of its own, so share the result by a context.
 * @param address The address of a relay. The default is the server of the page; with null, the hook does not connect.
 * @param options The client's options, compared by value. A changed `me` is assigned, and functions come from the latest render. Any other
 * change makes a new client.
 */
export function useRoom<Messages = AnyMessages, Me = any, State = Record<string, any>>(
    address?: string | null, options?: RoomOptions<Messages, Me, State>): Room<Messages, Me, State>;
