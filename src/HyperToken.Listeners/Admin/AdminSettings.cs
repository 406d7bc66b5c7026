using System.Net;
using HyperToken.Common.UserInput;

namespace HyperToken.Relay.Admin;

/// <summary>Says where an admin endpoint listens, who may use it, and how often.</summary>
public sealed record AdminSettings
{
    /// <summary>How many characters a token needs.</summary>
    public const int MinTokenLength = 16;

    /// <summary>
    /// Where to listen. With port 0 the system chooses a free port. A <see cref="Token"/> is required unless this is a loopback address.
    /// </summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>
    /// The token that a request has to carry as <c>Authorization: Bearer</c>: at least 16 printable ASCII characters without spaces. On
    /// loopback it may be null. The endpoint then makes a token for changes, payloads and the codes of rooms, and tells it only to commands
    /// of the same account and of root.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>The tokens that are accepted beside <see cref="Token"/>.</summary>
    internal IReadOnlyList<string> OtherTokens { get; init; } = [];

    /// <summary>The maximum number of concurrent requests, 1 or more. Further requests are rejected.</summary>
    public int MaxRequests { get; init; } = 16;

    /// <summary>
    /// The rate limit for queries that cause work on other peers, such as lookups; 1 or more. A burst may be twice as large.
    /// </summary>
    public int LookupsPerSecond { get; init; } = 5;

    /// <summary>How long an answer may take; more than zero.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether <c>/metrics</c> also shows the metrics of the .NET runtime.</summary>
    public bool ShowsRuntime { get; init; } = true;

    /// <summary>Whether only programs of this machine can reach the endpoint.</summary>
    internal bool IsLoopback => IPAddress.IsLoopback(Listen.Address);

    /// <summary>
    /// Reads an address as <c>HOST:PORT</c>, where HOST is an IPv4 address, an IPv6 address in brackets, or <c>localhost</c>.
    /// </summary>
    /// <exception cref="AdminSettingsException">The text is not an address, or the token is missing or too weak.</exception>
    public static AdminSettings Parse(string listen, string? token = null)
    {
        ArgumentNullException.ThrowIfNull(listen);
        var text = Localhost.Resolve(listen);
        if (!text.Contains(':') || !IPEndPoint.TryParse(text, out var address) || !HasPort(text))
            throw new AdminSettingsException($"'{listen}' is not an address to listen on; give one as 127.0.0.1:9100 or [::1]:9100.");

        var settings = new AdminSettings { Listen = address, Token = token };
        settings.Check();
        return settings;
    }

    /// <summary>Checks the settings.</summary>
    /// <exception cref="AdminSettingsException">A setting is not allowed.</exception>
    public void Check()
    {
        if (Token is null && !IsLoopback)
            throw new AdminSettingsException(
                $"{Listen} can be reached from other machines: a token is required there. Give one, or listen on 127.0.0.1.");
        if (Token is not null && (Token.Length < MinTokenLength || Token.Any(character => character is <= ' ' or > '~')))
            throw new AdminSettingsException($"A token has at least {MinTokenLength} printable ASCII characters and no spaces.");
        if (MaxRequests < 1 || LookupsPerSecond < 1 || AnswerTimeout <= TimeSpan.Zero)
            throw new AdminSettingsException("MaxRequests, LookupsPerSecond and AnswerTimeout must be above zero.");
    }

    /// <summary>Whether the text ends with a port. The last group of an IPv6 address without brackets does not count as one.</summary>
    private static bool HasPort(string text) =>
        text[0] == '[' ? text.Contains("]:", StringComparison.Ordinal) : text.Count(character => character == ':') == 1;
}
