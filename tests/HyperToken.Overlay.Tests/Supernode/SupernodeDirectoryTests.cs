using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class SupernodeDirectoryTests
{
    private readonly SupernodeDirectory _directory = new();
    private readonly RandomSource _random = new(3);

    [Fact]
    public void The_less_loaded_should_be_named_more_often_but_not_alone()
    {
        for (var i = 0; i < 10; i++)
            Hear(i, leaves: i);

        var named = Enumerable.Range(0, 2_000)
            .Select(_ => _directory.PickLessLoadedOfTwo(_random, _ => true)!.PrimaryLeaves)
            .GroupBy(leaves => leaves)
            .ToDictionary(group => group.Key, group => group.Count());

        // When two of ten are drawn, the least loaded one wins in 19 of 100 cases, and the most loaded one in 1.
        Assert.InRange(named[0], 300, 460);
        Assert.InRange(named[9], 1, 60);
    }

    [Fact]
    public void Referrals_should_be_distinct_and_exclude_the_requester_and_stale_supernodes()
    {
        for (var i = 0; i < 6; i++)
            Hear(i, leaves: 1, at: i < 2 ? 0 : 10);

        for (var i = 0; i < 100; i++)
        {
            var named = _directory.ChooseReferrals(Ids.Peer(2).Id, new Instant(10), _random).Select(load => load.Contact.Id).ToList();
            Assert.Equal(3, named.Distinct().Count());
            Assert.Equal(new[] { 3, 4, 5 }.Select(peer => Ids.Peer(peer).Id).Order(), named.Order());
        }
    }

    [Fact]
    public void A_referral_should_count_as_load_until_the_supernode_reports_its_own()
    {
        Hear(0, leaves: 5);
        _directory.CountReferral(Ids.Peer(0).Id);
        Assert.Equal(6, _directory.PickLessLoadedOfTwo(_random, _ => true)!.PrimaryLeaves);
        Hear(0, leaves: 5);
        Assert.Equal(5, _directory.PickLessLoadedOfTwo(_random, _ => true)!.PrimaryLeaves);
    }

    [Fact]
    public void A_distrusted_supernode_should_be_drawn_only_if_there_is_no_other_and_for_a_while()
    {
        Hear(0, leaves: 0);
        _directory.Distrust(Ids.Peer(0).Id, new Instant(5));
        Assert.NotNull(_directory.PickLessLoadedOfTwo(_random, _ => true));

        Hear(1, leaves: 100);
        Assert.All(Draws(), leaves => Assert.Equal(100, leaves));

        _directory.FreshSince = new Instant(6);
        Assert.Contains(0, Draws());

        IEnumerable<int> Draws() =>
            [.. Enumerable.Range(0, 50).Select(_ => _directory.PickLessLoadedOfTwo(_random, _ => true)!.PrimaryLeaves)];
    }

    [Fact]
    public void The_least_recently_seen_supernode_should_be_evicted_at_the_limit()
    {
        for (var i = 0; i < SupernodeDirectory.MaxKnown + 10; i++)
            Hear(i, leaves: 0, at: i);

        Assert.Equal(SupernodeDirectory.MaxKnown, _directory.Count);
        Assert.False(_directory.Contains(Ids.Peer(9).Id));
        Assert.True(_directory.Contains(Ids.Peer(10).Id));
    }

    private void Hear(int peer, int leaves, long at = 0) =>
        _directory.Update(new SupernodeLoad(Ids.Peer(peer), leaves, 0), 0.5f, 0, new Instant(at));
}
