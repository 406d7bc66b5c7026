using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

public sealed class MeshLookupTests
{
    [Theory]
    [InlineData(LookupPurpose.Application)]
    [InlineData(LookupPurpose.Locate)]
    [InlineData(LookupPurpose.Claim)]
    public void A_lookup_that_somebody_waits_for_should_not_ask_for_the_whole_mesh(LookupPurpose purpose)
    {
        var settings = new PeerSettings { Strategy = RoutingStrategy.Naive, MaxNaiveLinks = 128 };
        var output = new RecordingOutput();
        new LookupStarter(settings, new PeerCounters())
            .Start(purpose, Ids.Of(1), 20, new PeerNeighbours(Tables.Snapshot(Ids.Of(0))), output);
        Assert.Equal(40, Assert.Single(output.Take<LookupRequested>()).Wanted);
    }

    [Theory]
    [InlineData(RoutingStrategy.Naive, 10, 20)]
    [InlineData(RoutingStrategy.Naive, 30, 30)]
    [InlineData(RoutingStrategy.Naive, 128, 128)]
    [InlineData(RoutingStrategy.Kademlia, 128, 20)]
    public void A_refresh_should_ask_for_more_than_k_contacts_only_to_fill_a_mesh(RoutingStrategy strategy, int meshLinks, int wanted)
    {
        var settings = new PeerSettings { Strategy = strategy, MaxNaiveLinks = meshLinks };
        var (self, output) = (Ids.Of(0), new RecordingOutput());
        new LookupStarter(settings, new PeerCounters())
            .StartTableFill(self, 20, Tables.Snapshot(self), [new Contact(Ids.Of(1))], output, isRoutine: true);

        new LookupComponent(self, Assert.Single(output.Take<LookupRequested>()), settings.Kademlia).Start(Instant.Zero, output);

        Assert.Equal(wanted, Assert.Single(output.TakeSent<FindNodeFrame>()).Frame.Count);
    }
}
