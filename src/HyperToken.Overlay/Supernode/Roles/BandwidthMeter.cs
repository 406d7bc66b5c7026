using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Measures a peer's upload bandwidth. Light traffic reveals nothing, so only saturated links count: links that have not sent all bytes
/// that were queued at the previous sample. A few saturated links indicate slow receivers. If saturated links carry most of the traffic,
/// the peer's own uplink is the bottleneck.
/// </summary>
internal sealed class BandwidthMeter
{
    private const int MinSaturatedLinks = 3;

    /// <summary>
    /// How far the estimated capacity moves towards a sampled rate that exceeds it. A single sample proves little, because empty socket
    /// buffers absorb a burst.
    /// </summary>
    private const double RecoveryWeight = 0.125;

    /// <summary>
    /// How long a measurement is valid. It expires because the congestion may have ended, and a leaf sends too little to measure again.
    /// </summary>
    private static readonly TimeSpan ValidFor = TimeSpan.FromHours(1);

    private Dictionary<PeerId, SendQueue> _previous = [];
    private Instant _previousAt;

    // Sockets accept bytes in bursts, so a rate is taken over all the time since links became saturated.
    private Period _saturation;
    private double _capacity;
    private Instant _validUntil;

    /// <summary>Returns the uplink's capacity in bytes per second, or null if the uplink was not saturated recently.</summary>
    public double? CapacityAt(Instant now) => now < _validUntil ? _capacity : null;

    public void Add(SendQueuesSampled sample)
    {
        if (sample.At <= _previousAt)
            return;

        var (latest, saturatedLinks) = SincePrevious(sample);
        _previous = sample.Queues.ToDictionary(queue => queue.To);
        _previousAt = sample.At;
        _saturation = saturatedLinks >= MinSaturatedLinks ? _saturation + latest : default;
        if (2 * _saturation.SaturatedBytes > _saturation.Bytes)
        {
            _capacity = _saturation.Rate;
            _validUntil = sample.At + ValidFor;
        }
        else if (latest.Rate > _capacity)
            _capacity += RecoveryWeight * (latest.Rate - _capacity);
    }

    private (Period Period, int SaturatedLinks) SincePrevious(SendQueuesSampled sample)
    {
        var all = 0L;
        var ofSaturated = 0L;
        var saturatedLinks = 0;
        foreach (var queue in sample.Queues)
        {
            // A counter that has decreased belongs to a new link.
            if (!_previous.TryGetValue(queue.To, out var before) || queue.SentBytes < before.SentBytes)
                continue;

            var sent = queue.SentBytes - before.SentBytes;
            all += sent;
            if (sent < before.QueuedBytes && queue.QueuedBytes > 0)
            {
                saturatedLinks++;
                ofSaturated += sent;
            }
        }

        return (new Period(sample.At - _previousAt, all, ofSaturated), saturatedLinks);
    }

    /// <summary>The bytes that all links have sent in a period, and how many of them the saturated links sent.</summary>
    private readonly record struct Period(TimeSpan Length, long Bytes, long SaturatedBytes)
    {
        public double Rate => Bytes / Length.TotalSeconds;

        public static Period operator +(Period one, Period next) =>
            new(one.Length + next.Length, one.Bytes + next.Bytes, one.SaturatedBytes + next.SaturatedBytes);
    }
}

/// <summary>The sending side of a link.</summary>
/// <param name="To">The peer at the other end.</param>
/// <param name="SentBytes">The bytes sent since the link was opened.</param>
/// <param name="QueuedBytes">The bytes that wait to be sent.</param>
/// <param name="ProbeTime">How long the oldest ping behind the sent bytes has been unanswered, or null if none is.</param>
internal readonly record struct SendQueue(PeerId To, long SentBytes, long QueuedBytes, TimeSpan? ProbeTime = null);
