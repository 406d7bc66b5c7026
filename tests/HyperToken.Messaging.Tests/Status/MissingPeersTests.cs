using HyperToken.Messaging.Status;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Tests.Status;

public sealed class MissingPeersTests
{
    private readonly MissingPeers _missing = new();

    [Fact]
    public void A_silent_peer_should_be_missing_for_ten_minutes()
    {
        Assert.Empty(Find(minute: 0, (1, "north", 5), (2, "south", 5)));
        Assert.Equal("south", Assert.Single(Find(minute: 1, (1, "north", 6))).Name);
        Assert.Equal(TimeSpan.FromMinutes(9), Assert.Single(Find(minute: 9, (1, "north", 14))).Silence);
        Assert.Empty(Find(minute: 11, (1, "north", 16)));
    }

    [Fact]
    public void A_peer_should_be_replaced_only_by_one_of_its_name_that_was_started_since()
    {
        Assert.Empty(Find(minute: 0, (1, "twin", 5), (2, "twin", 5)));
        Assert.Single(Find(minute: 2, (1, "twin", 7)));
        Assert.Empty(Find(minute: 3, (1, "twin", 8), (3, "twin", 1)));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void One_of_two_peers_of_a_name_should_stay_missing_when_the_other_comes_back(ulong id)
    {
        Assert.Empty(Find(minute: 0, (1, "box", 5), (2, "box", 5)));
        Assert.Single(Find(minute: 2, (id, "box", 1)));
        Assert.Single(Find(minute: 3, (id, "box", 2)));
        Assert.Empty(Find(minute: 4, (id, "box", 3), (4, "box", 1)));
    }

    [Fact]
    public void A_lost_neighbour_should_be_missing_until_it_is_met_again()
    {
        _missing.Lost(Neighbour(1), Instant.Zero);
        Assert.Equal(Neighbour(1).Address, Assert.Single(Find(minute: 5)).Name);

        _missing.Met(Neighbour(1));
        Assert.Empty(Find(minute: 6));
    }

    [Fact]
    public void A_neighbour_whose_link_breaks_after_it_was_replaced_should_not_be_missing()
    {
        Find(minute: 0, (1, "box", 5));
        Find(minute: 2, (2, "box", 1));
        _missing.Lost(Neighbour(1), Instant.Zero + TimeSpan.FromMinutes(2));

        Assert.Empty(Find(minute: 3, (2, "box", 2)));
    }

    [Fact]
    public void A_lost_neighbour_should_be_replaced_by_one_that_was_linked_at_its_address_already()
    {
        _missing.Lost(Neighbour(1), Instant.Zero);

        Assert.Single(_missing.Find(new Dictionary<PeerId, NodeStatus>(), [Neighbour(1)], Instant.Zero));
        Assert.Empty(_missing.Find(new Dictionary<PeerId, NodeStatus>(), [Neighbour(2)], Instant.Zero));
    }

    [Fact]
    public void A_peer_that_has_said_goodbye_should_be_missing_only_if_it_comes_back_and_vanishes()
    {
        Find(minute: 0, (1, "north", 5));
        _missing.Left(Neighbour(1), Instant.Zero);
        _missing.Lost(Neighbour(1), Instant.Zero);
        Assert.Empty(Find(minute: 1));
        Assert.Equal("north", Assert.Single(_missing.Departed(Instant.Zero)).Name);

        Find(minute: 2, (1, "north", 1));
        Assert.Empty(_missing.Departed(Instant.Zero));
        Assert.Single(Find(minute: 3));
    }

    [Fact]
    public void A_peer_that_crashes_right_after_an_orderly_restart_should_be_missing()
    {
        Find(minute: 0, (1, "north", 5));
        _missing.Left(Neighbour(1), Instant.Zero);
        _missing.Linked(Neighbour(1));
        _missing.Lost(Neighbour(1), Instant.Zero);

        Assert.Single(Find(minute: 1));
    }

    private static Contact Neighbour(ulong id) => new(PeerId.Derive(1, id), "ws://box.test/overlay");

    private IReadOnlyList<MissingPeer> Find(int minute, params (ulong Id, string Name, int UptimeMinutes)[] answers) => _missing.Find(
        answers.ToDictionary(
            answer => PeerId.Derive(1, answer.Id),
            answer => new NodeStatus(answer.Name, "1", "server") { Uptime = TimeSpan.FromMinutes(answer.UptimeMinutes) }),
        Instant.Zero + TimeSpan.FromMinutes(minute));
}
