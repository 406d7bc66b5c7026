using HyperToken.Overlay;
using HyperToken.Simulation.Peers;

namespace HyperToken.Simulation.Runs;

/// <summary>Chooses the origin of each broadcast, and tells it when to publish.</summary>
internal sealed class BroadcastSchedule(SimulationWorld world, ChurnSchedule? churn, RandomSource random, Instant start)
{
    private static readonly TimeSpan TimeToJoin = TimeSpan.FromSeconds(5);

    private readonly BroadcastTimes _times = new(world.Options);

    /// <param name="candidates">The peers that may publish.</param>
    public void Add(int[] candidates)
    {
        var options = world.Options;
        if (options.Junk is { } junk && candidates.Length > 1)
        {
            random.Shuffle(candidates.AsSpan());
            var count = Math.Min(junk.Count, candidates.Length - 1);
            AddJunk(candidates[..count]);
            candidates = options.OddValidators > 0 ? candidates : candidates[count..];
        }

        if (options.Publishers < candidates.Length || options.Light is not null)
            random.Shuffle(candidates.AsSpan());

        // A publisher does most harm if its line is faster than those of the others.
        if (options.Light is not null)
            candidates = [.. candidates.OrderByDescending(index => world.Links.BandwidthOf(index) ?? long.MaxValue)];

        // The light publishers are drawn from the others. Only a network that is too small has peers that are both.
        var mainCount = Math.Min(options.Publishers ?? Math.Max(1, candidates.Length - (options.Light?.Count ?? 0)), candidates.Length);
        AddMain(candidates[..mainCount]);
        if (options.Light is { } light)
            AddLight(mainCount < candidates.Length ? candidates[mainCount..] : candidates, light.Count);
    }

    private void AddMain(int[] origins)
    {
        for (var number = 0; number < world.Options.Broadcasts; number++)
        {
            var at = start + _times.Of(number);
            if (OriginAt(origins, at) is { } origin)
                world.Commands.Add(origin, at, new PeerCommand.Publish(number));
        }
    }

    /// <summary>The light publishers take turns, so each publishes at even intervals. One that is down misses its turn.</summary>
    private void AddLight(int[] candidates, int count)
    {
        random.Shuffle(candidates.AsSpan());
        for (var turn = 0; turn < world.Options.LightBroadcasts && candidates.Length > 0; turn++)
        {
            var origin = candidates[turn % Math.Min(count, candidates.Length)];
            var at = start + _times.OfLight(turn);
            if (HasJoined(origin, at))
                world.Commands.Add(origin, at, new PeerCommand.Publish(world.Options.Broadcasts + turn));
        }
    }

    private void AddJunk(int[] origins)
    {
        for (var turn = 0; turn < world.Options.JunkBroadcasts; turn++)
            world.Commands.Add(origins[turn % origins.Length], start + _times.OfJunk(turn), PeerCommand.PublishJunk.Instance);
    }

    private bool HasJoined(int peer, Instant at) => churn?.IsUp(peer, start, at, TimeToJoin) != false;

    /// <summary>
    /// Returns a random origin that is up at <paramref name="at"/>, or null if churn has taken all of them down. It prefers peers that have
    /// had time to join after their return.
    /// </summary>
    private int? OriginAt(int[] origins, Instant at) =>
        Draw(origins, index => HasJoined(index, at)) ?? Draw(origins, index => churn!.IsUp(index, start, at, TimeSpan.Zero));

    private int? Draw(int[] origins, Predicate<int> isEligible)
    {
        // Move rejected peers to the end, so that none is drawn twice.
        for (var left = origins.Length; left > 0; left--)
        {
            var drawn = random.Next(left);
            if (isEligible(origins[drawn]))
                return origins[drawn];

            (origins[drawn], origins[left - 1]) = (origins[left - 1], origins[drawn]);
        }

        return null;
    }
}
