using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using HyperToken.Actors;
using HyperToken.Runtime;
using HyperToken.Tests.Faults;
using HyperToken.Tests.Shared;

namespace HyperToken.Tests.Channels;

/// <summary>Joining a channel, broadcasting there, and leaving it.</summary>
public sealed class ChannelTests : FaultTestKit
{
    [Theory]
    [InlineData("kademlia")]
    [InlineData("naive")]
    [InlineData("auto")]
    public async Task A_broadcast_should_reach_the_members_of_its_channel_and_nobody_else(string strategy)
    {
        var peers = new HyperTokenPeer[6];
        for (var i = 0; i < peers.Length; i++)
        {
            peers[i] = await StartPeerAsync(i, settings: SystemSettingsWith($"hypertoken.strategy = {strategy}"));
            await peers[i].JoinAsync(i == 0 ? [] : [peers[0].Contact]);
        }

        var poker = await peers[..3].JoinAllAsync("poker");
        var chess = await peers[2..4].JoinAllAsync("chess");
        var outside = peers[1].ReadAsync<string>("move");

        await poker[0].BroadcastAsync("move", "fold");
        Assert.Equal("fold", await poker[1].NextAsync<string>("move"));
        Assert.Equal("fold", await poker[2].NextAsync<string>("move"));
        await chess[1].BroadcastAsync("move", "e4");
        Assert.Equal("e4", await chess[0].NextAsync<string>("move"));
        Assert.Equal(0, (await peers[5].InspectAsync()).Counters.PayloadsReceived);

        await peers[0].BroadcastAsync("move", "for all");
        Assert.Equal("for all", (await outside.FirstAsync().AsTask().WaitAsync(WaitTimeout)).Message);
    }

    [Fact]
    public async Task A_stream_and_an_actor_should_read_a_channel_too()
    {
        var table = await (await StartNetworkAsync(2)).JoinAllAsync("poker");
        var first = table[1].ReceivedMessages<int>("bet").RunWith(Sink.First<Received<int>>(), Sys.Materializer());
        using var subscription = table[1].Subscribe<string>("chat", TestActor);

        await table[0].BroadcastAsync("bet", 5);
        await table[0].BroadcastAsync("chat", "hello");

        Assert.Equal(5, (await first.WaitAsync(WaitTimeout)).Message);
        Assert.Equal("hello", (await ExpectMsgAsync<Received<string>>()).Message);
    }

    [Fact]
    public async Task A_burst_and_a_large_message_should_arrive_whole_although_their_origin_leaves_at_once()
    {
        const int Count = 5_000;
        var large = new byte[3_000_000];
        new Random(1).NextBytes(large);
        var table = await (await StartNetworkAsync(3)).JoinAllAsync("poker");
        var numbers = Task.WhenAll(table[1..].Select(channel => channel.TakeAsync<int>("number", Count)));
        var files = Task.WhenAll(table[1..].Select(channel => channel.TakeAsync<byte[]>("file", 1)));

        for (var i = 0; i < Count; i++)
            await table[0].BroadcastAsync("number", i);
        await table[0].BroadcastAsync("file", large);
        Assert.Equal(0, await table[0].LeaveAsync());

        Assert.All(await numbers, read => Assert.Equal(Enumerable.Range(0, Count), read.Order()));
        Assert.All(await files, read => Assert.Equal(large, read[0]));
    }

    [Fact]
    public async Task Channels_that_fill_one_link_together_should_all_go_on()
    {
        const int Count = 300;
        var settings = SystemSettingsWith("hypertoken.link.queue = 256 KiB");
        HyperTokenPeer[] peers = [await StartPeerAsync(0, settings: settings), await StartPeerAsync(1, settings: settings)];
        await peers[0].JoinAsync();
        await peers[1].JoinAsync(peers[0].Contact);
        var tables = await Task.WhenAll(Enumerable.Range(0, 4).Select(number => peers.JoinAllAsync($"table {number}")));
        var read = Task.WhenAll(tables.Select(table => table[1].TakeAsync<byte[]>("picture", Count)));

        await Task.WhenAll(tables.Select(async table =>
        {
            for (var i = 0; i < Count; i++)
                await table[0].BroadcastAsync("picture", new byte[20_000]);
        }));

        Assert.All(await read, pictures => Assert.Equal(Count, pictures.Length));
    }

    [Fact]
    public async Task Large_messages_in_several_channels_should_not_overflow_their_link()
    {
        // A receiver that is held up asks for chunks that still wait in the link. Their second copies are outside the window.
        var peers = await StartNetworkAsync(2, hoconOfFirst: $"{LongTimeouts.Lossless}\nhypertoken.broadcast.repair.max-served = 1");
        var tables = await Task.WhenAll(Enumerable.Range(0, 8).Select(number => peers.JoinAllAsync($"table {number}")));
        var read = Task.WhenAll(tables.Select(table => table[1].NextAsync<byte[]>("film")));

        await Task.WhenAll(tables.Select(table => table[0].BroadcastAsync("film", new byte[2 << 20])));

        Assert.All(await read, film => Assert.Equal(2 << 20, film.Length));
        Assert.Equal(0, (await peers[0].InspectAsync()).LinkReports.Sum(link => link.Traffic.Dropped));
    }

