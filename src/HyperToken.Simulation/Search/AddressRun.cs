using System.Net;
using HyperToken.Overlay;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Sites;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs a small random network of homes, offices, cloud VMs and containers twice: with the check of reachability, and without. The check
/// must make nothing worse, and every peer must end with the address and the role that suit its place.
/// </summary>
internal sealed class AddressRun(ulong seed)
{
    /// <summary>Long enough for keep-alives to find a crashed peer, and for some repeated checks.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(120);

    private static readonly TimeSpan MoveTime = TimeSpan.FromSeconds(15);

    private static readonly RoutingStrategy[] Strategies =
        [RoutingStrategy.Kademlia, RoutingStrategy.Kademlia, RoutingStrategy.Kademlia, RoutingStrategy.Auto, RoutingStrategy.Supernode];

    public IReadOnlyList<FaultFinding> Run()
    {
        var on = Play(checksReachability: true);
        var off = Play(checksReachability: false);
        var findings = new Findings(new SimulationOptions { Seed = seed, Peers = on.Run.Network.Peers.Count });
        void Require(bool holds, string invariant, string figures) =>
            findings.Require(holds, invariant, $"{figures}, in the seed's sites [{on.Description}]");

        var sendsHold = on.LostSends <= off.LostSends || MayElectHiddenSupernodes(on.Run);
        Require(sendsHold, "the check loses no sends", $"{on.LostSends} instead of {off.LostSends}");
        Require(on.LostBroadcasts <= off.LostBroadcasts, "the check loses no broadcasts", $"{on.LostBroadcasts}, not {off.LostBroadcasts}");
        Require(on.LostAfterMove == 0, "a peer is reachable soon after it has moved", $"{on.LostAfterMove} sends are lost");
        foreach (var peer in on.Run.Alive)
        {
            foreach (var (invariant, holds) in AddressInvariants.Of(peer, on.Run))
                Require(holds, invariant, $"{peer.Host} has the record {peer.Contact}");
        }

        return findings.All;
    }

    /// <summary>Both runs draw the same numbers, so they differ only in the check.</summary>
    internal Outcome Play(bool checksReachability)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("sites"));
        var hosts = new RandomSites(random).Draw();
        var strategy = Strategies[random.Next(Strategies.Length)];
        var run = new SiteRun(new PeerSettings { Strategy = strategy, ChecksReachability = checksReachability }, seed);
        var description = $"{strategy}: {string.Join(", ", hosts)}";
        StartAll(run, hosts, random);
        run.Network.RunFor(SettleTime);

        // Only the run with the check has dial-backs, so starving must not reach into the measurements.
        run.Network.Peers.ForEach(peer => peer.StarvedDialBacks = 0);
        run.Network.RunFor(MoveTime);

        var lostAfterMove = 0;
        var chosen = run.Network.Peers[1 + random.Next(hosts.Count - 1)];
        switch (random.Next(4))
        {
            case 0:
                description += $"; {chosen.Host} moves";
                lostAfterMove = Move(chosen, run);
                break;
            case 1:
                description += $"; {chosen.Host} crashes";
                chosen.IsUp = false;
                break;
        }

        run.Network.RunFor(SettleTime);
        return new Outcome(run, description, run.CountLostSends(run.Alive), run.CountLostBroadcasts(), lostAfterMove);
    }

    /// <summary>
    /// Whether an office forwards a port to one of its peers, which may stay a leaf while others there are elected. Outsiders cannot dial
    /// those, so some sends fail with the check and without, and chance decides how many.
    /// </summary>
    private static bool MayElectHiddenSupernodes(SiteRun run) => run.Network.Peers.Any(peer =>
        StrategyPlans.HasRoles(peer.Local.Peer.Features.Strategy.Current)
        && peer.Host.OuterAddress is not null
        && run.Network.Peers.Any(other => other != peer && SiteNetwork.AreInOneSite(peer.Host, other.Host)));

    /// <summary>Starts the peers all at once, or one by one, so that each has had its first check when the next arrives.</summary>
    private static void StartAll(SiteRun run, IReadOnlyList<Host> hosts, RandomSource random)
    {
        var maxPauseSeconds = random.Next(2) == 0 ? 0 : 20;
        foreach (var host in hosts)
        {
            var mate = run.Network.Peers.Find(peer => SiteNetwork.AreInOneSite(peer.Host, host));
            var peer = run.Start(host, (random.Next(2) == 0 ? mate : null) ?? run.Network.Peers.FirstOrDefault());
            peer.StarvedDialBacks = random.Next(10) == 0 ? 2 : 0;
            run.Network.RunFor(TimeSpan.FromMilliseconds(10 + random.Next(1 + (1000 * maxPauseSeconds))));
        }
    }

    /// <summary>Returns how many more sends to the peer are lost soon after its move than before.</summary>
    private static int Move(SitePeer peer, SiteRun run)
    {
        var lostBefore = run.CountLostSends([peer]);

        // A server that the peer cannot dial notices its dead link only by the keep-alive.
        var canTellAll = peer.Links.Where(linked => linked.IsDialable)
            .All(linked => run.Network.Route(peer.Host, linked.Address)?.Listener.Id == linked.Id);
        var bytes = peer.Host.Address.GetAddressBytes();
        bytes[^1] += 100;
        peer.Move(new IPAddress(bytes));
        run.Network.RunFor(MoveTime);
        var lost = run.CountLostSends([peer]);
        return canTellAll ? Math.Max(0, lost - lostBefore) : 0;
    }

    internal sealed record Outcome(SiteRun Run, string Description, int LostSends, int LostBroadcasts, int LostAfterMove);
}
