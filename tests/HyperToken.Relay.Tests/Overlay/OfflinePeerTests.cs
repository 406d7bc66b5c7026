using HyperToken.Seeds;
using HyperToken.Topics;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A listening peer publishes while it reaches no other. It keeps little, and others retain messages only briefly.</summary>
public sealed class OfflinePeerTests
{
    private const int MaxLines = 300;
    private const string Small = "hypertoken.broadcast.repair { max-bytes = 100 KiB, window = 4 s, retention = 8 s }\n";

    [Fact]
    public async Task It_should_refuse_what_it_cannot_keep_and_deliver_all_that_it_has_accepted()
    {
        await using var publisher = await StartAndLoseTheOtherAsync(Small);

        var (accepted, refusal) = await PublishUntilRefusedAsync(publisher);
        Assert.Contains("hypertoken.broadcast.repair.max-bytes", refusal?.Message, StringComparison.Ordinal);
        await using var other = await NetworkPeer.StartAsync();
        await other.JoinAsync(publisher);

        await Poll.UntilAsync(() => other.Received.Count == accepted.Count, "all accepted lines have arrived");
        Assert.Equal(accepted.Order(), other.Received.Order());
        await publisher.BroadcastAsync("later");
        await Poll.UntilAsync(() => other.Received.Contains("later"), "a later line has arrived");
    }

    [Fact]
    public async Task It_should_refuse_the_messages_of_topics_too()
    {
        await using var publisher = await StartAndLoseTheOtherAsync($"{Small}hypertoken.network-secret = correct-horse-battery");
        var topics = await HyperTokenTopics.StartAsync(publisher.Peer);

        await PublishUntilRefusedAsync(publisher);

        await Assert.ThrowsAsync<PeerBusyException>(() => topics.PublishAsync("prices", "tea"));
    }

    [Fact]
    public async Task It_should_refuse_nothing_if_it_is_told_to_keep_nothing()
    {
        await using var publisher = await StartAndLoseTheOtherAsync($"{Small}hypertoken.broadcast.keep-while-offline = off");

        Assert.Null((await PublishUntilRefusedAsync(publisher)).Refusal);
    }

    [Fact]
    public async Task It_should_refuse_nothing_if_the_other_has_said_goodbye()
    {
        await using var publisher = await NetworkPeer.StartAsync(Small);
        await using var other = await NetworkPeer.StartAsync();
        await publisher.JoinAsync(other);
        await other.Peer.LeaveAsync();
        await UntilAloneAsync(publisher);

        Assert.Null((await PublishUntilRefusedAsync(publisher)).Refusal);
    }

    [Fact]
    public async Task It_should_deliver_what_it_has_published_before_it_first_reached_its_bootstrap_peer()
    {
        var port = Ports.Free();
        await using var publisher = await NetworkPeer.StartAsync(Small);
        await using var keeper = await SeedKeeper.StartAsync(
            publisher.Peer, new SeedOptions { Sources = [SeedSource.Parse($"ws://127.0.0.1:{port}")] });
        await keeper.Tried;

        var (accepted, refusal) = await PublishUntilRefusedAsync(publisher);
        Assert.NotNull(refusal);
        await using var seed = await NetworkPeer.StartAsync(port: port);

        await Poll.UntilAsync(() => seed.Received.Count == accepted.Count, "all accepted lines have arrived");
    }

    private static async Task<NetworkPeer> StartAndLoseTheOtherAsync(string config)
    {
        var publisher = await NetworkPeer.StartAsync(config);
        await using (var other = await NetworkPeer.StartAsync(config))
        {
            await publisher.JoinAsync(other);
        }

        await UntilAloneAsync(publisher);
        return publisher;
    }

    private static Task UntilAloneAsync(NetworkPeer peer) =>
        Poll.UntilAsync(async () => await peer.Peer.InspectAsync() is { Table.Count: 0, Links.Count: 0 }, "the peer is alone");

    private static async Task<(List<string> Accepted, PeerBusyException? Refusal)> PublishUntilRefusedAsync(NetworkPeer publisher)
    {
        List<string> accepted = [];
        try
        {
            while (accepted.Count < MaxLines)
            {
                var line = $"{accepted.Count}".PadRight(10_000);
                await publisher.BroadcastAsync(line);
                accepted.Add(line);
            }

            return (accepted, null);
        }
        catch (PeerBusyException refusal)
        {
            return (accepted, refusal);
        }
    }
}
