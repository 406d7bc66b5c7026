using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Peers;

/// <summary>A simulated machine while it is suspended: what waits for it, and what its clocks show when it wakes.</summary>
internal sealed class Suspension(SleepOptions options)
{
    private readonly List<SimulatedEvent> _waiting = [];

    /// <summary>The machine's own time-outs that have become due.</summary>
    public IEnumerable<SimulatedEvent> TimeOuts => _waiting.Where(item => item.Content is not PeerCommand);

    /// <summary>The commands that wait until the peer wakes.</summary>
    public IEnumerable<SimulatedEvent> Commands => _waiting.Where(item => item.Content is PeerCommand);

    /// <summary>Whether the neighbours' keep-alives give up their links before the machine wakes.</summary>
    public bool OutlastsKeepAlive => options.Length > LinkBreak.KeepAliveTimeout;

    /// <summary>Returns whether an event has to wait or is lost. Some happen even to a sleeping machine.</summary>
    public bool TryHoldBack(in SimulatedEvent item)
    {
        if (item.Content is PeerCommand.Crash)
            _waiting.Clear();
        if (item.Content is PeerCommand.Crash or PeerCommand.EndLinks or PeerCommand.Wake)
            return false;

        if (item.Content is PeerCommand or LinkBreak or LinkDialled or DialTimedOut)
            _waiting.Add(item);

        return true;
    }

    /// <summary>Returns how much of the sleep the peer notices on waking, by the rule of a live peer.</summary>
    public TimeSpan NoticedSleep(Instant now)
    {
        var monotonic = now - Instant.Zero - options.Length;
        var bootTime = options.IsPausedVm ? monotonic : now - Instant.Zero;
        return SleepRule.TotalSleep(known: TimeSpan.Zero, monotonic, bootTime);
    }
}
