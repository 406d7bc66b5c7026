/**
 * For the client's option `WebSocket`. In rooms of 18 and more, the page then gets large broadcasts from other such pages, and its relay
 * may have it upload each to six of them. Pages that are connected see each other's IP address, whatever the option `direct` says.
 */
export const ForwardingSocket: new (address: string) => object;

/** Like `ForwardingSocket`, but the page never uploads for others. It suits metered connections. */
export const ReceivingSocket: new (address: string) => object;
