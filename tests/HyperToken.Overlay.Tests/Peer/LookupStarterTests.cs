using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Peer;

public sealed class LookupStarterTests
{
    [Theory]
    [InlineData(20, 20, 40)]
    [InlineData(20, 2, 6)]
    [InlineData(200, 200, 255)]
    public void A_lookup_should_ask_for_twice_k_contacts_and_a_refresh_for_a_few(int k, int width, int wanted) =>
        Assert.Equal(wanted, Wanted(new PeerSettings { Kademlia = new KademliaSettings(k) }, width));

    [Theory]
    [InlineData(128, 128)]
    [InlineData(1_000, 255)]
    [InlineData(5, 40)]
    public void A_peer_in_a_full_mesh_should_request_all_contacts(int maxLinks, int wanted) =>
        Assert.Equal(wanted, Wanted(new PeerSettings { Strategy = RoutingStrategy.Naive, MaxNaiveLinks = maxLinks }, width: 20));

    [Theory]
    [InlineData(LookupPurpose.Application, true)]
    [InlineData(LookupPurpose.Locate, true)]
    [InlineData(LookupPurpose.Maintenance, false)]
    public void A_lookup_should_hurry_if_somebody_waits_for_it(LookupPurpose purpose, bool hurries)
    {
        var output = new RecordingOutput();
        new LookupStarter(new PeerSettings(), new PeerCounters())
            .Start(purpose, Ids.Of(1), 20, new PeerNeighbours(Tables.Snapshot(Ids.Of(0))), output);
        Assert.Equal(hurries, Assert.Single(output.Take<LookupRequested>()).Timing is not null);
    }

    private static int Wanted(PeerSettings settings, int width)
    {
        var output = new RecordingOutput();
        new LookupStarter(settings, new PeerCounters())
            .Start(LookupPurpose.Maintenance, Ids.Of(1), width, new PeerNeighbours(Tables.Snapshot(Ids.Of(0))), output);
        return Assert.Single(output.Take<LookupRequested>()).Wanted;
    }
}
