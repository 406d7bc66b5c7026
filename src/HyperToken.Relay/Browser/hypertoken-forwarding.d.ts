/**
 * Pass this as the client's `WebSocket` option. In rooms of 18 or more, the page then receives large broadcasts from other such pages, and
 * may upload each broadcast to six of them. Linked pages see each other's IP address, regardless of the `direct` option.
 */
export const ForwardingSocket: new (address: string, protocols?: string[]) => object;

/** Like `ForwardingSocket`, but the page never uploads for others. It suits metered connections. */
export const ReceivingSocket: new (address: string, protocols?: string[]) => object;
