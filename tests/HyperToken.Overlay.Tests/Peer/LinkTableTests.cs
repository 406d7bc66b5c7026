using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Tests.Peer;

public sealed class LinkTableTests
{
    private static readonly PeerId Self = PeerId.Derive(2, 0);
    private static readonly Contact[] Contacts = [.. Enumerable.Range(0, 20).Select(i => new Contact(PeerId.Derive(1, (ulong)i)))];
    private static readonly PeerNeighbours NoNeighbours = new(NeighbourSnapshot.Empty(Self, 20));

    private readonly LinkTable<Link> _links = new(Self, new Dictionary<PeerId, Link>());

    [Fact]
    public void Up_to_the_limit_nothing_should_be_closed()
    {
        Open(8);

        Assert.Empty(_links.ExcessBeside(Contacts[7].Id, 8, NoNeighbours));
    }

    [Fact]
    public void Above_the_limit_the_link_unused_for_longest_should_go()
    {
        Open(9);
        _links.Find(Contacts[0].Id)!.LastUsed = new Instant(100);

        Assert.Equal([Contacts[1]], _links.ExcessBeside(Contacts[8].Id, 8, NoNeighbours));
    }

    [Fact]
    public void The_newest_link_should_stay_although_it_was_never_used()
    {
        Open(20);

        Assert.DoesNotContain(Contacts[0], _links.ExcessBeside(Contacts[0].Id, 8, NoNeighbours));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_two_links_to_a_peer_the_same_should_stay_in_either_order(bool isOutboundFirst)
    {
        var (first, second) = (new Link(Contacts[0], isOutboundFirst), new Link(Contacts[0], !isOutboundFirst));

        Assert.Null(_links.Adopt(first));
        Assert.Same(first, _links.Adopt(second)?.Rival);

        var kept = Assert.Single(_links.All);
        Assert.Equal(Self.CompareTo(Contacts[0].Id) < 0, kept.Candidate.IsOutbound);
        Assert.False(_links.Remove(kept == first ? second : first));
        Assert.True(_links.Remove(kept));
        Assert.Equal(0, _links.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Any_link_should_replace_one_that_has_closed(bool isOutbound)
    {
        _links.Adopt(new Link(Contacts[0], isOutbound) { IsOpen = false });

        Assert.Equal(DuplicateLink.Verdict.Replaces, _links.Adopt(new Link(Contacts[0], !isOutbound))?.Verdict);
    }

    private void Open(int count)
    {
        for (var i = 0; i < count; i++)
            _links.Adopt(new Link(Contacts[i], isOutbound: true) { LastUsed = new Instant(i) });
    }

    private sealed class Link(Contact remote, bool isOutbound) : ITableLink
    {
        public Contact Remote => remote;

        public bool IsOpen { get; init; } = true;

        public Instant LastUsed { get; set; }

        public DuplicateLink.Candidate Candidate => new(remote, isOutbound);
    }
}
