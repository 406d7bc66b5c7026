using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Detects an overloaded cluster from the queueing delay of other members' broadcasts. Links do not show overload, because Akka.Remote has
/// no back-pressure. Neither do acknowledgements, which are delayed on purpose. As in CoDel (RFC 8289), a queue counts only if every packet
/// of an interval was late, so a burst or a pause of the process is ignored.
/// </summary>
internal sealed class ClusterOverloadDetector
{
    private const int MaxMembers = 256;

    /// <summary>The minimum number of consecutive late packets that indicates a queue.</summary>
    private const int MinArrivals = 8;

    /// <summary>A pack of this many messages is not delayed, because the packet's overhead is only a small part of its cost.</summary>
    private const int EnoughMessages = 8;

    private static readonly TimeSpan TargetDelay = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long packs are delayed after an overload was detected. If the delay ended as soon as the queues had drained, short packs would
    /// refill them at once.
    /// </summary>
    private static readonly TimeSpan OverloadDuration = TimeSpan.FromSeconds(1);

    /// <summary>Clocks drift, so the minimum delay is measured again after this time.</summary>
    private static readonly TimeSpan BaselineLifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<PeerId, (long ClockOffset, Instant At)> _fastest = [];
    private (Instant Since, int Arrivals, TimeSpan Sum) _late;
    private (TimeSpan Delay, Instant Until) _overload;

    /// <summary>
    /// Returns how long a pack waits after the previous pack. During an overload, more short packets would only lengthen the queues.
    /// </summary>
    public TimeSpan PauseFor(SendBuffer buffer) =>
        buffer.Count < EnoughMessages && buffer.LastSentAt < _overload.Until ? _overload.Delay : TimeSpan.Zero;

    /// <summary>Records a new broadcast that arrived directly from its origin.</summary>
    public void OnArrived(EnvelopeBody message, Instant now)
    {
        var delay = DelayOf(message, now);
        if (delay <= TargetDelay)
        {
            _late = default;
            return;
        }

        _late = (_late.Arrivals == 0 ? now : _late.Since, _late.Arrivals + 1, _late.Sum + delay);
        if (now - _late.Since >= Interval && _late.Arrivals >= MinArrivals)
        {
            _overload = (_late.Sum / _late.Arrivals, now + OverloadDuration);
            _late = default;
        }
    }

    /// <summary>Returns how much longer a message has taken than the fastest of its origin.</summary>
    private TimeSpan DelayOf(EnvelopeBody message, Instant now)
    {
        if (_fastest.Count == MaxMembers && !_fastest.ContainsKey(message.Origin))
            _fastest.Clear();

        // The difference between the two clocks minus the travel time, so the fastest message has the largest value.
        var clockOffset = message.CreatedMicros - now.Micros;
        if (!_fastest.TryGetValue(message.Origin, out var fastest)
            || clockOffset > fastest.ClockOffset
            || now - fastest.At > BaselineLifetime)
            _fastest[message.Origin] = fastest = (clockOffset, now);

        return TimeSpan.FromMicroseconds(Math.Clamp(fastest.ClockOffset - clockOffset, 0, int.MaxValue));
    }
}
