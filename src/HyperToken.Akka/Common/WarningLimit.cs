using System.Runtime.InteropServices;
using HyperToken.Overlay;

namespace HyperToken.Common;

/// <summary>Allows a burst of warnings of each kind, and then one a minute, so that a flood cannot fill the log. Thread-safe.</summary>
internal sealed class WarningLimit(TimeProvider clock, int burst)
{
    private readonly Dictionary<string, TokenBucket> _kinds = [];
    private readonly long _start = clock.GetTimestamp();

    /// <summary>Returns whether a warning may be logged now, and counts it if so.</summary>
    public bool TryAcquire(string kind)
    {
        lock (_kinds)
        {
            _kinds.TryAdd(kind, new TokenBucket(burst, TimeSpan.FromMinutes(1)));
            return CollectionsMarshal.GetValueRefOrNullRef(_kinds, kind).TryTake(Instant.Zero + clock.GetElapsedTime(_start));
        }
    }
}
