namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Sets the interval between digests of the latest messages. With a message a second, they would cost more than the messages. So they
/// become rarer while messages trickle in and nothing goes wrong. The digests after a silence, and after any trouble, have the full pace.
/// </summary>
internal sealed class DigestPace(RepairSettings settings)
{
    /// <summary>With more messages in two seconds, digests cost little beside them.</summary>
    private const int MaxTrickle = 8;

    /// <summary>Each further message that needs no repair adds an interval.</summary>
    private const int MessagesAtFullPace = 3;

    private const int MaxIntervals = 4;

    private Instant _calmSince;

    /// <summary>Returns to the full pace.</summary>
    public void Reset(Instant now) => _calmSince = now;

    /// <summary>Returns the time until the next digest.</summary>
    /// <param name="window">The kept messages.</param>
    /// <param name="now">The current time.</param>
    public TimeSpan NextInterval(MessageRing window, Instant now)
    {
        var isTrickle = window.Count - window.FirstIndexSince(now - TimeSpan.FromSeconds(2)) <= MaxTrickle;
        if (settings.ConfiguredDigestInterval is not null || !isTrickle)
            Reset(now);

        var calmMessages = window.Count - window.FirstIndexSince(Instant.Max(_calmSince, now - settings.ActiveFor));
        return Math.Clamp(1 + calmMessages - MessagesAtFullPace, 1, MaxIntervals) * settings.DigestInterval;
    }
}
