using System.Diagnostics.CodeAnalysis;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// The publish calls that wait until their peer has capacity, in order. Their number and their waiting time are limited. Beyond these
/// limits the peer is busy. Live and simulated peers share these rules.
/// </summary>
/// <typeparam name="TCall">What the host needs to publish the message later, or to refuse it.</typeparam>
internal sealed class WaitingPublications<TCall>(PublishSettings settings)
{
    /// <summary>
    /// Extra capacity beyond <c>max-waiting</c> while there is no back-pressure, for callers that briefly outpace the peer.
    /// </summary>
    private const int BurstCapacity = 1 << 16;

    private readonly Queue<TCall> _unlimited = [];
    private Queue<(TCall Call, Instant Since)> _limited = [];
    private Instant _resumedAt;
    private int _pauseBacklog;

    public int Count => _limited.Count + _unlimited.Count;

    /// <summary>The number of calls that count against <c>max-waiting</c>.</summary>
    public int LimitedCount => _limited.Count;

    public bool IsPaused { get; private set; }

    /// <summary>Whether full links or late acknowledgements cause back-pressure.</summary>
    public bool IsBackPressured { get; private set; }

    /// <summary>Whether <see cref="Add"/> takes another call.</summary>
    public bool HasRoom => _limited.Count - MaxWaiting < (IsBackPressured ? 0 : BurstCapacity);

    /// <summary>The time at which the oldest call expires.</summary>
    public Instant NextDeadline =>
        !IsPaused && _limited.TryPeek(out var oldest) ? Instant.Max(oldest.Since, _resumedAt) + settings.MaxWait : Instant.Never;

    /// <summary>The backlog from a pause does not count against the limit while the peer drains it.</summary>
    private int MaxWaiting => (int)Math.Min(int.MaxValue, (long)settings.MaxWaiting + _pauseBacklog);

    public void Add(TCall call, Instant now) => _limited.Enqueue((call, now));

    /// <summary>Adds a call whose caller applies back-pressure of its own. It never expires, and comes after all others.</summary>
    public void AddWithoutLimits(TCall call) => _unlimited.Enqueue(call);

    public bool TryPeek([MaybeNullWhen(false)] out TCall call)
    {
        if (!_limited.TryPeek(out var oldest))
            return _unlimited.TryPeek(out call);

        call = oldest.Call;
        return true;
    }

    /// <summary>Removes the call that <see cref="TryPeek"/> has returned.</summary>
    public void RemoveNext()
    {
        if (!_limited.TryDequeue(out _))
            _unlimited.Dequeue();

        _pauseBacklog = Math.Min(_pauseBacklog, _limited.Count);
    }

    /// <summary>Removes the oldest call if it has waited too long.</summary>
    public bool TryExpire(Instant now, [MaybeNullWhen(false)] out TCall call)
    {
        var isExpired = NextDeadline <= now;
        call = isExpired ? _limited.Dequeue().Call : default;
        return isExpired;
    }

    /// <summary>Under back-pressure only <c>max-waiting</c> calls may wait. Removes and returns the newest ones beyond that.</summary>
    public TCall[] SetBackPressured(bool isBackPressured)
    {
        IsBackPressured = isBackPressured;
        if (!isBackPressured || _limited.Count <= MaxWaiting)
            return [];

        TCall[] excess = [.. _limited.Skip(MaxWaiting).Select(each => each.Call)];
        _limited = new(_limited.Take(MaxWaiting));
        return excess;
    }

    /// <summary>Begins or ends a pause. Its time does not count as waiting time.</summary>
    public void SetPaused(bool isPaused, Instant now)
    {
        IsPaused = isPaused;
        _resumedAt = now;
        _pauseBacklog = _limited.Count;
    }

    /// <summary>Removes and returns all calls, and ends a pause.</summary>
    public TCall[] Clear()
    {
        TCall[] all = [.. _limited.Select(each => each.Call), .. _unlimited];
        _limited.Clear();
        _unlimited.Clear();
        IsPaused = false;
        return all;
    }
}
