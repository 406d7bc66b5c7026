using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Remembers the streams of which contacts have lately declined a message, or needed time to validate one. Peers further down the tree may
/// do the same, so a subtree that lacks a message of such a stream proves nothing against its delegate.
/// </summary>
internal sealed class Disputes
{
    /// <summary>The maximum number of streams. Beyond it, the one whose dispute ends first is forgotten.</summary>
    private const int MaxStreams = 256;

    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1);

    private readonly Dictionary<StreamId, Dispute> _streams = [];

    public void Add(in StreamId stream, in PeerId contact, Instant now)
    {
        if (!_streams.TryGetValue(stream, out var earlier) && _streams.Count == MaxStreams)
            _streams.Remove(_streams.MinBy(each => each.Value.Until).Key);

        _streams[stream] = new Dispute(contact, now + Duration, earlier.LatestBy == contact ? earlier.OthersUntil : earlier.Until);
    }

    /// <summary>Whether another contact than the suspect disputes a stream. Its own word must not excuse it.</summary>
    public bool Excuse(in PeerId suspect, in StreamId stream, Instant now) =>
        _streams.TryGetValue(stream, out var dispute) && now < (dispute.LatestBy == suspect ? dispute.OthersUntil : dispute.Until);

    /// <param name="LatestBy">The contact that has disputed the stream last.</param>
    /// <param name="Until">When its word ends.</param>
    /// <param name="OthersUntil">When that of all other contacts ends.</param>
    private readonly record struct Dispute(PeerId LatestBy, Instant Until, Instant OthersUntil);
}
