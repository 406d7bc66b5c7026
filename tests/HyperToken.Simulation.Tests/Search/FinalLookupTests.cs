using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Search;
using HyperToken.Simulation.Tests.Support;

namespace HyperToken.Simulation.Tests.Search;

/// <summary>Checks which peers take part in the lookups at the end of a fault search.</summary>
public sealed class FinalLookupTests
{
    private const int Bootstrap = 3;
    private const int Newcomer = 7;
    private readonly SimulationRun _run = new(Fault.Quiet with { Peers = 20, Broadcasts = 0 }, null, default);
    private readonly PayloadLedger _ledger;

    /// <summary>Starts a network in which the newcomer's only bootstrap peer has never run.</summary>
    public FinalLookupTests()
    {
        World.Observer = _ledger = new PayloadLedger(World);
        Join(0);
        foreach (var peer in Enumerable.Range(1, 19).Except([Bootstrap, Newcomer]))
            Join(peer, 0);

        Join(Newcomer, Bootstrap);
        _run.Maintain();
    }

    private SimulationWorld World => _run.World;

    [Fact]
    public void A_peer_whose_bootstrap_peers_are_all_down_neither_asks_nor_has_to_be_found()
    {
        _run.LookUp(100);
        Assert.True(World.Lookups!.Figures()!.ClosestFoundRate < 0.99);

        _run.LookUp(100, TableInvariants.JoinedPeers(World, _ledger));
        Assert.Equal(1, World.Lookups.Figures()!.ClosestFoundRate);
    }

    [Fact]
    public void A_peer_that_is_alone_although_its_bootstrap_peer_is_up_takes_part()
    {
        Join(Bootstrap, 0);
        Assert.Equal(0, World.Peers[Newcomer].Local!.Peer.Neighbours.Table.Count);
        Assert.Contains(World.Peers[Newcomer], TableInvariants.JoinedPeers(World, _ledger));
    }

    [Fact]
    public void A_peer_that_joined_before_its_bootstrap_peer_crashed_takes_part()
    {
        World.Commands.Add(0, World.Loop.Now, PeerCommand.Crash.Instance);
        World.Loop.RunUntil(() => !World.Peers[0].IsUp);
        Assert.Equal([World.Peers[Newcomer]], World.Alive.Except(TableInvariants.JoinedPeers(World, _ledger)));
    }

    private void Join(int peer, params int[] bootstrapPeers)
    {
        World.Commands.Add(peer, World.Loop.Now, new PeerCommand.Join([.. bootstrapPeers.Select(index => World.Contacts[index])]));
        World.Loop.RunUntil(() => World.Peers[peer].IsUp);
    }
}
