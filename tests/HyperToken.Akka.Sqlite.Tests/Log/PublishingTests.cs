using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;
using HyperToken.TopicHosts;
using HyperToken.Messaging.Log;
using HyperToken.Peers;
using HyperToken.Sqlite.Log;
using HyperToken.Storage;
using HyperToken.Topics;

namespace HyperToken.Sqlite.Tests;

/// <summary>Publishers that wait for log files.</summary>
public sealed class PublishingTests : LogPeerTest
{
    [Fact]
    public async Task Accepted_messages_should_reach_a_plain_subscriber_after_the_publisher_has_crashed()
    {
        var subscriber = await StartAsync(file: null, await StartAsync(file: null));
        var heard = Channel.CreateUnbounded<string>();
        await subscriber.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                heard.Writer.TryWrite(TextOf(message.Body));
        });

        // The publisher knows nobody, so it sends nothing. The copy has only what a crash at this moment would leave.
        await PublishAsync(await StartAsync("log"), "accepted");
        Run($"VACUUM INTO '{PathOf("crashed")}'");

        await StartAsync("crashed", subscriber);
        await ExpectAsync(heard, "accepted");
    }

    [Fact]
    public async Task A_stored_message_should_be_in_as_many_files_as_the_publisher_asks_for()
    {
        var first = await StartAsync("first");
        var publisher = await StartAsync("own", first, await StartAsync("second", first));
        var topics = await HyperTokenTopics.StartAsync(publisher);

        await publisher.BroadcastStoredAsync("line", "one"u8.ToArray(), copies: 3, Poll.Timeout);
        await AssertAllEndWithAsync("one");
        await topics.PublishStoredAsync("orders", "two", copies: 3, Poll.Timeout);
        await AssertAllEndWithAsync("two");

        var late = await Assert.ThrowsAsync<TimeoutException>(() =>
            topics.PublishStoredAsync("orders", "three", copies: 4, TimeSpan.FromMilliseconds(300)));
        Assert.Contains("of 4 nodes have it on disk", late.Message);

        Task AssertAllEndWithAsync(string text) =>
            Assert.AllAsync(["first", "second", "own"], async file => Assert.Contains(text, (await KeptInAsync(file))[^1]));
    }

    [Fact]
    public async Task Publishing_should_fail_on_a_full_disk_and_work_again_when_there_is_room()
    {
        var peer = await StartAsync("log");
        var topics = await HyperTokenTopics.StartAsync(peer);
        var file = ((SqliteLog)StoreOf(await LogHostOfAsync(peer))).Connection;
        file.Run("PRAGMA max_page_count = 1");
        var failure = await Assert.ThrowsAsync<LogFileException>(() => topics.PublishAsync("orders", new string('x', 20_000)));
        Assert.Contains($"{PathOf("log")} cannot be used: the disk is full", failure.Message);

        file.Run("PRAGMA max_page_count = 1000");
        await Poll.UntilAsync(
            async () => await Record.ExceptionAsync(() => topics.PublishAsync("orders", "later")) is null, "publishing works again");
        Assert.Contains("later", (await KeptInAsync("log"))[^1]);
    }

    [LinuxFact]
    public async Task Publishing_should_fail_when_the_file_is_deleted()
    {
        var peer = await StartAsync("log");
        File.Delete(PathOf("log"));
        Assert.Contains("was deleted", (await Assert.ThrowsAsync<LogFileException>(() => PublishAsync(peer, "one"))).Message);
    }

    [Fact]
    public async Task A_peer_should_not_start_with_a_file_that_it_cannot_use() =>
        Assert.Contains("its folder does not exist", (await Assert.ThrowsAsync<LogFileException>(() => StartAsync("missing/log"))).Message);

    private static async Task<LogHost> LogHostOfAsync(HyperTokenPeer peer)
    {
        var actor = await peer.Extension.System.ActorSelection("/system/hypertoken-log-*").ResolveOne(TimeSpan.FromSeconds(30));
        return (LogHost)((ActorRefWithCell)actor).Underlying.Props.Arguments[0];
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_store")]
    private static extern ref ILogStore StoreOf(LogHost host);
}
