using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// The STUN and TURN servers by which browsers reach each other directly (ICE). The relay sends the list to clients that use
/// <c>hypertoken.js</c>.
/// </summary>
public sealed record IceSettings
{
    /// <summary>The addresses of the servers, such as <c>stun:stun.example:3478</c> or <c>turn:turn.example?transport=tcp</c>.</summary>
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>The secret shared with the TURN servers. It is required if there are any, and is never sent to clients.</summary>
    public string? TurnSecret { get; init; }

    /// <summary>The time for which a client may use the TURN servers, above zero. After that it asks for new credentials.</summary>
    public TimeSpan TurnLifetime { get; init; } = TimeSpan.FromHours(12);

    /// <summary>Returns the servers for one client, in the form that <c>RTCPeerConnection</c> expects.</summary>
    /// <param name="clientId">The client, which gets TURN credentials of its own.</param>
    /// <param name="now">The current date.</param>
    internal ReadOnlySpan<byte> ToJson(string clientId, DateTimeOffset now)
    {
        var writer = new JsonWriter(512);
        var servers = Servers.ToLookup(IsTurn);
        var stunServers = servers[false];
        var turnServers = servers[true];
        writer.Raw("["u8);
        if (stunServers.Any())
        {
            BeginObjectWithUrls(writer, stunServers);
            writer.Raw("}"u8);
        }

        if (turnServers.Any() && TurnSecret is not null)
        {
            if (stunServers.Any())
                writer.Raw(","u8);

            var credentials = TurnCredentials.Create(TurnSecret, clientId, now + TurnLifetime);
            BeginObjectWithUrls(writer, turnServers);
            writer.Raw(",\"username\":"u8);
            writer.String(credentials.UserName);
            writer.Raw(",\"credential\":"u8);
            writer.String(credentials.Password);
            writer.Raw("}"u8);
        }

        writer.Raw("]"u8);
        return writer.Written.Span;
    }

    private static bool IsTurn(string server) => server.StartsWith("turn", StringComparison.Ordinal);

    private static void BeginObjectWithUrls(JsonWriter writer, IEnumerable<string> urls)
    {
        writer.Raw("{\"urls\":["u8);
        var separator = ReadOnlySpan<byte>.Empty;
        foreach (var url in urls)
        {
            writer.Raw(separator);
            writer.String(url);
            separator = ","u8;
        }

        writer.Raw("]"u8);
    }
}

/// <summary>
/// Time-limited credentials for a TURN server. The server needs no account for the client, because it shares the secret from which the
/// relay derives the password (<c>use-auth-secret</c> of coturn).
/// </summary>
internal readonly record struct TurnCredentials(string UserName, string Password)
{
    public static TurnCredentials Create(string secret, string clientId, DateTimeOffset expiry)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{expiry.ToUnixTimeSeconds()}:{clientId}");

        // TURN servers support no other hash. SHA-1 is still safe within HMAC.
        return new TurnCredentials(
            name, Convert.ToBase64String(HMACSHA1.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(name))));
    }
}
