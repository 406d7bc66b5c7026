using System.Globalization;

namespace HyperToken.Node.Up.Commands;

/// <summary>Finds the peer that an input line names by its index or the beginning of its id.</summary>
internal static class PeerResolver
{
    /// <summary>The live peer that the text names.</summary>
    /// <exception cref="SlashCommandException">It names no live peer, or several.</exception>
    public static UpPeer Resolve(string text, UpNetwork network)
    {
        if (text.Length == 0)
            throw new SlashCommandException("name a peer by its number or the beginning of its id; /peers lists them");

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index) && index < network.StartedCount)
        {
            return network.LivePeers.FirstOrDefault(peer => peer.Index == index)
                ?? throw new SlashCommandException($"peer {index} was killed; /peers lists the live ones");
        }

        var matches = network.LivePeers.Where(peer => peer.Id.ToString().StartsWith(text, StringComparison.OrdinalIgnoreCase))
            .Take(2)
            .ToArray();
        return matches switch
        {
            [var only] => only,
            [] => throw new SlashCommandException($"no live peer has the number {text}, or an id that begins with it; /peers lists them"),
            _ => throw new SlashCommandException($"several ids begin with {text}; add more digits"),
        };
    }
}
