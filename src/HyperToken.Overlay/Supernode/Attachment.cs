using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>A leaf's view of a supernode that it is attached to, or has asked to attach to.</summary>
internal sealed class Attachment(SupernodeLoad load, bool wantsPrimary)
{
    private const int MaxResponsesWhileNew = 4;

    /// <summary>Added to two round trips before taking their ratio, so that differences within a local network hardly count.</summary>
    private static readonly TimeSpan RoundTripOffset = TimeSpan.FromMilliseconds(20);

    /// <summary>A response that takes this much longer than the quickest one has waited in a queue.</summary>
    private static readonly TimeSpan MaxJitter = TimeSpan.FromMilliseconds(150);

    private TimeSpan? _shortestRoundTrip;
    private bool _isBehindQueue;
    private long _responses;

    public SupernodeLoad Load { get; private set; } = load;

    public Contact Contact => Load.Contact;

    /// <summary>The supernode's primary leaves (which get its payloads) and standby leaves (which get only ids) together.</summary>
    public int LeafCount => Load.PrimaryLeaves + Load.StandbyLeaves;

    public int NetworkSize { get; private set; }

    public bool WantsPrimary { get; set; } = wantsPrimary;

    /// <summary>The leaf does not ask the supernode to be its primary before this time, because it has just been refused.</summary>
    public Instant FullUntil { get; set; }

    public bool IsAttached { get; private set; }

    public int UnansweredRequests { get; private set; }

    /// <summary>The time of the next heartbeat, or at which the open request times out.</summary>
    public Instant DueAt { get; private set; } = Instant.Never;

    /// <summary>The time of the first unanswered request, or null if all were answered.</summary>
    public Instant? RequestedAt { get; private set; }

    /// <summary>Whether the supernode has been a standby for some heartbeats, and its last response was prompt.</summary>
    public bool IsSettledStandby => !WantsPrimary && _responses > MaxResponsesWhileNew && !_isBehindQueue;

    public bool IsNewAndNearerThan(Attachment other) => _responses <= MaxResponsesWhileNew && DistanceRelativeTo(other) < 0.8;

    /// <summary>
    /// Returns the number of primary leaves, weighted by distance: at twice the round trip of <paramref name="other"/>, they count 1.4
    /// times.
    /// </summary>
    public double CostRelativeTo(Attachment other) => Load.PrimaryLeaves * Math.Sqrt(DistanceRelativeTo(other));

    /// <summary>Only the shortest round trip shows the distance. Others may include opening a link, a queue or a busy machine.</summary>
    public void SampleRoundTrip(Instant now)
    {
        _responses++;
        if (now - RequestedAt is not { } time)
            return;

        if (UnansweredRequests == 1)
            _shortestRoundTrip = Durations.Shorter(time, _shortestRoundTrip ?? time);

        _isBehindQueue = time > _shortestRoundTrip + MaxJitter || time > Durations.IdleRoundTrip;
    }

    public void OnRequestSent(bool isPrimary, Instant now, Instant dueAt)
    {
        WantsPrimary = isPrimary;
        RequestedAt ??= now;
        UnansweredRequests++;
        DueAt = dueAt;
    }

    public void BringHeartbeatForwardTo(Instant time) => DueAt = Instant.Min(DueAt, time);

    public void OnResponse(SupernodeLoad answer, int networkSize, Instant dueAt)
    {
        Load = answer;
        NetworkSize = networkSize;
        IsAttached = true;
        UnansweredRequests = 0;
        DueAt = dueAt;
        RequestedAt = null;
    }

    /// <summary>On full lines, distance does not count. Leaves would crowd at a supernode that was idle when they measured it.</summary>
    private double DistanceRelativeTo(Attachment other) => _isBehindQueue || other._isBehindQueue
        ? 1
        : (_shortestRoundTrip + RoundTripOffset) / (other._shortestRoundTrip + RoundTripOffset) ?? 1;
}