    [Fact]
    public async Task A_leave_should_end_the_readers_refuse_further_calls_and_allow_a_new_join()
    {
        var peers = await StartNetworkAsync(2);
        var table = await peers.JoinAllAsync("poker");
        await table[1].BroadcastAsync("move", "first stay");
        var read = table[1].ReadAsync<string>("move").CountAsync().AsTask();
        await Assert.ThrowsAsync<InvalidOperationException>(() => peers[1].JoinChannelAsync("poker"));

        await table[1].DisposeAsync();

        Assert.Equal(0, await read.WaitAsync(WaitTimeout));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => table[1].BroadcastAsync("move", "too late"));
        await AwaitAssertAsync(async () => Assert.Empty(await table[0].GetMembersAsync()), WaitTimeout);
        await (await peers[1].JoinChannelAsync("poker")).BroadcastAsync("move", "second stay");
        Assert.Equal(["first stay", "second stay"], await table[0].TakeAsync<string>("move", 2));
    }

    [Fact]
    public async Task A_channel_should_outlive_a_crash_of_its_peer_and_deliver_nothing_twice()
    {
        var peers = await StartNetworkAsync(3);
        var table = await peers.JoinAllAsync("poker");
        using var subscription = table[1].Subscribe<int>("move", TestActor);
        await table[0].BroadcastAsync("move", 1);
        Assert.Equal(1, (await ExpectMsgAsync<Received<int>>()).Message);

        await CrashAsync(peers[1]);
        await table[0].BroadcastAsync("move", 2);
        await table[1].BroadcastAsync("reply", 3);

        Assert.Equal(2, (await ExpectMsgAsync<Received<int>>(WaitTimeout)).Message);
        Assert.Equal(3, await table[2].NextAsync<int>("reply"));
    }

    [Fact]
    public async Task A_crash_while_leaving_should_fail_the_leave_with_its_cause_and_not_the_disposal()
    {
        var requester = new PeerRequester(default, TestActor, WaitTimeout, CancellationToken.None);
        var seat = new ChannelSeat("poker", SeatKind.Application, requester, () => null) { Subscribers = new() };
        var crash = new PeerUnavailableException("The peer crashed.");

        var leaving = seat.LeaveAsync();
        await ExpectMsgAsync<ChannelProtocol.Leave>();
        LastSender.Tell(new Status.Failure(crash));

        Assert.Same(crash, await Assert.ThrowsAsync<PeerUnavailableException>(() => leaving));
        await seat.DisposeAsync();
    }

    [Fact]
    public async Task A_stop_should_wait_for_the_last_broadcasts_and_end_the_readers()
    {
        var peers = await StartNetworkAsync(2);
        var table = await peers.JoinAllAsync("poker");
        var read = table[0].ReadAsync<int>("move").CountAsync().AsTask();

        await Task.WhenAll(Enumerable.Range(0, 500).Select(number => table[0].BroadcastAsync("move", number)));
        await peers[0].DisposeAsync();

        Assert.Equal(Enumerable.Range(0, 500), (await table[1].TakeAsync<int>("move", 500)).Order());
        Assert.Equal(0, await read.WaitAsync(WaitTimeout));
        await Assert.ThrowsAsync<PeerUnavailableException>(() => table[0].BroadcastAsync("move", 0));
        await table[0].DisposeAsync();
    }

    [Fact]
    public async Task A_peer_should_hold_a_thousand_channels_and_refuse_more_than_its_limit()
    {
        var peers = await StartNetworkAsync(3, "hypertoken.channels.max-joined = 1000");

        var tables = await Task.WhenAll(Enumerable.Range(0, 1_000).Select(number => peers[..2].JoinAllAsync($"table {number}")));
        await Task.WhenAll(tables.Select(table => table[0].BroadcastAsync("move", table[0].Name)));

        var moves = await Task.WhenAll(tables.Select(table => table[1].TakeAsync<string>("move", 1)));
        Assert.Equal(tables.Select(table => table[1].Name), moves.Select(read => read[0]));
        var refusal = await Assert.ThrowsAsync<PeerBusyException>(() => peers[0].JoinChannelAsync("one more"));
        Assert.Contains("hypertoken.channels.max-joined", refusal.Message, StringComparison.Ordinal);
        await tables[0][0].LeaveAsync();
        await peers[0].JoinChannelAsync("one more");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(257)]
    public async Task A_name_should_have_1_to_256_bytes(int length)
    {
        var peer = await StartPeerAsync(0);

        await Assert.ThrowsAsync<ArgumentException>(() => peer.JoinChannelAsync(new string('a', length)));
    }
}
