using System.Diagnostics;
using Akka.Actor;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Operations;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Peers;
using HyperToken.Transport;

namespace HyperToken.Node.Up;

/// <summary>The peers of the process and their actor system. Not thread-safe, but any thread may read <see cref="LivePeers"/>.</summary>
internal sealed class UpNetwork : IAsyncDisposable
{
    // Enough to keep all cores busy. With many more, responses wait in mailboxes until the callers time out.
    private const int MaxConcurrentJoins = 32;
    private const int MaxConcurrentCalls = 64;
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);

    private readonly UpSettings _settings;
    private readonly BroadcastTracker _tracker;
    private readonly ActorSystem _system;
    private readonly HyperTokenExtension _extension;
    private readonly RandomSource _random;
    private readonly SilentCrashes _silentCrashes = new();
    private volatile UpPeer[] _livePeers = [];
    private RoutingStrategy _strategy;
    private int _startedCount;

    public UpNetwork(UpSettings settings, BroadcastTracker tracker)
    {
        _settings = settings;
        _tracker = tracker;
        _random = new RandomSource(settings.Seed);
        _system = ActorSystem.Create("hypertoken", settings.Config);
        _extension = HyperTokenExtension.For(_system);
        Picture = settings.Admin is null ? null : new OverlayPicture(this);
        SetStrategy(settings.HyperToken.Peer.Strategy);
    }

    /// <summary>Peers that have not been killed, sorted by index.</summary>
    public IReadOnlyList<UpPeer> LivePeers => _livePeers;

    /// <summary>The victims of the latest <c>/kill</c>. Any thread may read it.</summary>
    public IReadOnlyList<PeerDot> LastKilled { get; private set; } = [];

    /// <summary>Null without an admin endpoint, so that nothing is recorded.</summary>
    public OverlayPicture? Picture { get; }

    /// <summary>Opens the links between the peers.</summary>
    public InProcessNetwork Transport => _extension.InProcessNetwork;

    /// <summary>How many contacts a lookup returns.</summary>
    public int K => _extension.Settings.Peer.Kademlia.K;

    public int StartedCount => _startedCount;

    /// <summary>Starts the initial peers. Peer 0 is the bootstrap peer of all others.</summary>
    public async Task StartAsync(StartProgress progress, CancellationToken stop)
    {
        var first = await StartPeerAsync(_startedCount++);
        _livePeers = [first];
        await first.Peer.JoinAsync();
        progress.CountJoin();
        await AddAsync(progress.Peers - 1, () => first, progress, stop);
    }

    /// <summary>Starts more peers; each joins through a random live one.</summary>
    public Task SpawnAsync(StartProgress progress, CancellationToken stop)
    {
        // Fork the random source, because concurrent broadcasts use it too.
        var bootstrapPeers = _livePeers;
        var random = _random.Fork();
        return AddAsync(progress.Peers, () => bootstrapPeers[random.Next(bootstrapPeers.Length)], progress, stop);
    }

    /// <summary>Whether any strategy of this run, current or earlier, can have supernodes and leaves.</summary>
    public bool HasRoles { get; private set; }

    /// <summary>Switches all live peers, and those that start later, to a strategy.</summary>
    public Task SwitchStrategyAsync(RoutingStrategy wanted, CancellationToken stop)
    {
        SetStrategy(wanted);
        return ForEachAsync(LivePeers, async peer =>
        {
            await peer.Peer.SwitchStrategyAsync(wanted);
            return wanted; // Unused, but ForEachAsync requires a result.
        }, stop);
    }

    private void SetStrategy(RoutingStrategy strategy)
    {
        _strategy = strategy;
        HasRoles |= strategy == RoutingStrategy.Auto || StrategyPlans.HasRoles(strategy);
    }

    /// <summary>Waits until the roles have settled (see <see cref="RoleSettling"/>).</summary>
    /// <returns>Whether they settled before the time-out.</returns>
    public async Task<bool> SettleAsync(CancellationToken stop)
    {
        var start = Stopwatch.GetTimestamp();
        var settling = new RoleSettling(_settings.HyperToken.Peer);
        while (!settling.RecordAndCheckSettled(await InspectAsync(stop), Stopwatch.GetElapsedTime(start)))
        {
            if (Stopwatch.GetElapsedTime(start) > RoleSettling.SettleTimeout)
                return false;

            await Task.Delay(RoleSettling.Interval, stop);
        }

        return true;
    }

    /// <summary>
    /// Kills random live peers. A peer whose own broadcast is in flight is not killed, because the expected receivers of that broadcast
    /// would be undefined.
    /// </summary>
    /// <param name="candidates">The peers to choose from.</param>
    /// <param name="count">How many to kill; fewer if too many have a broadcast in flight.</param>
    /// <param name="isSilent">Whether their links stay open, so that others notice the crash only by time-outs.</param>
    /// <param name="stop">Cancelled when the run should end.</param>
    public async Task<UpPeer[]> KillAsync(IEnumerable<UpPeer> candidates, int count, bool isSilent, CancellationToken stop)
    {
        var victims = Choose(candidates.Where(peer => !_tracker.IsPublishing(peer.Index)), count);
        _livePeers = [.. _livePeers.Except(victims)];
        LastKilled = [.. victims.Select(PeerDot.OfKilled)];

        await ForEachAsync(victims, async victim =>
        {
            if (isSilent)
                _silentCrashes.Crash(victim.Peer);
            else
                await victim.Peer.KillAsync();

            return true; // Unused, but ForEachAsync requires a result.
        }, stop);
        _tracker.OnKilled(victims.Select(victim => victim.Index));
        return victims;
    }

    /// <summary>Returns this many of the candidates at random, or all if there are fewer.</summary>
    public UpPeer[] Choose(IEnumerable<UpPeer> candidates, int count)
    {
        UpPeer[] all = [.. candidates];
        _random.Shuffle(all.AsSpan());
        return all[..Math.Min(count, all.Length)];
    }

    /// <summary>A random live peer; not the excluded one, unless there is no other.</summary>
    public UpPeer RandomPeer(PeerId? except = null)
    {
        var index = _random.Next(_livePeers.Length);

        // If that is the excluded peer, step forward by 1 to Length - 1 places, so that all others are equally likely.
        return _livePeers[index].Id == except
            ? _livePeers[(index + 1 + _random.Next(Math.Max(1, _livePeers.Length - 1))) % _livePeers.Length]
            : _livePeers[index];
    }

    /// <summary>Returns the peer whose closest contact is farthest from an id, or a random one if no other has contacts.</summary>
    public UpPeer FarthestFrom(PeerId id)
    {
        var closestContacts =
            from peer in _livePeers
            where peer.Id != id
            from closest in peer.Peer.Memory.Table.Closest(id, count: 1)
            select (Peer: peer, Distance: closest.Id.DistanceTo(id));
        return closestContacts.DefaultIfEmpty().MaxBy(each => each.Distance).Peer ?? RandomPeer(except: id);
    }

    /// <summary>Calls each of these peers, a limited number at a time.</summary>
    public static Task<TResult[]> ForEachAsync<TResult>(
        IReadOnlyList<UpPeer> peers, Func<UpPeer, Task<TResult>> call, CancellationToken stop) =>
        peers.SelectAsync(MaxConcurrentCalls, call, stop);

    /// <summary>The reports of all live peers, by index.</summary>
    public Task<PeerReport[]> InspectAsync(CancellationToken stop) => ForEachAsync(_livePeers, peer => peer.Peer.InspectAsync(), stop);

    public async ValueTask DisposeAsync()
    {
        await _silentCrashes.DisposeAsync();
        using var deadline = new CancellationTokenSource(ShutdownTimeout);
        await Task.WhenAny(_system.Terminate(), Task.Delay(Timeout.Infinite, deadline.Token));
    }

    private async Task AddAsync(int count, Func<UpPeer> bootstrapPeer, StartProgress progress, CancellationToken stop)
    {
        var pacer = new CallPacer(_settings.JoinRate);
        using var slots = new SemaphoreSlim(MaxConcurrentJoins);
        var joins = new List<Task<UpPeer>>(count);
        try
        {
            for (var i = 0; i < count; i++)
            {
                await pacer.NextAsync(stop);
                await slots.WaitAsync(stop);
                joins.Add(StartAndJoinAsync(_startedCount++, bootstrapPeer().Peer.Contact, slots, progress));
            }
        }
        finally
        {
            _livePeers = [.. _livePeers, .. await Task.WhenAll(joins)];
        }
    }

    private async Task<UpPeer> StartAndJoinAsync(int index, Contact bootstrapPeer, SemaphoreSlim slots, StartProgress progress)
    {
        try
        {
            var peer = await StartPeerAsync(index);
            await JoinAsync(peer, bootstrapPeer);
            return peer;
        }
        finally
        {
            progress.CountJoin();
            slots.Release();
        }
    }

    private static async Task JoinAsync(UpPeer peer, Contact bootstrapPeer)
    {
        try
        {
            await peer.Peer.JoinAsync(bootstrapPeer);
        }
        catch (Exception unanswered) when (unanswered is AskTimeoutException or PeerUnavailableException)
        {
            // The peer keeps trying by itself. Whether it has succeeded is checked when all have joined.
        }
    }

    private async Task<UpPeer> StartPeerAsync(int index)
    {
        var id = PeerId.Derive(_settings.Seed, (ulong)index);
        var peer = await _extension.StartPeerAsync(new PeerOptions
        {
            Id = id,
            Settings = _settings.HyperToken.WithoutLogFile with { Peer = _settings.HyperToken.Peer with { Strategy = _strategy } },
            RandomSeed = id.Prefix,
            Observer = _tracker.CreateObserver(index),
        });
        HopRecorder.Of(peer).AlsoRecordedType = Picture is null ? null : BroadcastWindow.MessageType;
        return new UpPeer(index, peer);
    }
}
