using System.Diagnostics.CodeAnalysis;
using HyperToken.Bootstrap;
using HyperToken.Transport;

namespace HyperToken.Seeds;

/// <summary>Makes sources of bootstrap peers from text, such as a command-line argument.</summary>
public static class SeedSource
{
    /// <summary>Describes the forms that a source may have, for messages and help texts.</summary>
    public const string Forms =
        "ws://host:port/overlay, wss://… or host:port (a peer), dns://name:port (every address of a name), file:PATH (one address a line)";

    private const string FilePrefix = "file:";

    /// <summary>Reads a source as <see cref="TryParse"/> does.</summary>
    /// <exception cref="FormatException">The text has none of the allowed forms.</exception>
    public static ISeedSource Parse(string text) => TryParse(text, out var source)
        ? source
        : throw new FormatException($"'{text}' is not a source of bootstrap peers; allowed: {Forms}.");

    /// <summary>
    /// Reads a source: the address of a peer, <c>ws://host:port/overlay</c> or <c>wss://…</c>, with or without the path, or
    /// <c>host:port</c>; <c>dns://name:port</c> for every peer behind a name; or <c>file:PATH</c> for a file with one address a line.
    /// Spaces, commas or semicolons separate the addresses of several peers.
    /// </summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="source">The source, if the text has one of these forms.</param>
    public static bool TryParse([NotNullWhen(true)] string? text, [NotNullWhen(true)] out ISeedSource? source)
    {
        source = null;
        if (string.IsNullOrWhiteSpace(text))
            return false;
        if (text.StartsWith(FilePrefix, StringComparison.Ordinal))
            source = text.Length > FilePrefix.Length ? new FileSeeds(text[FilePrefix.Length..]) : null;
        else if (PeerAddress.ParseAll(text) is [_, ..] addresses)
            source = new AddressSeed(addresses);
        else if (PeerAddress.Split(text) is [_]
            && Uri.TryCreate(text, UriKind.Absolute, out var name)
            && name is { Scheme: "dns", Host.Length: > 0, Port: > 0 })
            source = new DnsSeeds(name.IdnHost, name.Port, name.AbsolutePath);

        return source is not null;
    }
}
