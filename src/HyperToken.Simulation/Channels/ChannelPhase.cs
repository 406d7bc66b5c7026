using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Upkeep;

namespace HyperToken.Simulation.Channels;

/// <summary>Draws the members of a simulation's channels, and tells them when to join and to broadcast.</summary>
internal sealed class ChannelPhase
{
    /// <summary>One member in this many joins late. The first two of each channel never do.</summary>
    private const int MembersPerLateOne = 10;

    private static readonly TimeSpan JoinSpread = TimeSpan.FromSeconds(10);

    /// <summary>The time after the last join or broadcast in which its last frames arrive.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly SimulationWorld _world;
    private readonly Action<TimeSpan> _idle;
    private readonly RandomSource _random;
    private readonly SimulatedChannels _channels;

    /// <param name="world">The network, whose live peers become the members.</param>
    /// <param name="idle">Lets time pass.</param>
    public ChannelPhase(SimulationWorld world, Action<TimeSpan> idle)
    {
        _world = world;
        _idle = idle;
        _random = new RandomSource(world.Options.Seed ^ StatelessRandom.Salt("channels"));
        _channels = new SimulatedChannels(world, [.. Draw(world.Options.Channels!)]);
        world.Channels = _channels;
    }

    /// <summary>Lets all but the late members join.</summary>
    public void Join()
    {
        var partition = _world.Options.JoinApart ? _world.Links.Partition : null;
        if (partition is not null)
        {
            partition.ScheduleRelativeTo(_world.Loop.Now);
            _idle(_world.Options.Partition!.Start + (_world.Options.Partition.Length / 2));
        }

        foreach (var member in _channels.Members.Where(member => !member.IsLate))
            _channels.ScheduleJoin(member, _world.Loop.Now + ShareOf(JoinSpread));

        _idle(JoinSpread + Aftermath);
        if (partition?.HealsAt - _world.Loop.Now is { Ticks: > 0 } rest)
            _idle(rest);
    }

    /// <summary>Lets a silence pass, and measures the upkeep in its second half, when visits have become rare.</summary>
    public void MeasureUpkeep(TimeSpan silence)
    {
        var wire = new WireTally(_world, static (_, _) => 1);
        _world.Wire = wire;
        _idle(silence / 2);
        var before = wire.ChannelBytes;
        _idle(silence / 2);
        _world.Wire = null;
        if (silence > TimeSpan.Zero && _channels.Members.Count(member => member.Stay is not null) is > 0 and var members)
            _channels.Upkeep = (wire.ChannelBytes - before) / members / (silence / 2).TotalSeconds;
    }

    /// <summary>Schedules the broadcasts of each channel, and the joins of the late members in their first half.</summary>
    /// <param name="origins">The peers that may publish.</param>
    /// <param name="start">The time of the first broadcast.</param>
    /// <returns>A function that says whether the phase is over.</returns>
    public Func<bool> ScheduleBroadcasts(int[] origins, Instant start)
    {
        var times = new BroadcastTimes(_world.Options);
        var mayPublish = origins.ToHashSet();
        foreach (var channel in _channels.All)
        {
            var offset = ShareOf(times.Of(1));
            var publishers = Array.FindAll(channel.Members, member => !member.IsLate && mayPublish.Contains(member.Peer));
            for (var number = 0; number < channel.Publications.Length && publishers is not []; number++)
                _channels.ScheduleBroadcast(publishers[_random.Next(publishers.Length)], number, start + offset + times.Of(number));
        }

        foreach (var member in _channels.Members.Where(member => member.IsLate))
            _channels.ScheduleJoin(member, start + ShareOf(times.Of(_world.Options.Broadcasts / 2)));

        var nextCheck = start + times.EarliestEnd + times.Of(1) + Aftermath;
        return () =>
        {
            if (_world.Loop.Now < nextCheck)
                return false;

            nextCheck = _world.Loop.Now + CheckInterval;
            return !ChannelStatistics.UnexplainedMisses(_world, _channels.All).Any();
        };
    }

    private TimeSpan ShareOf(TimeSpan time) => time * _random.Next(1_000_000) / 1_000_000;

    private IEnumerable<SimulatedChannel> Draw(ChannelOptions options)
    {
        int[] peers = [.. _world.Alive.Select(peer => peer.Index)];
        for (var number = 0; number < options.Count; number++)
            yield return Draw($"{_world.Options.Seed} {number}", options.Members, peers, isLarge: false);

        if (options.LargeMembers is { } members)
            yield return Draw($"{_world.Options.Seed} large", members, peers, isLarge: true);
    }

    private SimulatedChannel Draw(string name, int members, int[] peers, bool isLarge)
    {
        var count = Math.Min(members, peers.Length);
        for (var i = 0; i < count; i++)
        {
            var drawn = i + _random.Next(peers.Length - i);
            (peers[i], peers[drawn]) = (peers[drawn], peers[i]);
        }

        var channel = new SimulatedChannel(name, peers.Take(count), _world.Options.Broadcasts) { IsLarge = isLarge };
        foreach (var member in channel.Members.Skip(2))
            member.IsLate = _world.Options.Broadcasts > 0 && _random.Next(MembersPerLateOne) == 0;

        return channel;
    }
}
