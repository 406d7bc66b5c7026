using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken.Tests.Facade;

/// <summary>A peer's messages of one type, read in a loop, in a stream and by an actor.</summary>
public sealed class ReadingTests() : LiveTestKit("hypertoken.subscriber-backlog = 64 KiB")
{
    [Fact]
    public async Task A_loop_should_get_the_broadcasts_and_direct_messages_of_its_type_since_the_call()
    {
        var peers = await StartNetworkAsync(2);
        var moves = peers[1].ReadAsync<Move>("move");

        await peers[0].BroadcastAsync("chat", "hello");
        await peers[0].BroadcastAsync("move", new Move("e2", "e4"));
        await peers[0].SendAsync(peers[1].Id, "move", new Move("e7", "e5"));

        var received = await TakeAsync(moves, 2);
        Assert.Equal([new Move("e2", "e4"), new Move("e7", "e5")], received.Select(each => each.Message).OrderBy(move => move.From));
        Assert.All(received, each => Assert.Equal(peers[0].Id, each.From));
    }

    [Fact]
    public async Task Bytes_and_text_should_travel_as_they_are()
    {
        var peers = await StartNetworkAsync(2);
        var asText = peers[1].ReadAsync<string>("line");
        var asBytes = peers[1].ReadAsync<ReadOnlyMemory<byte>>("line");

        await peers[0].BroadcastAsync("line", "grüß");

        Assert.Equal("grüß", (await TakeAsync(asText, 1))[0].Message);
        Assert.Equal("grüß"u8.ToArray(), (await TakeAsync(asBytes, 1))[0].Message.ToArray());
    }

    [Fact]
    public async Task A_slow_reader_should_be_told_what_it_has_missed_and_go_on()
    {
        const int Count = 1_500;
        var peers = await StartNetworkAsync(2);
        var missed = 0L;
        var numbers = peers[1].ReadAsync<int>("number", loss => missed += ((MessagesMissed)loss).Count);

        await FloodAsync(peers, "number", Count);

        var read = 0;
        await foreach (var number in numbers)
        {
            read++;
            if (number.Message == Count - 1)
                break;
        }

        Assert.True(missed > 0);
        Assert.Equal(Count, read + missed);
    }

    [Fact]
    public async Task A_stream_that_stands_still_should_not_suffer_from_other_types()
    {
        var peers = await StartNetworkAsync(2);
        var losses = 0;
        var (ready, chess) = peers[1].ReceivedMessages<Move>("chess", _ => losses++)
            .ToMaterialized(Sink.Queue<Received<Move>>(), Keep.Both)
            .Run(Sys.Materializer());
        await ready;

        await peers[0].BroadcastAsync("chess", new Move("e2", "e4"));
        await FloodAsync(peers, "poker", 1_500);
        await peers[0].BroadcastAsync("chess", new Move("d2", "d4"));

        Assert.Equal("e2", (await chess.PullAsync().WaitAsync(WaitTimeout)).Value.Message.From);
        Assert.Equal("d2", (await chess.PullAsync().WaitAsync(WaitTimeout)).Value.Message.From);
        Assert.Equal(0, losses);
    }

    [Fact]
    public async Task An_actor_should_get_each_message_as_its_type()
    {
        var peers = await StartNetworkAsync(2);
        using var subscription = peers[1].Subscribe<Move>("move", TestActor);

        await peers[0].BroadcastAsync("move", new Move("e2", "e4"));

        Assert.Equal(new Move("e2", "e4"), (await ExpectMsgAsync<Received<Move>>()).Message);
    }

    [Fact]
    public async Task A_slow_actor_should_be_told_what_it_has_missed_and_go_on()
    {
        const int Count = 8_000;
        var peers = await StartNetworkAsync(2);
        var gate = new TaskCompletionSource();
        using var subscription = peers[1].Subscribe<int>("number", Sys.ActorOf(Props.Create(() => new Gated(gate.Task, TestActor))));

        await FloodAsync(peers, "number", Count);
        gate.SetResult();

        var (read, missed) = (0, 0L);
        while (read + missed < Count)
        {
            var next = await ExpectMsgAsync<object>();
            read += next is Received<int> ? 1 : 0;
            missed += (next as MessagesMissed)?.Count ?? 0;
        }

        Assert.True(missed > 0);
        Assert.Equal(Count, read + missed);
    }

