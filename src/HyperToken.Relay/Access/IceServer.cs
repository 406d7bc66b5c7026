namespace HyperToken.Relay.Access;

/// <summary>Reads the addresses of STUN and TURN servers as browsers accept them.</summary>
internal static class IceServer
{
    /// <summary>Returns null for an address that browsers reject. One such address would prevent all their WebRTC connections.</summary>
    public static string? Parse(string text)
    {
        var (scheme, rest) = text.Split(':', 2) is [var first, var second] ? (first, second) : ("", "");
        var (authority, query) = rest.Split('?', 2) is [var before, var after] ? (before, after) : (rest, null);
        var isAllowed = scheme switch
        {
            "stun" or "stuns" => query is null,
            "turn" or "turns" => query is null or "transport=udp" or "transport=tcp",
            _ => false,
        };
        return isAllowed && IsHostAndPort(authority) ? text : null;
    }

    /// <summary>Whether the text is a host, perhaps with a port.</summary>
    private static bool IsHostAndPort(string text) =>
        Uri.TryCreate($"ws://{text}", UriKind.Absolute, out var uri)
        && uri is { Host.Length: > 0, PathAndQuery: "/", UserInfo: "", Fragment: "", Port: > 0 }
        && !text.EndsWith('/') && !text.Any(char.IsWhiteSpace);
}
