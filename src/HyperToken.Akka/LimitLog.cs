using System.Collections.Concurrent;
using Akka.Event;

namespace HyperToken;

/// <summary>
/// Logs each kind of frequent warning at most once a minute, mainly when a configured limit is reached.
/// </summary>
internal sealed class LimitLog
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<string, long> _lastWarnedAt = new();
    private readonly ILoggingAdapter _log;
    private readonly TimeProvider _time;

    /// <param name="log">Where the warnings go.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    public LimitLog(ILoggingAdapter log, TimeProvider? time = null) => (_log, _time) = (log, time ?? TimeProvider.System);

    /// <summary>Warns that a limit was reached, at most once a minute for each setting. Thread-safe.</summary>
    /// <param name="setting">The setting, by the name under which the operator can change it.</param>
    /// <param name="consequence">A description of what is rejected or dropped.</param>
    public void WarnOfLimit(string setting, string consequence)
    {
        if (TryStartInterval(setting))
            _log.Warning("{Setting} takes effect: {Consequence}", setting, consequence);
    }

    /// <summary>Warns that several peers use the same key, at most once a minute.</summary>
    public void WarnOfDuplicateKey(string message) => WarnOf(nameof(WarnOfDuplicateKey), message);

    /// <summary>Logs a warning that is not about a limit, at most once a minute for each kind of warning.</summary>
    /// <param name="kind">The key under which the warning is rate-limited.</param>
    /// <param name="message">The warning.</param>
    public void WarnOf(string kind, string message)
    {
        if (TryStartInterval(kind))
            _log.Warning("{Message}", message);
    }

    /// <summary>Starts a new interval for a kind of warning, unless one is running. If it does, the caller logs the warning.</summary>
    private bool TryStartInterval(string kind)
    {
        var now = _time.GetTimestamp();
        return _lastWarnedAt.TryAdd(kind, now)
            || (_lastWarnedAt.TryGetValue(kind, out var last)
                && _time.GetElapsedTime(last, now) >= WarningInterval
                && _lastWarnedAt.TryUpdate(kind, now, last));
    }
}
