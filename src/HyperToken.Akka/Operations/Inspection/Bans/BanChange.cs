namespace HyperToken.Operations;

/// <summary>The answer to a command that begins or ends a ban.</summary>
/// <param name="Id">The id of the asked peer. The change holds there alone.</param>
/// <param name="Peer">The full id of the other peer; or the digits that were given, if they have matched no ban to end.</param>
/// <param name="Seconds">How long the ban lasts from now, or 0 if it was ended.</param>
/// <param name="WasBanned">Whether the other peer was banned before the command.</param>
internal sealed record BanChange(string Id, string Peer, int Seconds, bool WasBanned)
{
    /// <summary>Whether the asked peer has written a new ban to a file.</summary>
    public bool IsSaved { get; init; }

    /// <summary>Says what has changed, for the command line and for pbm.</summary>
    public IEnumerable<string> ToLines()
    {
        var asked = $"peer {Id[..8]}";
        if (Seconds == 0)
            return [WasBanned ? $"{asked} has ended its ban of {Peer}" : $"{asked} had no ban of {Peer}", "Bans at other peers remain."];

        return
        [
            $"{asked} bans {Peer} for {BanDuration.Format(Seconds)}{(WasBanned ? ", in place of its earlier ban" : "")}",
            "Only this peer shuts it out; other peers still hear from it.",
            IsSaved
                ? "The ban outlasts a restart."
                : "The ban ends early if this peer stops. To keep bans, start it with --bans FILE (hypertoken.bans-file).",
        ];
    }
}
