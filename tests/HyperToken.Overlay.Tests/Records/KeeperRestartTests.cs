using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Records;

/// <summary>A leaf has no links to the keepers of its locate record, so it does not notice when they restart.</summary>
public sealed class KeeperRestartTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public void A_record_should_outlast_a_rolling_restart_of_its_keepers_but_not_circulate_for_ever(int secondsDown)
    {
        var network = new VirtualNetwork(new PeerSettings { Strategy = RoutingStrategy.Auto, Records = new() { AcceptsUnsigned = true } });
        network.JoinAll(peers: 20, every: TimeSpan.FromMilliseconds(200));
        network.RunFor(TimeSpan.FromSeconds(30));
        var record = LocateRecord.Create(Ids.Of(9), [network.Nodes[0].Contact], 1, SignedRecord.MaxTimeToLive, keys: null);
        var byDistance = network.Nodes.OrderBy(node => record.Key.DistanceTo(node.Id)).ToList();
        var keepers = byDistance[..LocateReplicas.Count];
        keepers.ForEach(keeper => keeper.Do(peer => peer.Receive(byDistance[^1].Contact, new StoreFrame(1, record), network.Now)));

        RestartKeepers();
        Assert.Contains(keepers, HasRecord);

        for (var end = network.Now + (2 * record.TimeToLive); network.Now < end;)
            RestartKeepers();

        Assert.DoesNotContain(network.Nodes, HasRecord);

        bool HasRecord(VirtualNode node) => node.Peer.Peer.Features.Records.HasRecordOf(record.Key, network.Now);

        void RestartKeepers()
        {
            foreach (var keeper in keepers)
            {
                keeper.Crash();
                network.RunFor(TimeSpan.FromSeconds(secondsDown));
                keeper.Restart(keepsMemory: false);
                keeper.Do(peer => peer.Join([byDistance[^1].Contact], network.Now));
                network.RunFor(TimeSpan.FromSeconds(15));
            }
        }
    }
}
