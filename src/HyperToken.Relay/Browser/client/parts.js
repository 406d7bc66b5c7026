// A browser tells its page nothing until a WebSocket message is whole, so a slow line would look like a dead one. The relay therefore
// sends long messages in parts.

/** A message that only proves that the connection makes progress. */
export const KEEP_ALIVE = "{}";

export const askForParts = url => url.searchParams.set("hypertoken-parts", 1);

/** Returns a handler for the messages of one WebSocket. It passes on whole messages, and a KEEP_ALIVE for each part but the last. */
export function joinParts(receive) {
  const parts = [];
  return ({ data }) => {
    if (data[0] === "+") {
      parts.push(data.slice(1));
      receive(KEEP_ALIVE);
    } else {
      receive(data[0] === "=" ? parts.splice(0).join("") + data.slice(1) : data);
    }
  };
}
