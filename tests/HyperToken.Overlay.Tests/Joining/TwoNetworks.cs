using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Claims;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Joining;

/// <summary>Two settled networks with the default settings that know nothing of each other, and coins that were spent in each.</summary>
internal sealed class TwoNetworks
{
    private const int Coins = 50, Trials = 40, ClosestChecked = 10;

    private readonly VirtualNode[][] _sides;

    public TwoNetworks(int first, int second, RoutingStrategy strategy, RoutingStrategy? strategyOfSecond = null)
    {
        // These peers have no keys.
        var settings = new PeerSettings { Strategy = strategy, Records = new RecordSettings { AcceptsUnsigned = true } };
        Network = new VirtualNetwork(settings) { Latency = TimeSpan.FromMilliseconds(100) };
        _sides = [Start(first, settings), Start(second, settings with { Strategy = strategyOfSecond ?? strategy })];
        Network.RunFor(TimeSpan.FromMinutes(8));
        for (var coin = 0; coin < Coins; coin++)
        {
            var claim = Make.Claim(Make.Alice, KeyOf(coin), value: 1, until: 100_000);
            Await<ClaimCompleted>(AnyOf(coin), peer => peer.MakeClaim(claim, Network.Now));
        }
    }

    public VirtualNetwork Network { get; }

    /// <summary>Draws a peer of the first network if the number is even, and otherwise of the second.</summary>
    public VirtualNode AnyOf(int side) => _sides[side % 2][Network.Random.Next(_sides[side % 2].Length)];

    /// <summary>Tries all things at the same moment, so that the networks get no further time. Returns those that have failed.</summary>
    public (int Lookups, int Sends, int Coins) CountFailures()
    {
        var outcomes = new List<PeerSignal>();
        foreach (var node in Network.Nodes)
            node.Signalled = signal => outcomes.AddRange(signal is LookupCompleted or SendCompleted or ClaimCompleted ? [signal] : []);

        var askers = new Dictionary<PeerId, PeerId>();
        var servers = Servers().ToHashSet();
        for (var trial = 0; trial < Trials; trial++)
        {
            var asker = AnyOf(trial);
            var target = PeerId.Derive(98, (ulong)trial);
            askers[target] = asker.Id;
            asker.Do(peer => peer.FindNode(target, Network.Now));
            AnyOf(trial).Do(peer => peer.Send(AnyOf(trial + 1).Id, "test", new byte[1], Network.Now));
        }

        for (var coin = 0; coin < Coins; coin++)
            AnyOf(coin + 1).Do(peer => peer.FindClaims(KeyOf(coin), Network.Now));

        Network.RunUntil(() => outcomes.Count == Trials + Trials + Coins);

        // Supernodes come and go meanwhile.
        servers.IntersectWith(Servers());
        return (
            outcomes.OfType<LookupCompleted>().Count(lookup => LacksClosest(lookup.Result)),
            outcomes.OfType<SendCompleted>().Count(send => send.Outcome != SendOutcome.Delivered),
            Coins - outcomes.OfType<ClaimCompleted>().Count(search => search.Result.Claims.Count > 0));

        bool LacksClosest(LookupResult result) => servers
            .Where(id => id != askers[result.Target]).OrderBy(id => result.Target.DistanceTo(id)).Take(ClosestChecked)
            .Except(result.Closest.Select(contact => contact.Id)).Any();
    }

    private static PeerId KeyOf(int coin) => PeerId.Derive(99, (ulong)coin);

    private IEnumerable<PeerId> Servers() => Network.Nodes.Where(node => node.Contact.Mode == ContactMode.Server).Select(node => node.Id);

    private VirtualNode[] Start(int peers, PeerSettings settings)
    {
        var nodes = Enumerable.Range(0, peers).Select(_ => Network.Add(settings)).ToArray();
        for (var i = 0; i < peers; i++)
        {
            var node = nodes[i];
            Contact[] seeds = i == 0 ? [] : [nodes[0].Contact];
            Network.After(i * TimeSpan.FromMilliseconds(100), () => node.Do(peer => peer.Join(seeds, Network.Now)));
        }

        return nodes;
    }

    private void Await<TSignal>(VirtualNode node, Action<LocalPeer> request)
        where TSignal : PeerSignal
    {
        node.Forget();
        node.Do(request);
        Network.RunUntil(node.Has<TSignal>);
    }
}
