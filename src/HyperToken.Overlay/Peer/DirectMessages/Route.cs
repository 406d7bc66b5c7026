using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>A direct message in flight: its frame, the contact it came from (null for this peer) and the contacts tried so far.</summary>
internal sealed class Route(RouteFrame frame, Contact? from, Instant openedAt)
{
    private readonly List<Contact> _tried = [];

    public RouteFrame Frame { get; } = frame;

    /// <summary>A message of this peer that only its target may read, or null. <see cref="Frame"/> is then not for every contact.</summary>
    public EnvelopeBody? PrivateMessage { get; init; }

    /// <summary>The frame of a private message for an encrypted link to its target, once it is needed.</summary>
    public RouteFrame? FrameForTarget { get; set; }

    /// <summary>The frame of a private message for all other links, once it is needed.</summary>
    public RouteFrame? SealedFrame { get; set; }

    /// <summary>The place of the message in the <see cref="KeyWaits"/>, which alone set it. Null unless it waits for a key.</summary>
    public LinkedListNode<Route>? PlaceInKeyWait { get; set; }

    /// <summary>Whether this peer asks for a key or tells its own. The application is not notified of the outcome.</summary>
    public bool IsKeyMessage { get; init; }

    public Contact? From { get; } = from;

    public Instant OpenedAt { get; } = openedAt;

    public Instant Deadline { get; set; }

    /// <summary>The length at the start. A signature may add to it later.</summary>
    public int Length { get; } = frame.Envelope.Length;

    /// <summary>Whether the message has left for any contact.</summary>
    public bool WasSent { get; set; }

    /// <summary>The window at which a message of this peer waits before it is first sent, or null.</summary>
    public HopWindow? WaitsIn { get; set; }

    /// <summary>The windows in which the message takes a place.</summary>
    public List<(HopWindow Window, Instant SentAt)> InFlight { get; } = [];

    public bool HasEnded { get; set; }

    /// <summary>Whether the message is long enough to delay others on a slow line, as a chunk is.</summary>
    public bool IsLong => Frame.Envelope.Length > UplinkBacklog.BurstBytes;

    public int TriedCount => _tried.Count;

    /// <summary>The contacts that were tried and have reported nothing. Each of them may still deliver the message.</summary>
    public List<PeerId> Unanswered { get; } = [];

    /// <summary>Whether the message has yet to leave for <see cref="Awaited"/>.</summary>
    public bool IsQueued => !InFlight.Exists(copy => copy.Window.Contact == Awaited?.Id);

    /// <summary>The contact that the message was sent to last, until it answers or another one is tried.</summary>
    public Contact? Awaited { get; private set; }

    /// <summary>Whether the link to <see cref="Awaited"/> had to be opened first.</summary>
    public bool IsDialling { get; set; }

    /// <summary>The time at which another contact is tried instead of <see cref="Awaited"/>, if any.</summary>
    public Instant NextTryAt { get; set; } = Instant.Never;

    /// <summary>Whether a peer closer to the target has reported that it found no route.</summary>
    public bool WasReturned { get; set; }

    /// <summary>Whether a way was not tried because this peer or another had too much to do. The target may exist then.</summary>
    public bool HasMetBusyPeer { get; set; }

    /// <summary>Whether nobody is left to try.</summary>
    public bool IsExhausted { get; set; }

    /// <summary>The delivery through the supernodes of a target that is a leaf, or null while the message is still routed by id.</summary>
    public LeafDelivery? LeafDelivery { get; set; }

    /// <summary>The time of the second attempt, or <see cref="Instant.Never"/> if none is scheduled.</summary>
    public Instant RetryAt { get; private set; } = Instant.Never;

    public RouteFrame FrameFor(Contact to) =>
        PrivateMessage is null ? Frame : (to.Id == Frame.Target ? FrameForTarget : null) ?? SealedFrame!;

    public void OnSent(Contact to)
    {
        _tried.Add(to);
        Unanswered.Add(to.Id);
        Awaited = to;
    }

    public void StopWaiting()
    {
        Awaited = null;
        NextTryAt = Instant.Never;
    }

    /// <summary>Schedules the second attempt and forgets the contacts tried, because they may know the target by then.</summary>
    public void ScheduleRetry(Instant at)
    {
        RetryAt = at;
        LeafDelivery = null;
        IsExhausted = false;
        _tried.Clear();
    }

    public bool HasTried(Contact contact) => _tried.Exists(tried => tried.Id == contact.Id);
}
