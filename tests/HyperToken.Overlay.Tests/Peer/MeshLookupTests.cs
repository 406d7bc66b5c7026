using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;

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
}
