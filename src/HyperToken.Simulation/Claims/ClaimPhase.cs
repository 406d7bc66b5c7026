using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Claims;

/// <summary>
/// Runs the claim phase. Random peers make claims, and then time passes, with churn. Next, some claims are contradicted: another author
/// claims the same key. Finally, random peers search for each claim. With a partition, a claim and its contradiction are made on opposite
/// sides while it lasts.
/// </summary>
internal sealed class ClaimPhase
{
    private const int CommandsPerSecond = 100;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan NotificationTimeout = TimeSpan.FromMinutes(10);
    private readonly SimulationWorld _world;
    private readonly ProgressMeter _progress;
    private readonly CancellationToken _stop;
    private readonly ClaimLog _log;
    private readonly RandomSource _random;

    public ClaimPhase(SimulationWorld world, ProgressMeter progress, CancellationToken stop)
    {
        _world = world;
        _progress = progress;
        _stop = stop;
        _random = new RandomSource(world.Options.Seed ^ StatelessRandom.Salt("claim phase"));
        world.Claims = _log = new ClaimLog(world.Options);
    }

    /// <param name="scheduleChurn">Schedules the churn between two times.</param>
    public void Run(Action<Instant, Instant> scheduleChurn)
    {
        var options = _world.Options;
        if (_world.HostileKeepers is { } hostile)
            hostile.AreLying = true;

        var partition = _world.Links.Partition;
        partition?.ScheduleRelativeTo(_world.Loop.Now);
        _log.HealedAt = partition?.HealsAt ?? Instant.Zero;
        if (partition is not null)
            RunFor(options.Partition!.Start + TimeSpan.FromSeconds(1));

        var makers = RunCommands(options.Claims, number => new PeerCommand.MakeClaim(number, IsContradiction: false));
        var start = _world.Loop.Now;
        scheduleChurn(start, start + options.ClaimTime);
        RunFor(options.ClaimTime);

        RunCommands(
            options.SecondClaims,
            number => new PeerCommand.MakeClaim(number, IsContradiction: true),
            partition is null ? null : (number, peer) => partition.AreOnOppositeSides(makers[number], peer));
        if (partition is not null)
            RunFor(partition.HealsAt - _world.Loop.Now);

        var limit = _world.Loop.Now + NotificationTimeout;
        RunUntil(() => _world.Loop.Now >= limit || _log.AreAllNotified(_world), limit);
        FindClaims();
    }

    /// <summary>Searches for each claim from a random peer.</summary>
    public void FindClaims()
    {
        RunCommands(_world.Options.Claims, number => new PeerCommand.FindClaim(number));
        if (!_stop.IsCancellationRequested)
            _log.EndSearches();
    }

    /// <summary>
    /// Schedules each command on a random honest peer, and waits until the requests complete or time out. Returns the chosen peers.
    /// </summary>
    private int[] RunCommands(int count, Func<int, PeerCommand> command, Func<int, int, bool>? isEligible = null)
    {
        var alive = _world.Alive.Select(peer => peer.Index).Where(peer => _world.HostileKeepers?.Contains(peer) != true).ToArray();
        var chosen = new int[count];
        var at = _world.Loop.Now;
        for (var number = 0; number < count; number++)
        {
            // There may be no live peer, or none on the other side of a partition.
            if (!Array.Exists(alive, peer => isEligible?.Invoke(number, peer) != false))
                continue;

            do
                chosen[number] = alive[_random.Next(alive.Length)];
            while (isEligible?.Invoke(number, chosen[number]) == false);

            _world.Commands.Add(chosen[number], at, command(number));
            at += TimeSpan.FromMicroseconds(1_000_000 / CommandsPerSecond);
        }

        if (count > 0)
            RunUntil(() => _world.Loop.Now > at && _log.PendingRequests == 0, at + RequestTimeout);

        return chosen;
    }

    private void RunFor(TimeSpan time)
    {
        if (time > TimeSpan.Zero)
            RunUntil(() => false, _world.Loop.Now + time);
    }

    /// <summary>Runs until a condition holds, which is checked ten times a virtual second, or until a time.</summary>
    private void RunUntil(Func<bool> isOver, Instant end)
    {
        var start = _world.Loop.Now;
        var nextCheck = start;
        _world.Loop.RunUntil(() =>
        {
            var now = _world.Loop.Now;
            if (_stop.IsCancellationRequested || now >= end)
                return true;
            if (now < nextCheck)
                return false;

            nextCheck = now + TimeSpan.FromMilliseconds(100);
            _progress.Report(SimulationPhase.Claiming, (now - start) / (end - start));
            return isOver();
        });
    }
}
