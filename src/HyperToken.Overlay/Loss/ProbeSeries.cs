using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Loss;

/// <summary>
/// Probes to one neighbour, each sent when the one before has ended. TCP hides a loss, but a lone segment is sent again only after at least
/// 200 ms. So a probe counts as lost if it takes that much longer than the others, while those take nearly the same time. Queues and busy
/// machines spread the round trips instead, and such a series is not used.
/// </summary>
internal sealed class ProbeSeries(Contact partner)
{
    /// <summary>One further probe opens the series, and lets the partner watch its timers. Another shows that it is still alive.</summary>
    public const int Samples = 8;

    private const int MaxLost = 3;

    /// <summary>A little less than TCP's shortest time-out, to allow for jitter.</summary>
    public static readonly TimeSpan Retransmission = TimeSpan.FromMilliseconds(180);

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Null for a probe that was not answered in time.</summary>
    private readonly List<TimeSpan?> _roundTrips = [];

    private Instant _sentAt;

    public Contact Partner => partner;

    /// <summary>The number of the probe that is on its way.</summary>
    public uint Awaited { get; private set; }

    public Instant Deadline => _sentAt + Timeout;

    /// <summary>Whether enough probes have ended, or the partner seems to be gone.</summary>
    public bool HasEnded => _roundTrips is [null] or [.., null, null, null] or { Count: Samples + 2 };

    public void OnSent(uint number, Instant now)
    {
        Awaited = number;
        _sentAt = now;
    }

    public void OnAnswered(Instant now) => _roundTrips.Add(now - _sentAt);

    public void OnTimedOut() => _roundTrips.Add(null);

    /// <summary>Returns how many of the <see cref="Samples"/> were lost, or null if the series does not show that.</summary>
    public int? CountLost()
    {
        if (_roundTrips is not [not null, .. { Count: Samples } samples, not null])
            return null;

        var fastest = samples.Min();
        var prompt = samples.Count(roundTrip => roundTrip - fastest < Retransmission / 2);
        var lost = samples.Count(roundTrip => roundTrip is null || roundTrip - fastest >= Retransmission);
        return prompt + lost == Samples && lost <= MaxLost ? lost : null;
    }
}
