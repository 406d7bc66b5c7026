using HyperToken.Inspection;

namespace HyperToken.Commands;

/// <summary>The arguments of one invocation of a Petabridge.Cmd command, and the peers that it can address.</summary>
internal sealed class CommandInvocation(IEnumerable<Tuple<string, string>> arguments, HyperTokenExtension overlay)
{
    /// <summary>The peers that run in the actor system, sorted by id.</summary>
    public IReadOnlyList<HyperTokenPeer> RunningPeers =>
        [.. overlay.RunningPeers.OrderBy(peer => peer.Id.ToString(), StringComparer.Ordinal)];

    /// <summary>The peer that the command names, or the only one.</summary>
    /// <exception cref="InspectionException">There is no such peer, or there are several.</exception>
    public HyperTokenPeer Peer
    {
        get
        {
            // Tables abbreviate ids with an ellipsis, which users may copy along with the prefix.
            var idPrefix = ValueOf(HyperTokenPalette.PeerSwitch).TrimEnd('…');
            var running = RunningPeers;
            HyperTokenPeer[] named =
                [.. running.Where(peer => peer.Id.ToString().StartsWith(idPrefix, StringComparison.OrdinalIgnoreCase))];
            return named switch
            {
                [var only] => only,
                [] when running.Count == 0 => throw new InspectionException("No peer runs in this actor system."),
                [] => throw new InspectionException($"No peer has an id that begins with {idPrefix}; 'hypertoken peers' lists them."),
                _ when idPrefix.Length == 0 => throw new InspectionException(
                    $"{named.Length} peers run here: name one with {HyperTokenPalette.PeerSwitch} and the beginning of its id. "
                    + "'hypertoken peers' lists them."),
                _ => throw new InspectionException($"{named.Length} peers have an id that begins with {idPrefix}; add more digits."),
            };
        }
    }

    /// <summary>Returns the value of a switch, or an empty string if the switch is missing.</summary>
    public string ValueOf(string name) => ExactValueOf(name)?.Trim() ?? "";

    /// <summary>Returns the value of a switch with its white space, or null if the switch is missing.</summary>
    public string? ExactValueOf(string name) =>
        arguments.FirstOrDefault(argument => argument.Item1 == name) is { } given ? given.Item2 ?? "" : null;
}