    [Theory]
    [InlineData("no JSON")]
    [InlineData("null")]
    [InlineData("""{"piece":{"$type":"HyperToken.Tests.Facade.ReadingTests+Trap, HyperToken.Akka.Tests"}}""")]
    [InlineData("""{"note":{"$type":"HyperToken.Tests.Facade.ReadingTests+Trap, HyperToken.Akka.Tests"}}""")]
    [InlineData("""{"replyTo":"akka://test/user/hypertoken"}""")]
    public async Task A_sender_should_choose_no_class_and_stop_no_reader(string json)
    {
        var peers = await StartNetworkAsync(2);
        var squares = peers[1].ReadAsync<Square>("square");

        await peers[0].SendAsync(peers[1].Id, "square", json);
        await peers[0].SendAsync(peers[1].Id, "square", new Square(new Piece("pawn")));

        Assert.Equal(new Square(new Piece("pawn")), (await TakeAsync(squares, 1))[0].Message);
        Assert.False(Trap.WasCreated);
        Assert.Equal(1, (await peers[1].InspectAsync()).DroppedForSubscribers);
    }

    [Fact]
    public async Task A_message_that_would_arrive_as_another_class_should_be_refused()
    {
        var peer = await StartPeerAsync(0);

        var refusal = await Assert.ThrowsAsync<SerializationException>(() => peer.BroadcastAsync("square", new Square(new King())));

        Assert.Contains("[JsonDerivedType]", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_subclasses_that_a_receiver_lists_and_the_ids_of_peers_should_arrive()
    {
        var peers = await StartNetworkAsync(2);
        var actions = peers[1].ReadAsync<Act>("act");

        await peers[0].BroadcastAsync("act", new Invite(peers[1].Id));

        Assert.Equal(new Invite(peers[1].Id), (await TakeAsync(actions, 1))[0].Message);
    }

    [Fact]
    public async Task A_loop_should_end_after_the_last_message_of_a_peer_that_has_stopped()
    {
        var peers = await StartNetworkAsync(2);
        var lines = peers[1].ReadAsync<string>("line");

        await peers[0].SendAsync(peers[1].Id, "line", "last");
        await peers[1].LeaveAsync();

        Assert.Equal(["last"], (await TakeAsync(lines, int.MaxValue)).Select(each => each.Message));
        Assert.Empty(await TakeAsync(peers[1].ReadAsync<string>("line"), int.MaxValue));
        await Assert.ThrowsAsync<InvalidOperationException>(() => TakeAsync(lines, 1));
    }

    [Fact]
    public async Task A_reader_that_has_ended_before_its_first_message_should_collect_nothing()
    {
        var peers = await StartNetworkAsync(2);
        using var stop = new CancellationTokenSource();
        _ = peers[1].ReadAsync<int>("number", stop: stop.Token);
        await peers[1].ReceivedMessages<int>("number").To(Sink.Cancelled<Received<int>>()).Run(Sys.Materializer());
        await FloodAsync(peers, "number", 10);

        await stop.CancelAsync();

        await AwaitAssertAsync(async () => Assert.Equal(0, (await peers[1].InspectAsync()).SubscriberBacklogBytes), WaitTimeout);
    }

    private static Task<List<Received<T>>> TakeAsync<T>(IAsyncEnumerable<Received<T>> messages, int count) =>
        messages.Take(count).ToListAsync().AsTask().WaitAsync(WaitTimeout);

    /// <summary>Returns when the second peer has got the numbers from 0 on.</summary>
    private static async Task FloodAsync(HyperTokenPeer[] peers, string type, int count)
    {
        for (var number = 0; number < count; number++)
            await peers[0].SendAsync(peers[1].Id, type, number);
    }

    public sealed record Move(string From, string To);

    public sealed record Square(Piece? Piece, object? Note = null, IActorRef? ReplyTo = null);

    public record Piece(string Name);

    public sealed record King() : Piece("king");

    public sealed record Trap : Piece
    {
        public Trap() : base("trap") => WasCreated = true;

        public static bool WasCreated { get; private set; }
    }

    [JsonDerivedType(typeof(Invite), "invite")]
    public abstract record Act;

    public sealed record Invite(PeerId Guest) : Act;

    private sealed class Gated : ReceiveActor
    {
        public Gated(Task gate, IActorRef next) => ReceiveAnyAsync(async message =>
        {
            await gate;
            next.Tell(message);
        });
    }
}
