using System.Globalization;
using System.Text.RegularExpressions;
using HyperToken.Overlay.Identity;

namespace HyperToken.Transport;

/// <summary>Parses peer addresses from user input.</summary>
internal static partial class PeerAddress
{
    /// <summary>The path at which peers listen if the address has none.</summary>
    private const string DefaultPath = "/overlay";

    /// <summary>Characters that people, spreadsheets and programs put around and between addresses.</summary>
    private const string Separator = """[\s,;"']""";

    /// <summary>Matches a known scheme, or a whole <c>host:port</c> whose host may be an IPv6 address in brackets.</summary>
    private const string StartOfAddress = $@"(wss?|dns)://|file:|([\w.@-]+|\[[\w:.%]+\]):[0-9]+({Separator}|$)";

    /// <summary>
    /// Splits a text into its addresses. A separator counts only before another address, because paths may contain one, too.
    /// </summary>
    public static string[] Split(string text) => [.. SeparatorPattern().Split(text).Where(part => part.Length > 0)];

    /// <summary>Returns all addresses of a text as <see cref="Parse"/> does, or null if a part of it is no address.</summary>
    public static string[]? ParseAll(string text)
    {
        var parts = Split(text);
        string[] addresses = [.. parts.Select(Parse).OfType<string>()];
        return addresses.Length == parts.Length ? addresses : null;
    }

    /// <summary>
    /// Returns an address in the canonical form in which peers compare and send it: with a path, with scheme and host in lower case, and an
    /// international host in Punycode. A bare <c>host:port</c> means <c>ws://host:port/overlay</c>.
    /// </summary>
    /// <returns>The address, or null unless the text is exactly one address.</returns>
    public static string? Parse(string text)
    {
        var url = text.Contains("://", StringComparison.Ordinal) ? text : HasPort(text) ? $"ws://{text}" : "";
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri)
            || uri.Scheme is not ("ws" or "wss")
            || uri.Host.Length == 0
            || Split(text).Length > 1)
            return null;

        var host = uri.HostNameType == UriHostNameType.IPv6 ? $"[{uri.IdnHost}]" : uri.IdnHost;
        var port = uri.IsDefaultPort ? "" : string.Create(CultureInfo.InvariantCulture, $":{uri.Port}");
        var address = $"{uri.Scheme}://{host}{port}{(uri.PathAndQuery == "/" ? DefaultPath : uri.PathAndQuery)}";
        return address.Length <= Contact.MaxAddressLength ? address : null;
    }

    /// <summary>Returns an address as <see cref="Parse"/> does, for callers that cannot go on without one.</summary>
    /// <exception cref="ArgumentException">The text is not an address.</exception>
    public static string Require(string text, string parameter) =>
        Parse(text) ?? throw new ArgumentException($"'{text}' is not a peer address; those look like ws://host:port/overlay.", parameter);

    /// <summary>Whether an address leads over a network, and not to a peer of this process.</summary>
    public static bool IsNetworkAddress(string address) => address.Contains("://", StringComparison.Ordinal);

    /// <summary>Matches a whole run of separators at either end of the text, or before an address.</summary>
    [GeneratedRegex(
        $"^{Separator}+|(?<!{Separator})(?>{Separator}+)(?=$|{StartOfAddress})", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SeparatorPattern();

    private static bool HasPort(string text) =>
        ushort.TryParse(text.AsSpan(text.LastIndexOf(':') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _)
        && text.Contains(':', StringComparison.Ordinal);
}
