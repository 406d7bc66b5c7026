using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Tells whether a cluster is overloaded, by how late the broadcasts of other members arrive. Links cannot tell, because Akka.Remote
/// accepts everything at once, and neither can acknowledgements, which wait on purpose. As in CoDel (RFC 8289), a queue counts only if no
/// packet of a whole interval was on time, so a burst or a pause of the process does not.
/// </summary>
internal sealed class ClusterQueues
{
    private const int MaxMembers = 256;

    /// <summary>Fewer packets say nothing about a queue.</summary>
    private const int MinArrivals = 8;

    /// <summary>With this many messages, the packet is only a small part of a pack's cost.</summary>
    private const int EnoughMessages = 8;

    private static readonly TimeSpan OnTime = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer packs empty the queues, which would fill again at once without them.</summary>
    private static readonly TimeSpan OverloadLasts = TimeSpan.FromSeconds(1);

    /// <summary>Clocks drift, so the fastest way is measured again after this time.</summary>
    private static readonly TimeSpan FastestLasts = TimeSpan.FromSeconds(10);

    private readonly Dictionary<PeerId, (long Lead, Instant At)> _fastest = [];
    private (Instant Since, int Arrivals, TimeSpan Sum) _late;
    private (TimeSpan Delay, Instant Until) _overload;

    /// <summary>
    /// Returns how long a pack waits after the last one. While packets stand in queues, more short ones would only add to them.
    /// </summary>
    public TimeSpan PauseFor(SendBuffer buffer) =>
        buffer.Count < EnoughMessages && buffer.LastLeftAt < _overload.Until ? _overload.Delay : TimeSpan.Zero;

    /// <summary>Notes a new broadcast that has come straight from its origin.</summary>
    public void OnArrived(EnvelopeBody message, Instant now)
    {
        var delay = DelayOf(message, now);
        if (delay <= OnTime)
        {
            _late = default;
            return;
        }

        _late = (_late.Arrivals == 0 ? now : _late.Since, _late.Arrivals + 1, _late.Sum + delay);
        if (now - _late.Since >= Interval && _late.Arrivals >= MinArrivals)
            (_overload, _late) = ((_late.Sum / _late.Arrivals, now + OverloadLasts), default);
    }

    /// <summary>Returns how much longer a message has taken than the fastest of its origin.</summary>
    private TimeSpan DelayOf(EnvelopeBody message, Instant now)
    {
        if (_fastest.Count == MaxMembers && !_fastest.ContainsKey(message.Origin))
            _fastest.Clear();

        var lead = message.CreatedMicros - now.Micros;
        if (!_fastest.TryGetValue(message.Origin, out var fastest) || lead > fastest.Lead || now - fastest.At > FastestLasts)
            _fastest[message.Origin] = fastest = (lead, now);

        return TimeSpan.FromMicroseconds(Math.Clamp(fastest.Lead - lead, 0, int.MaxValue));
    }
}
