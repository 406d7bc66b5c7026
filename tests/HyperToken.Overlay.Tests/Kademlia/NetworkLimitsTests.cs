using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Kademlia;

public sealed class NetworkLimitsTests
{
    private static readonly PeerId Self = Ids.Of(0);
    private readonly RoutingTable _table = new(Self, new KademliaSettings());

    [Theory]
    [InlineData("ws://203.0.113.7:3000", "ws://203.0.113.250")]
    [InlineData("wss://[2001:db8:1:2::1]:443", "ws://[2001:db8:1:ffff::9]")]
    [InlineData("ws://[::ffff:203.0.113.7]", "ws://203.0.113.8")]
    [InlineData("wss://a.example.com", "wss://b.c.Example.com./path")]
    public void Addresses_should_be_of_one_network(string one, string other)
    {
        Assert.NotNull(AddressNetwork.Of(one));
        Assert.Equal(AddressNetwork.Of(one), AddressNetwork.Of(other));
    }

    [Theory]
    [InlineData("ws://203.0.113.7", "ws://203.0.114.7")]
    [InlineData("ws://[2001:db8:1::1]", "ws://[2001:db8:2::1]")]
    [InlineData("wss://a.example.com", "wss://a.example.org")]
    public void Addresses_should_be_of_different_networks(string one, string other) =>
        Assert.NotEqual(AddressNetwork.Of(one), AddressNetwork.Of(other));

    [Theory]
    [InlineData("inprocess:")]
    [InlineData("")]
    [InlineData("no address")]
    [InlineData("ws://127.0.0.1:3000")]
    [InlineData("ws://10.1.2.3")]
    [InlineData("ws://172.16.0.1")]
    [InlineData("ws://192.168.1.1")]
    [InlineData("ws://100.64.0.1")]
    [InlineData("ws://169.254.1.1")]
    [InlineData("ws://[::1]")]
    [InlineData("ws://[fe80::1]")]
    [InlineData("ws://[fd00::1]")]
    [InlineData("ws://relay1:3000")]
    [InlineData("ws://relay-0.relay.shop.svc.cluster.local")]
    public void Local_addresses_should_be_of_no_network(string address) => Assert.Null(AddressNetwork.Of(address));

    [Fact]
    public void A_network_should_get_two_places_in_a_bucket_and_ten_in_the_table()
    {
        var outcomes = See(index => $"ws://203.0.113.{index % 256}");

        Assert.Contains(SeenOutcome.Crowded, outcomes);
        var buckets = Tables.All(_table.Snapshot())
            .GroupBy(entry => Self.DistanceTo(entry.Contact.Id).BucketIndex)
            .Select(bucket => bucket.Count())
            .ToArray();
        Assert.All(buckets, count => Assert.InRange(count, 1, 2));

        // Beyond ten, contacts only enter buckets that would be empty.
        Assert.InRange(_table.Count, 10, 10 + buckets.Count(count => count == 1));
        Assert.False(_table.Snapshot().IsComplete);
    }

    [Fact]
    public void Others_should_get_the_places_that_one_network_does_not()
    {
        See(index => index % 2 == 0 ? $"ws://203.0.113.{index % 256}" : $"ws://{20 + (index / 256)}.{index % 256}.0.1");

        Assert.InRange(
            Tables.All(_table.Snapshot()).Count(entry => entry.Contact.Address.Contains("203.0.113", StringComparison.Ordinal)), 1, 16);
        Assert.InRange(_table.Count, 100, 300);
    }

    [Theory]
    [InlineData("ws://192.168.1.")]
    [InlineData("ws://198.51.100.")]
    public void Private_networks_and_the_own_one_should_not_be_limited(string network)
    {
        _table.OwnAddress = "ws://198.51.100.1";

        Assert.DoesNotContain(SeenOutcome.Crowded, See(index => $"{network}{index % 256}"));
        Assert.InRange(_table.Count, 100, 300);
    }

    [Fact]
    public void A_contact_that_waits_for_a_place_should_not_count_against_itself()
    {
        var bucket = Enumerable.Range(1, 200).Select(Ids.Of).Where(id => Self.DistanceTo(id).BucketIndex == 255).Take(21).ToArray();
        foreach (var (index, id) in bucket[..20].Index())
            Assert.Equal(
                SeenOutcome.Added,
                _table.Seen(new Contact(id, index == 0 ? "ws://203.0.113.1" : $"ws://{20 + index}.0.0.1"), Instant.Zero));

        var waiting = new Contact(bucket[20], "ws://203.0.113.2");
        Assert.Equal(_table.Seen(waiting, Instant.Zero), _table.Seen(waiting, Instant.Zero));
        Assert.False(_table.Snapshot().HasRejectedContacts);
    }

    [Fact]
    public void A_restored_table_should_remember_that_it_has_rejected_contacts()
    {
        See(index => $"ws://203.0.113.{index % 256}");
        var restored = new RoutingTable(_table.Snapshot(), new KademliaSettings(), Instant.Zero);

        Assert.Equal(SeenOutcome.Added, restored.Seen(new Contact(Ids.Of(2_000), "ws://198.51.100.1"), Instant.Zero));
        Assert.False(restored.Snapshot().IsComplete);
    }

    private List<SeenOutcome> See(Func<int, string> address) =>
        [.. Enumerable.Range(1, 1_000).Select(index => _table.Seen(new Contact(Ids.Of(index), address(index)), Instant.Zero))];
}
