using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>A direct message in flight: its frame, the contact it came from (null for this peer) and the contacts tried so far.</summary>
internal sealed class Route(RouteFrame frame, Contact? from, Instant deadline)
{
    public RouteFrame Frame { get; } = frame;

    public Contact? From { get; } = from;

    public Instant Deadline { get; } = deadline;

    public bool HasEnded { get; set; }

    public List<Contact> Tried { get; } = [];

    public Contact? LastTried => Tried.Count == 0 ? null : Tried[^1];

    /// <summary>The delivery through the supernodes of a target that is a leaf, or null while the message is still routed by id.</summary>
    public LeafDelivery? LeafDelivery { get; set; }

    /// <summary>The time of the second attempt, or <see cref="Instant.Never"/> if none is scheduled.</summary>
    public Instant RetryAt { get; private set; } = Instant.Never;

    /// <summary>Schedules the second attempt and forgets the contacts tried, because they may know the target by then.</summary>
    public void ScheduleRetry(Instant at)
    {
        RetryAt = at;
        LeafDelivery = null;
        Tried.Clear();
    }

    public bool HasTried(Contact contact) => Tried.Exists(tried => tried.Id == contact.Id);
}
