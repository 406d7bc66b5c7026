using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

public sealed class KeeperRangeTests
{
    private const int Peers = 2000;
    private static readonly Contact[] All = Ids.Peers(Peers);

    [Fact]
    public void About_twenty_peers_should_be_in_the_keeper_range_of_a_key()
    {
        var inside = Enumerable.Range(0, 200).Select(i => CountWithin(RegionOf(i, All).Radius, Ids.Of(-1 - i))).ToList();
        Assert.InRange(inside.Average(), 18, 24);
        Assert.InRange(inside.Min(), 5, 20);
    }

    [Fact]
    public void Hostile_peers_around_one_key_should_hardly_change_the_estimate_of_its_keepers()
    {
        var key = Ids.Of(-1);
        Contact[] hostile = [.. Enumerable.Range(1, 45).Select(i => new Contact(Ids.At(Ids.Number(key) ^ i)))];
        foreach (var keeper in Enumerable.Range(0, Peers).OrderBy(i => key.DistanceTo(Ids.Of(i))).Take(20))
        {
            var (before, after) = (RegionOf(keeper, All), RegionOf(keeper, [.. hostile, .. All]));
            Assert.InRange(after.Density / before.Density, 0.7, 1.7);
        }
    }

    [Fact]
    public void A_rank_should_be_the_number_of_closer_peers_unless_they_are_far_too_many()
    {
        var region = new KeeperRange(1000);
        var key = Ids.Of(-1);
        var peer = Ids.At(Ids.Number(key) ^ (System.Numerics.BigInteger.One << 247));
        Assert.Equal(1.95, region.ExpectedCloser(key, peer), 2);
        Assert.Equal([0, 7, 1], new[] { 0, 7, 45 }.Select(closer => region.RankOf(key, peer, closer)));
        Assert.Equal(45, KeeperRange.None.RankOf(key, peer, 45));
    }

    private static KeeperRange RegionOf(int peer, Contact[] others)
    {
        var table = Tables.Snapshot(Ids.Of(peer), others.Where(other => other.Id != Ids.Of(peer)));
        return KeeperRange.Of(table.Self, table.Closest(table.Self, KeeperRange.CandidateCount));
    }

    private static int CountWithin(ulong radius, PeerId key) => All.Count(peer => key.DistanceTo(peer.Id).Prefix < radius);
}
