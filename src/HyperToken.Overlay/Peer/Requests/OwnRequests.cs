using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>The requests of this peer that await their responses.</summary>
internal sealed class OwnRequests
{
    private static readonly Comparer<Pending> ByDeadline =
        Comparer<Pending>.Create(static (a, b) => (a.Deadline.Micros, a.Sequence).CompareTo((b.Deadline.Micros, b.Sequence)));

    private readonly Dictionary<MessageId, Pending> _byId = [];
    private readonly SortedSet<Pending> _byDeadline = new(ByDeadline);

    public int Count => _byId.Count;

    public Instant NextDeadline => _byDeadline.Min?.Deadline ?? Instant.Never;

    public void Add(MessageId id, EnvelopeBody request, Instant deadline)
    {
        var pending = new Pending(id, request.Target!.Value, request.Sequence, deadline);
        _byId.Add(id, pending);
        _byDeadline.Add(pending);
    }

    /// <summary>Returns the peer that a request was sent to, or null if the request has ended.</summary>
    public PeerId? TargetOf(in MessageId id) => _byId.GetValueOrDefault(id)?.Target;

    /// <summary>Returns the id of a request whose time is over, or null.</summary>
    public MessageId? PeekExpired(Instant now) => NextDeadline <= now ? _byDeadline.Min!.Id : null;

    public bool Remove(in MessageId id) => _byId.Remove(id, out var pending) && _byDeadline.Remove(pending);

    private sealed record Pending(MessageId Id, PeerId Target, ulong Sequence, Instant Deadline);
}
