using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Validation;

/// <summary>
/// Records how far junk gets, and which other broadcasts are taken for junk. Each entry is written by one worker, or set by all.
/// </summary>
internal sealed class ValidationLog(int peers, int broadcasts)
{
    private readonly PeerEntry[] _peers = new PeerEntry[peers];
    private readonly bool[] _isTakenForJunk = new bool[broadcasts];

    /// <summary>Whether a peer has rejected this broadcast, or has dropped it because it has muted its origin.</summary>
    public bool IsTakenForJunk(int number) => _isTakenForJunk[number];

    public long JunkDeliveredAt(int peer) => _peers[peer].Delivered;

    public bool HasPublishedJunk(int peer) => _peers[peer].Published > 0;

    /// <summary>Lists the origins that a peer has muted.</summary>
    public IReadOnlyList<PeerId> MutedBy(int peer) => _peers[peer].Muted ?? [];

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

    public void OnDeclined(BroadcastsDeclined declined)
    {
        if (ValidationTask.FateOf(declined.Cause) != Fate.Junk)
            return;

        foreach (var message in declined.Messages.Where(message => message.Type is not (Junk.MessageType or Probes.MessageType)))
            _isTakenForJunk[DeliveryLog.NumberOf(message)] = true;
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
        public Envelope? LastSent;
        public int JunkInLastSent;
    }
}
