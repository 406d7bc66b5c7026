using HyperToken.Overlay;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Runs;

/// <summary>The times of the broadcast phase, counted from the first broadcast.</summary>
internal sealed class BroadcastTimes(SimulationOptions options)
{
    private static readonly TimeSpan AfterLastBroadcast = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TimeToReattach = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TimeToMendChannels = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The time after which the simulation may end: after the last broadcast and the last crash, plus the time for leaves to replace
    /// crashed supernodes, and for sleepers to return.
    /// </summary>
    public TimeSpan EarliestEnd
    {
        get
        {
            var broadcast = Durations.Longer(Of(options.Broadcasts - 1), OfLight(options.LightBroadcasts - 1));
            var crash = options is { EffectiveCrashShare: > 0, CrashBefore: false } ? options.CrashWindow.To : TimeSpan.Zero;
            if (!options.CrashBefore && (options.CrashSupernodes > 0 || options.CrashRegion))
                crash += TimeToReattach;
            var returned = options.Sleep is { } sleep ? sleep.Start + sleep.Length + TimeToReattach : TimeSpan.Zero;
            return new[] { broadcast, OfJunk(options.JunkBroadcasts - 1), crash, returned }.Max();
        }
    }

    /// <summary>The time at which the phase ends at the latest.</summary>
    public TimeSpan LatestEnd => options.Duration ?? EarliestEnd + (options.Channels is null ? AfterLastBroadcast : TimeToMendChannels);

    public TimeSpan Of(int broadcast) => TimeOf(broadcast, options.Rate);

    /// <summary>Returns the time of a broadcast of the light publishers, which are counted from 0 here.</summary>
    public TimeSpan OfLight(int broadcast) => options.Light is { } light ? TimeOf(broadcast, light.Count * light.Rate) : default;

    /// <summary>Returns the time of a junk message, which are counted from 0 here.</summary>
    public TimeSpan OfJunk(int broadcast) => options.Junk is { } junk ? TimeOf(broadcast, junk.Count * junk.Rate) : default;

    private static TimeSpan TimeOf(int broadcast, double rate) => TimeSpan.FromMicroseconds((long)(broadcast * 1_000_000.0 / rate));
}
