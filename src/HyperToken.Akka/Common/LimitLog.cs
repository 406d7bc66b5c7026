using Akka.Event;

namespace HyperToken.Common;

/// <summary>
/// Logs each kind of frequent warning at most once a minute, mainly when a configured limit is reached.
/// </summary>
/// <param name="log">Where the warnings go.</param>
/// <param name="time">The clock, or null for the system clock.</param>
internal sealed class LimitLog(ILoggingAdapter log, TimeProvider? time = null)
{
    private readonly WarningLimit _limit = new(time ?? TimeProvider.System, burst: 1);

    /// <summary>Warns that a limit was reached, at most once a minute for each setting. Thread-safe.</summary>
    /// <param name="setting">The setting, by the name under which the operator can change it.</param>
    /// <param name="consequence">A description of what is rejected or dropped.</param>
    public void WarnOfLimit(string setting, string consequence)
    {
        if (_limit.TryAcquire(setting))
            log.Warning("{Setting} takes effect: {Consequence}", setting, consequence);
    }

    /// <summary>Warns that several peers use the same key, at most once a minute.</summary>
    public void WarnOfDuplicateKey(string message) => WarnOf(nameof(WarnOfDuplicateKey), message);

    /// <summary>Logs a warning that is not about a limit, at most once a minute for each kind of warning.</summary>
    /// <param name="kind">The key under which the warning is rate-limited.</param>
    /// <param name="message">The warning.</param>
    /// <returns>Whether the rate limit let the warning through.</returns>
    public bool WarnOf(string kind, string message)
    {
        if (!_limit.TryAcquire(kind))
            return false;

        log.Warning("{Message}", message);
        return true;
    }

    /// <summary>Logs a failure with its cause, at most once a minute for each kind of failure.</summary>
    public void WarnOf(string kind, Exception cause, string message)
    {
        if (_limit.TryAcquire(kind))
            log.Warning(cause, "{Message}", message);
    }
}
