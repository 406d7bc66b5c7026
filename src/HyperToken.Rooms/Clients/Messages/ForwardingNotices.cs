namespace HyperToken.Rooms.Clients;

/// <summary>
/// Writes the relay's notices for web pages that forward broadcasts to each other (docs/reference/browser-protocol.md). The pages form a
/// tree of WebRTC links, and a <i>payload</i> is one large message that travels down the tree.
/// </summary>
internal static class ForwardingNotices
{
    /// <summary>Tells a page to connect to another.</summary>
    public static ServerMessage Link(long link, bool isParent)
    {
        var writer = Begin("link"u8, link);
        writer.WriteField(",\"isParent\":"u8, isParent);
        return writer.ToMessage();
    }

    public static ServerMessage Unlink(long link) => Begin("unlink"u8, link).ToMessage();

    /// <summary>Passes on WebRTC signalling from the other end of a link.</summary>
    public static ServerMessage Signal(long link, string text)
    {
        var writer = Begin("signal"u8, link);
        writer.WriteField(",\"text\":"u8, text);
        return writer.ToMessage();
    }

    /// <summary>Announces a payload that the page will receive from its parent, and names the links on which to forward it.</summary>
    public static ServerMessage ExpectFromParent(long payload, int length, string hash, IEnumerable<long> links)
    {
        var writer = Begin("expect"u8, payload);
        writer.WriteField(",\"length\":"u8, length);
        writer.WriteField(",\"hash\":"u8, hash);
        return End(writer, links);
    }

    /// <summary>Announces that the next message is a payload, and names the links on which to forward it.</summary>
    public static ServerMessage PayloadFollows(long payload, IEnumerable<long> links) => End(Begin("copy"u8, payload), links);

    private static JsonWriter Begin(ReadOnlySpan<byte> kind, long number)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.Raw("{\"type\":\"relay:forwarding\","u8);
        writer.String(kind);
        writer.WriteField(":"u8, number);
        return writer;
    }

    private static ServerMessage End(JsonWriter writer, IEnumerable<long> links)
    {
        writer.Raw($",\"to\":[{string.Join(',', links)}]");
        return writer.ToMessage();
    }
}
