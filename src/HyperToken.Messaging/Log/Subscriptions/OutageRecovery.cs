using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Log;

/// <summary>Decides which parked messages to retry without an operator, because an outage has parked them.</summary>
/// <remarks>
/// While many messages fail in a row, nobody can tell an outage from a batch of bad messages. So they are parked as usual, but marked with
/// <see cref="Failure.MayBeOutage"/>. Now and then, one of the marked messages gets a single attempt, a probe. If it succeeds, all are
/// retried. If it fails while other messages succeed, it is bad, and loses its mark.
/// </remarks>
internal sealed class OutageRecovery(LogContext context, DeliveryWindow window)
{
    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxProbeInterval = TimeSpan.FromMinutes(1);

    /// <summary>Concurrent attempts end in any order, so an outage may begin this long before the last success is reported.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(5);

    /// <summary>The deliveries that have failed since the last success, up to the number that suggests an outage.</summary>
    private readonly HashSet<long> _failedInARow = [];
    private Instant _lastSuccessAt;
    private bool _hasSuccessSinceProbe;

    /// <summary>The messages that were open at the end of the last outage have a lower <see cref="Delivery.Index"/>.</summary>
    private long _openedBeforeEnd;
    private bool _hasProbeSucceeded;
    private Instant _probeAt = Instant.Never;
    private TimeSpan _probeInterval = MinProbeInterval;
    private bool _probesNewest;

    /// <summary>Whether so many messages have failed since the last success that the cause may be an outage.</summary>
    public bool IsOutage => _failedInARow.Count > CircuitBreaker.MaxFailuresInARow;

    private IEnumerable<Delivery> Marked => window.Parked.Where(each => each.Failure!.MayBeOutage);

    public void OnConfirmed(Delivery delivery)
    {
        if (IsOutage)
        {
            _openedBeforeEnd = window.TotalOpened;
            RestartProbes(context.Now);
        }

        _failedInARow.Clear();
        _lastSuccessAt = context.Now;
        _hasSuccessSinceProbe = true;
        _hasProbeSucceeded |= delivery.Failure is { MayBeOutage: true };
    }

    /// <summary>Counts an attempt that has thrown or timed out. Returns whether to mark the message.</summary>
    public bool OnError(Delivery delivery, bool isParked)
    {
        if (delivery.IsProbe)
        {
            var hasFailedAlone = _hasSuccessSinceProbe && _failedInARow.Count == 0 && delivery.Index >= _openedBeforeEnd;
            _hasSuccessSinceProbe = false;
            return isParked && !hasFailedAlone;
        }

        if (!IsOutage && _failedInARow.Add(delivery.Number) && IsOutage)
            OnOutageBegun();

        // An attempt that began during the outage may time out after its end.
        return isParked && (IsOutage || delivery.Index < _openedBeforeEnd);
    }

    /// <summary>Schedules a probe, because a message was marked, or was found marked in the cursor.</summary>
    public void OnMarked()
    {
        // No new message can show that the outage is over, and all of them wait.
        if (window.IsFullOfParked)
            _probeInterval = MinProbeInterval;

        _probeAt = Instant.Min(_probeAt, context.Now + _probeInterval);
    }

    /// <summary>Returns all marked messages, oldest first, once a probe has succeeded.</summary>
    public Delivery[] TakeVictims()
    {
        if (!_hasProbeSucceeded)
            return [];

        _hasProbeSucceeded = false;
        RestartProbes(Instant.Never);
        return [.. Marked.OrderBy(each => each.Number)];
    }

    /// <summary>Returns the message for the next probe, if one is due.</summary>
    public Delivery? TakeProbe()
    {
        if (_probeAt == Instant.Never || !context.IsDueElseSchedule(_probeAt))
            return null;

        var isProbing = window.Open.Any(each => each.IsProbe);
        var probe = isProbing ? null : Marked.MinBy(RankOf);
        _probeAt = isProbing || probe is not null ? context.Now + _probeInterval : Instant.Never;
        context.WakeAt(_probeAt);
        if (probe is not null)
        {
            _probesNewest = !_probesNewest;
            _probeInterval = 2 * _probeInterval < MaxProbeInterval ? 2 * _probeInterval : MaxProbeInterval;
        }

        return probe;
    }

    /// <summary>
    /// A bad batch may precede or follow an outage, so the probes work inwards from both ends. Without a success, no message loses its
    /// mark, and they have to take turns.
    /// </summary>
    private (int Attempts, long Distance) RankOf(Delivery marked) =>
        (_hasSuccessSinceProbe ? 0 : marked.Failure!.Attempts, _probesNewest ? -marked.Number : marked.Number);

    private void OnOutageBegun()
    {
        RestartProbes(context.Now + MinProbeInterval);
        foreach (var delivery in window.Parked)
        {
            if (delivery.Failure is { IsError: true } failure && failure.At + Overlap >= _lastSuccessAt)
                window.SetFailure(delivery, failure with { MayBeOutage = true });
        }
    }

    /// <summary>The oldest message probes first, because its success disturbs no order.</summary>
    private void RestartProbes(Instant firstAt)
    {
        _probeAt = firstAt;
        _probeInterval = MinProbeInterval;
        _probesNewest = false;
    }
}
