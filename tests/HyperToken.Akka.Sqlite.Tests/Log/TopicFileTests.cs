using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Messaging.Topics;
using HyperToken.Topics;

namespace HyperToken.Sqlite.Tests;

/// <summary>Selective topics and groups among peers with log files.</summary>
public sealed class TopicFileTests : LogPeerTest
{
    [Fact]
    public async Task A_peer_with_a_file_should_keep_selective_topics_although_it_has_no_topics_itself()
    {
        var keeper = await StartAsync("log");
        var publisher = await StartAsync(file: null, keeper);
        var topics = await HyperTokenTopics.StartAsync(publisher);

        await topics.RouteAsync(TopicRoute.Topic, "orders", "tea", sender: null);

        await Poll.UntilAsync(
            async () => (await KeptInAsync("log")).Any(kept => kept.Contains("tea", StringComparison.Ordinal)), "the file has the object");
    }

    [Fact]
    public async Task A_group_should_go_on_from_the_file_of_another_node_after_all_nodes_have_stopped()
    {
        var keeper = await StartAsync("log");
        var (member, heard) = await JoinGroupAsync(keeper);
        await (await HyperTokenTopics.StartAsync(keeper)).PublishAsync("orders", "handled");
        await ExpectAsync(heard, "handled");
        await StopAsync(member);
        await (await HyperTokenTopics.StartAsync(keeper)).PublishAsync("orders", "missed");
        await StopAsync(keeper);

        await ExpectAsync((await JoinGroupAsync(await StartAsync("log"))).Heard, "missed");
    }

    private async Task<(HyperTokenPeer Peer, ChannelReader<string> Heard)> JoinGroupAsync(HyperTokenPeer other)
    {
        var (peer, heard) = (await StartAsync(file: null, other), Channel.CreateUnbounded<string>());
        await (await HyperTokenTopics.StartAsync(peer)).SubscribeGroupAsync(
            "orders", "billing", Actors.ActorOf(Props.Create(() => new Member(heard))));
        return (peer, heard);
    }

    private sealed class Member : ReceiveActor
    {
        public Member(ChannelWriter<string> heard) => Receive<Confirmable<string>>(order =>
        {
            order.Confirm();
            heard.TryWrite(order.Message + (order.MayBeRepeated ? " again" : ""));
        });
    }
}
