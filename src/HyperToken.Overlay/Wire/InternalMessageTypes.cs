namespace HyperToken.Overlay.Wire;

/// <summary>The types of the messages that peers send for themselves, and hide from applications.</summary>
internal static class InternalMessageTypes
{
    public const string Topic = "hypertoken:topic";
    public const string Status = "hypertoken:status";
    public const string Conflict = "hypertoken:conflict";
    public const string Relay = "hypertoken:relay";

    /// <summary>A direct message with a frame of a channel, for a participant that has no link to its sender.</summary>
    public const string Channel = "hypertoken:channel";

    /// <summary>A client's broadcast that is only for the lobbies of other relays. They read its own type from the payload.</summary>
    public const string Lobby = "hypertoken:lobby";

    /// <summary>Whether a message is for the application, and not an internal message of relays, topics, status or claims.</summary>
    /// <remarks>A message with a client id comes from a relay's client, so the relays' own type does not make it internal.</remarks>
    public static bool IsForApplication(string type, string? clientId) =>
        type is not (Topic or Status or Conflict or Lobby or Channel) && (type != Relay || clientId is not null);

    /// <summary>Whether a message of this peer has content of its application, bare or inside another protocol's payload.</summary>
    public static bool HasApplicationContent(string type) => type == Topic || IsForApplication(type, clientId: null);
}
