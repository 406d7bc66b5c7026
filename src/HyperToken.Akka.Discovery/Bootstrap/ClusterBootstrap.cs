using Akka.Actor;
using Akka.Cluster;
using Akka.Discovery;
using Akka.Event;
using HyperToken.Clustering.Hosting;
using HyperToken.Discovery.Bootstrap;

namespace HyperToken.Discovery;

/// <summary>
/// Joins a node to its cluster without seed nodes. The node registers under the cluster's name, looks up the other nodes under that name,
/// and queries them over Akka.Remote:
/// <list type="number">
/// <item><description>If one of them knows of a cluster, the node joins it.</description></item>
/// <item><description>Otherwise the nodes wait until there are enough of them and the set is stable. Then the node with the lowest address
/// requests votes, and forms the cluster if it gets every vote. No node votes for two founders at the same time.</description></item>
/// </list>
/// </summary>
public sealed class ClusterBootstrap
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    /// <summary>The slower probe interval, used once the set of nodes has not changed for a while. A node may wait for days.</summary>
    private static readonly TimeSpan IdleProbeInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A member looks for other clusters of the same name this often.</summary>
    private static readonly TimeSpan SplitCheckInterval = TimeSpan.FromSeconds(30);

    private readonly Cluster _cluster;
    private readonly ServiceDirectory _directory;
    private readonly BootstrapSettings _settings;
    private readonly ILoggingAdapter _log;
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly IActorRef _actor;
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<Address, long> _silentSince = [];
    private HashSet<Address> _reportedNodes = [];
    private HashSet<Address> _candidates = [];
    private HashSet<Address> _seedNodes = [];
    private long _stableSince;

    private ClusterBootstrap(ActorSystem system)
    {
        _directory = ServiceDirectory.For(system);
        _settings = _directory.Settings.Bootstrap;
        _cluster = Cluster.Get(system);
        _log = Logging.GetLogger(system, typeof(ClusterBootstrap));
        _actor = system.ActorOf(Props.Create<BootstrapActor>(_time).WithDeploy(Deploy.Local), BootstrapActor.Name);
    }

    /// <summary>
    /// Why the node is still waiting; null once it is in a cluster. If a network partition has produced two clusters, the text names a node
    /// of the other cluster.
    /// </summary>
    public string? Obstacle { get; private set; } = "It has just started.";

    /// <summary>
    /// How long an unresponsive node delays the forming of a cluster. A busy or starting node responds late, so this is longer than the
    /// wait for new nodes to appear.
    /// </summary>
    private TimeSpan SilenceTimeout => 4 * _settings.StableFor;

    /// <summary>
    /// Starts to look for the cluster of a node. <c>Cluster.Get(system).RegisterOnMemberUp</c> reports when the node has joined.
    /// </summary>
    /// <param name="system">The node. <c>akka.discovery.hypertoken</c> has the settings.</param>
    /// <exception cref="InvalidOperationException">
    /// The actor system is not a cluster node, has seed nodes, is already bootstrapping, or has no secret configured.
    /// </exception>
    public static ClusterBootstrap Start(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        if (((ExtendedActorSystem)system).Provider is not ClusterActorRefProvider || SingleProcess.Is(system))
            throw new InvalidOperationException($"{system.Name} is not a cluster node: set akka.actor.provider = cluster.");
        if (!Cluster.Get(system).Settings.SeedNodes.IsEmpty)
            throw new InvalidOperationException(
                $"{system.Name} has seed nodes (akka.cluster.seed-nodes), so it needs no bootstrap. Remove one of the two.");

        try
        {
            var bootstrap = new ClusterBootstrap(system);
            _ = Task.Run(bootstrap.RunAsync);
            return bootstrap;
        }
        catch (InvalidActorNameException taken)
        {
            throw new InvalidOperationException($"{system.Name} is already looking for its cluster.", taken);
        }
    }

    private async Task RunAsync()
    {
        var self = _cluster.SelfAddress;
        _cluster.System.RegisterOnTermination(_stop.Cancel);
        _directory.Register(new Lookup(_settings.Service), new ServiceDiscovery.ResolvedTarget(self.Host, self.Port));
        _stableSince = _time.GetTimestamp();
        while (!_stop.IsCancellationRequested && !_cluster.IsTerminated)
        {
            var isMember = !_cluster.State.Members.IsEmpty;
            try
            {
                await (isMember ? CheckForSplitAsync() : ProbeAsync()).ConfigureAwait(false);
            }
            catch (Exception failure) when (isMember)
            {
                Obstacle = null;
                _log.Info("{Node} cannot look for other clusters of the same name: {Cause}", _cluster.SelfAddress, failure.Message);
            }
            catch (Exception failure)
            {
                // The set of nodes is unknown, so restart the wait for a stable set.
                _stableSince = _time.GetTimestamp();
                ReportWaiting($"It cannot look for other nodes: {failure.Message}");
            }

            var pause = isMember ? SplitCheckInterval
                : _time.GetElapsedTime(_stableSince) < IdleAfter + _settings.StableFor ? ProbeInterval
                : IdleProbeInterval;
            await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Runs one round: queries all nodes, then joins a cluster, forms one, or keeps waiting.</summary>
    private async Task ProbeAsync()
    {
        var (responses, silent) = await AskAllAsync().ConfigureAwait(false);
        foreach (var node in _silentSince.Keys.Except(silent).ToArray())
            _silentSince.Remove(node);
        foreach (var node in silent)
            _silentSince.TryAdd(node, _time.GetTimestamp());

        var members = MembersIn(responses);
        var candidates = responses.Keys.ToHashSet();
        if (!candidates.SetEquals(_candidates))
        {
            _candidates = candidates;
            _stableSince = _time.GetTimestamp();
        }

        // Share only nodes that have just responded. Otherwise the addresses of dead nodes would circulate indefinitely.
        _actor.Tell(new KnownNodes([.. members.Intersect(candidates)], members.Count > 0 ? [] : [.. candidates]));
        _reportedNodes = [.. responses.Values.SelectMany(response => response.Members.Concat(response.Candidates))];
        if (members.Count > 0)
        {
            Join(members);
        }
        else if (candidates.Count < _settings.RequiredNodes)
        {
            ReportWaiting(
                $"It waits until there are {_settings.RequiredNodes} nodes (akka.discovery.hypertoken.bootstrap.required-nodes), and sees "
                + $"{candidates.Count}.");
        }
        else if (candidates.Min(Member.AddressOrdering) is { } founder && founder != _cluster.SelfAddress)
        {
            ReportWaiting($"{founder} is to form the cluster.");
        }
        else if (_time.GetElapsedTime(_stableSince) < _settings.StableFor)
        {
            ReportWaiting($"It will form the cluster when the set of nodes has been stable for {_settings.StableFor.TotalSeconds:0.#} s.");
        }
        else if (_silentSince.FirstOrDefault(node => _time.GetElapsedTime(node.Value) < SilenceTimeout) is { Key: { } node })
        {
            ReportWaiting(
                $"{node} does not answer, and may be in a cluster. "
                + $"If it is silent for {SilenceTimeout.TotalSeconds:0.#} s, it no longer counts.");
        }
        else
        {
            await FormAsync(candidates).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns the members of the largest cluster, as reported by one of its members; empty if there is no cluster. Reports from
    /// non-members are ignored, because they may describe a cluster that is gone. This node is excluded: after a crash, it may still be
    /// listed as a member.
    /// </summary>
    private HashSet<Address> MembersIn(Dictionary<Address, KnownNodes> responses) => responses
        .Where(response => response.Key != _cluster.SelfAddress && response.Value.Members.Contains(response.Key))
        .OrderByDescending(response => response.Value.Members.Count)
        .ThenBy(response => response.Value.Members.Min(Member.AddressOrdering), Member.AddressOrdering)
        .Select(response => response.Value.Members.Where(member => member != _cluster.SelfAddress).ToHashSet())
        .FirstOrDefault([]);

    private void Join(HashSet<Address> members)
    {
        // In the log, this text follows "... is not in a cluster yet."
        ReportWaiting("It is joining one.");

        // Akka.Cluster retries by itself, so give it new seed nodes only if none of the previous ones is still a member.
        if (_seedNodes.Overlaps(members))
            return;

        _log.Info("{Node} joins the cluster of {Members}", _cluster.SelfAddress, string.Join(", ", members));
        _seedNodes = members;
        _cluster.JoinSeedNodes(members);
    }

    private async Task FormAsync(HashSet<Address> candidates)
    {
        var requestedAt = _time.GetTimestamp();
        var votes = await Task.WhenAll(candidates.Select(node => AskAsync<Vote>(node, new VoteRequest(_cluster.SelfAddress))))
            .ConfigureAwait(false);
        if (!votes.All(vote => vote is { IsGranted: true }))
        {
            ReportWaiting("Not all nodes agree yet that it forms the cluster.");
            return;
        }

        // The process may have been suspended. Go on only if half of the votes' lifetime is left, so they last until the cluster exists.
        if (_time.GetElapsedTime(requestedAt) > BootstrapActor.VoteLifetime / 2)
            return;

        _log.Info(
            "{Node} forms a new cluster. Nodes that will join it: {Candidates}",
            _cluster.SelfAddress,
            string.Join(", ", candidates.Where(node => node != _cluster.SelfAddress)));
        await _cluster.JoinAsync(_cluster.SelfAddress, _stop.Token).ConfigureAwait(false);
    }

    /// <summary>Looks for members of another cluster with the same name: a network partition can produce two.</summary>
    private async Task CheckForSplitAsync()
    {
        _reportedNodes = [];
        var (responses, _) = await AskAllAsync().ConfigureAwait(false);
        var own = _cluster.State.Members.Select(member => member.Address).ToHashSet();
        if (responses.FirstOrDefault(response => response.Value.Members.Count > 0 && !own.Overlaps(response.Value.Members))
            is not { Key: { } other })
        {
            Obstacle = null;
            return;
        }

        Obstacle = $"{other} is in another cluster of the same name. Restart the nodes of one of the two, and they will join the other.";
        _log.Error("{Node} has found a second cluster. {Obstacle}", _cluster.SelfAddress, Obstacle);
    }

    /// <summary>
    /// Queries the registered nodes, those that other nodes reported, and this node, up to a limit. Returns the responses and the
    /// unresponsive nodes.
    /// </summary>
    private async Task<(Dictionary<Address, KnownNodes> Answers, Address[] Silent)> AskAllAsync()
    {
        var found = await _directory.FindAsync(new Lookup(_settings.Service), LookupTimeout).ConfigureAwait(false);
        var self = _cluster.SelfAddress;
        var nodes = found.Where(node => node.Port is not null)
            .Take(ServiceKeys.SlotsPerPage)
            .Select(node => new Address(self.Protocol, self.System, node.Host, node.Port))
            .Concat(_reportedNodes).Append(self).Distinct().Take(2 * ServiceKeys.SlotsPerPage);
        var responses =
            await Task.WhenAll(
                nodes.Select(async node =>
                    (Node: node, Knows: await AskAsync<KnownNodes>(node, new KnownNodesRequest(self)).ConfigureAwait(false))))
                        .ConfigureAwait(false);
        return (
            responses.Where(response => response.Knows is not null).ToDictionary(response => response.Node, response => response.Knows!),
            [.. responses.Where(response => response.Knows is null).Select(response => response.Node)]);
    }

    /// <summary>Returns null if the node does not respond in time.</summary>
    private async Task<TResponse?> AskAsync<TResponse>(Address node, IBootstrapMessage request)
        where TResponse : class
    {
        try
        {
            return await _cluster.System.ActorSelection($"{node}/user/{BootstrapActor.Name}")
                .Ask<TResponse>(request, ResponseTimeout, _stop.Token)
                .ConfigureAwait(false);
        }
        catch (Exception timedOut) when (timedOut is AskTimeoutException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Records why the node is waiting, and logs the reason when it changes.</summary>
    private void ReportWaiting(string obstacle)
    {
        if (Obstacle != obstacle)
            _log.Info("{Node} is not in a cluster yet. {Obstacle}", _cluster.SelfAddress, obstacle);

        Obstacle = obstacle;
    }
}
