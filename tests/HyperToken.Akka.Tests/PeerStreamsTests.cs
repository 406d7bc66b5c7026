using Akka.Streams;
using Akka.Streams.Dsl;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken.Tests;

public sealed class PeerStreamsTests : LiveTestKit
{
    private static readonly (string, ReadOnlyMemory<byte>)[] Lines = [("a", new byte[1]), ("b", new byte[2]), ("c", new byte[3])];

    [Fact]
    public async Task Messages_written_to_a_sink_should_come_out_of_the_source_of_another_peer()
    {
        var peers = await StartNetworkAsync(3);
        var (subscribed, received) = peers[2].ReceivedMessages().Take(Lines.Length)
            .ToMaterialized(Sink.Seq<MessageReceived>(), Keep.Both).Run(Sys.Materializer());
        await subscribed.WaitAsync(WaitTimeout);
        await Source.From(Lines).RunWith(peers[0].Broadcasts(), Sys.Materializer()).WaitAsync(WaitTimeout);

        var messages = await received.WaitAsync(WaitTimeout);
        Assert.Equal(["a", "b", "c"], messages.Select(message => message.Body.Type).Order());
    }

    [Fact]
    public async Task Objects_written_to_a_topic_sink_should_come_out_of_a_source_for_their_type_in_order()
    {
        const int Count = 5_000;
        var topics = await Task.WhenAll((await StartNetworkAsync(2)).Select(HyperTokenTopics.StartAsync));
        var (subscribed, received) = topics[1].AsSource<int>("numbers", 2 * Count, OverflowStrategy.Fail).Take(Count)
            .ToMaterialized(Sink.Seq<int>(), Keep.Both).Run(Sys.Materializer());
        await subscribed.WaitAsync(WaitTimeout);
        await topics[0].PublishAsync("numbers", "no number");
        await Source.From(Enumerable.Range(0, Count)).RunWith(topics[0].AsSink<int>("numbers"), Sys.Materializer()).WaitAsync(WaitTimeout);

        Assert.Equal(Enumerable.Range(0, Count), await received.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_source_should_complete_when_its_peer_stops()
    {
        var peer = await StartPeerAsync(0);
        var (subscribed, received) = peer.ReceivedMessages().ToMaterialized(Sink.Seq<MessageReceived>(), Keep.Both).Run(Sys.Materializer());
        await subscribed.WaitAsync(WaitTimeout);
        await peer.LeaveAsync();

        Assert.Empty(await received.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_source_should_fail_if_its_peer_has_stopped_before()
    {
        var peer = await StartPeerAsync(0);
        await peer.KillAsync();
        var (subscribed, _) = peer.ReceivedMessages().ToMaterialized(Sink.Ignore<MessageReceived>(), Keep.Both).Run(Sys.Materializer());

        await Assert.ThrowsAsync<PeerUnavailableException>(() => subscribed.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_source_should_fail_rather_than_skip_messages_when_its_stream_is_too_slow()
    {
        var peers = await StartNetworkAsync(2);
        var hold = new TaskCompletionSource<MessageReceived>();
        var (subscribed, ended) = peers[1].ReceivedMessages(bufferSize: 10)
            .SelectAsync(1, _ => hold.Task).ToMaterialized(Sink.Ignore<MessageReceived>(), Keep.Both).Run(Sys.Materializer());
        await subscribed.WaitAsync(WaitTimeout);
        for (var i = 0; i < 40; i++)
            await peers[0].BroadcastAsync("line", new byte[1]);

        await Assert.ThrowsAsync<BufferOverflowException>(() => ended.WaitAsync(WaitTimeout));
    }
}
