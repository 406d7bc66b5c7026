using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Validation;

/// <summary>Records how far junk gets, and where other broadcasts are taken for junk. Only a peer's worker writes its entry.</summary>
internal sealed class ValidationLog(int peers)
{
    private readonly PeerEntry[] _peers = new PeerEntry[peers];

    /// <summary>
    /// Returns the subtrees whose delegates have rejected a broadcast, or have dropped it because they have muted its origin.
    /// </summary>
    public IEnumerable<Subtree> RejectedIn(int number) =>
        _peers.SelectMany(peer => peer.Rejected ?? []).Where(each => each.Number == number).Select(each => each.Subtree);

    public long JunkDeliveredAt(int peer) => _peers[peer].Delivered;

    public bool HasPublishedJunk(int peer) => _peers[peer].Published > 0;

    /// <summary>Lists the origins that a peer has muted.</summary>
    public IReadOnlyList<PeerId> MutedBy(int peer) => _peers[peer].Muted ?? [];

    /// <summary>Lists the supernodes that a leaf has had as its primary.</summary>
    public IEnumerable<int> PrimariesOf(int leaf) => _peers[leaf].Primaries ?? [];

    public void OnPrimary(int leaf, int primary) => (_peers[leaf].Primaries ??= []).Add(primary);

    public void OnJunkPublished(int peer) => _peers[peer].Published++;

    public void OnJunkDelivered(int peer) => _peers[peer].Delivered++;

    public void OnMuted(int peer, AuthorMuted muted) => (_peers[peer].Muted ??= []).Add(muted.Author.Origin);

    public void OnSent(int peer, in PeerId self, BroadcastFrame frame)
    {
        // A peer sends the same envelope to many contacts in a row.
        ref var entry = ref _peers[peer];
        if (entry.LastSent != frame.Envelope)
        {
            var messages = frame.Envelope.OpenAll();
            entry.LastSent = frame.Envelope;
            entry.JunkInLastSent = messages[0].Origin == self ? 0 : messages.Count(Junk.Is);
        }

        entry.Forwarded += entry.JunkInLastSent;
    }

    public void OnDeclined(int peer, in PeerId self, BroadcastsDeclined declined)
    {
        if (ValidationTask.FateOf(declined.Cause) != Fate.Junk)
            return;

        var subtree = new Subtree(self, PeerId.Bits - declined.Height);
        foreach (var message in declined.Messages.Where(message => message.Type is not (Junk.MessageType or Probes.MessageType)))
            (_peers[peer].Rejected ??= []).Add((DeliveryLog.NumberOf(message), subtree));
    }

    public JunkFigures Figures() => new(
        _peers.Sum(peer => peer.Published),
        _peers.Sum(peer => peer.Delivered),
        _peers.Sum(peer => peer.Forwarded),
        _peers.Sum(peer => peer.Muted?.Count ?? 0));

    private struct PeerEntry
    {
        public long Published;
        public long Delivered;
        public long Forwarded;
        public List<PeerId>? Muted;
        public List<(int Number, Subtree Subtree)>? Rejected;
        public HashSet<int>? Primaries;
        public Envelope? LastSent;
        public int JunkInLastSent;
    }
}
