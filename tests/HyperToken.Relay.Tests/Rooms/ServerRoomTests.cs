using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Relay.Tests.Protocol;
using HyperToken.Rooms.Relaying;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>Server code in the rooms of pages.</summary>
public sealed class ServerRoomTests
{
    private readonly ConcurrentQueue<RoomEvent> _events = new();

    private RoomOptions Recording => new() { Handler = roomEvent => Task.Run(() => _events.Enqueue(roomEvent)) };

    private IEnumerable<int> Numbers => _events.OfType<RoomEvent.Message>().Select(message => message.Payload.GetInt32());

    [Fact]
    public async Task A_node_without_a_relay_hears_the_room_and_shares_its_state()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var first = await relay.Peer.JoinRoomAsync(
            "game2345", new RoomOptions { Me = new { Name = "Referee" }, User = "server" });
        await first.SetAsync("score", 41);
        await using var node = await NetworkPeer.StartAsync(TestRelay.Open);
        await node.Peer.JoinAsync(await node.Peer.IntroduceAsync(relay.Peer.Contact.Address));
        await using var second = await node.Peer.JoinRoomAsync("GAME-2345", Recording);
        using var client = await relay.ConnectAsync();
        await client.SendAsync("""{"type":"room:join","roomCode":"GAME-2345"}""");
        await client.ReadUntilAsync("room:joined");

        await client.SendAsync("""{"type":"move","payload":7}""");
        await Poll.UntilAsync(() => Numbers.Any() && second.Get<int>("score") == 41, "the node has the move and the score");
        await second.BroadcastAsync("tick", new { RoundNumber = 2 });

        Assert.Equal($$"""{"type":"tick","payload":{"roundNumber":2},"fromPeerId":"{{second.Id}}"}""", await client.ReadUntilAsync("tick"));
        var referee = second.Peers.Single(peer => peer.Id == first.Id);
        Assert.Equal(("server", "Referee", 3), (referee.User, referee.Me.GetProperty("name").GetString(), second.Peers.Count + 1));
    }

    [Fact]
    public async Task A_handler_that_fails_or_falls_behind_still_gets_everything_once()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { QueueBytes = 128 << 10 });
        var mayGoOn = new TaskCompletionSource();
        await using var slow = await relay.Peer.JoinRoomAsync("room", new RoomOptions
        {
            Handler = async roomEvent =>
            {
                await mayGoOn.Task;
                _events.Enqueue(roomEvent);
                throw new InvalidOperationException("The handler fails.");
            },
        });
        await using var speaker = await relay.Peer.JoinRoomAsync("room");
        for (var number = 0; number < 2000; number++)
            await speaker.BroadcastAsync("number", number);

        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.TooSlow) > 0, "the relay gives up the slow member");
        mayGoOn.SetResult();

        await Poll.UntilAsync(() => Numbers.Contains(1999), "it has the last");
        Assert.Equal(Enumerable.Range(0, 2000), Numbers);
    }

    [Fact]
    public async Task Members_and_their_state_outlast_the_relay()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var room = await relay.Peer.JoinRoomAsync("room");
        await room.SetAsync("score", 41);
        var id = room.Id;

        relay.Relay.Actor.Tell(PoisonPill.Instance);
        await Poll.UntilAsync(() => relay.Relay.Stopped.IsCancellationRequested, "the relay has stopped");
        await using var newcomer = await relay.Peer.JoinRoomAsync("room");

        await Poll.UntilAsync(() => newcomer.Get<int>("score") == 41, "the state is back");
        Assert.Equal(id, Assert.Single(newcomer.Peers).Id);
    }

    [Fact]
    public async Task State_that_is_kept_survives_a_restart_and_a_damaged_file_beside_it()
    {
        var folder = Directory.CreateTempSubdirectory();
        var settings = TestRelay.Relaxed with { RoomFolder = folder.FullName };
        await using (var before = await TestRelay.StartAsync(settings))
        {
            await using var kept = await before.Peer.JoinRoomAsync("Doc 17", new() { IsExact = true, KeepState = TimeSpan.FromHours(1) });
            await using var other = await before.Peer.JoinRoomAsync("other");
            await Task.WhenAll(kept.SetAsync("title", "Plan"), other.SetAsync("title", "Gone"));
        }

        var file = Assert.Single(folder.GetFiles());
        await File.WriteAllBytesAsync(Path.Combine(folder.FullName, "cut.room"), (await File.ReadAllBytesAsync(file.FullName))[..^1]);
        await using (var after = await TestRelay.StartAsync(settings))
        {
            await using var kept = await after.Peer.JoinRoomAsync("Doc 17", new() { IsExact = true });
            await using var other = await after.Peer.JoinRoomAsync("other");
            Assert.Equal(("Plan", null), (kept.Get<string>("title"), other.Get<string>("title")));
        }

        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_infinite_time_keeps_the_state(bool isWishOfServerCode)
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with
        {
            Authorize = _ => new(RoomAccess.Full with { KeepState = isWishOfServerCode ? null : Timeout.InfiniteTimeSpan }),
        });
        await using var room = await relay.Peer.JoinRoomAsync(
            "room", new() { KeepState = isWishOfServerCode ? Timeout.InfiniteTimeSpan : TimeSpan.Zero });
        using var page = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}/?hypertoken-client=2&hypertoken-start=room"));
        await page.AskToEnterAsync("room");
        Assert.Contains("room:joined", await page.NextAsync());

        Assert.Equal(TimeSpan.FromDays(3650).TotalMilliseconds, Assert.Single((await relay.Relay.ListClientsAsync()).Rooms).KeepStateMs);
    }

    [Fact]
    public async Task A_broadcast_that_looks_like_signalling_arrives()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var listener = await relay.Peer.JoinRoomAsync("room", Recording);
        await using var speaker = await relay.Peer.JoinRoomAsync("room");
        await speaker.BroadcastAsync("call", new { Type = "webrtc-offer" });
        await speaker.BroadcastAsync("end", 0);

        var types = _events.OfType<RoomEvent.Message>().Select(message => message.Type);
        await Poll.UntilAsync(() => types.Contains("end"), "it has the last");
        Assert.Equal(["call", "end"], types);
    }

    [Fact]
    public async Task A_broadcast_that_is_too_long_for_other_relays_is_refused_and_leaves_no_gap()
    {
        const string Config = "hypertoken.broadcast.max-payload = 1 MiB";
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed, config: Config);
        await using var speaker = await relay.Peer.JoinRoomAsync("room");
        await using var other = await TestRelay.StartAsync(TestRelay.Relaxed, seed: relay, config: Config);
        await using var listener = await other.Peer.JoinRoomAsync("room", Recording);
        await Poll.UntilAsync(() => speaker.MemberCount == 2 && listener.MemberCount == 2, "they have met");
        await speaker.BroadcastAsync("number", 1);

        await Assert.ThrowsAsync<ArgumentException>(() => speaker.BroadcastAsync("text", new string('x', 2 << 20)));
        await speaker.BroadcastAsync("number", 2);

        await Poll.UntilAsync(() => Numbers.Count() == 2, "it has both numbers");
        Assert.Empty(_events.OfType<RoomEvent.Missed>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removal_that_no_folder_has_is_reported_unless_memory_was_chosen(bool inMemory)
    {
        await using var relay = await TestRelay.StartAsync(new() { Relay = new() { Rooms = new() { InMemory = inMemory } } });

        var warning = await RoomExtensions.RemoveAsync(relay.Peer, "ann", TimeSpan.FromHours(1));

        Assert.Equal(inMemory ? null : true, warning?.Contains("--room-folder", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_kept_state_counts_as_saved_without_a_folder_only_if_memory_was_chosen(bool inMemory)
    {
        await using var relay = await TestRelay.StartAsync(new() { Relay = new() { Rooms = new() { InMemory = inMemory } } });
        await using var room = await relay.Peer.JoinRoomAsync("room", new RoomOptions { KeepState = TimeSpan.FromHours(1) });
        await room.SetAsync("score", 41);

        var failure = await Record.ExceptionAsync(() => room.SavedAsync());

        Assert.Equal(inMemory ? null : true, failure?.Message.Contains("--room-folder", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_actor_is_told_what_happens_in_its_room()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        using var inbox = Inbox.Create(relay.Peer.Extension.System);
        await using var heard = await relay.Peer.JoinRoomAsync("room", new() { Receiver = inbox.Receiver });
        await using var other = await relay.Peer.JoinRoomAsync("room", new() { User = "ann" });
        await other.BroadcastAsync("goal", 1);
        await other.SetAsync("score", 1);
        await other.DisposeAsync();

        Assert.Equal(other.Id, Assert.IsType<RoomEvent.Joined>(await inbox.ReceiveAsync(Poll.Timeout)).Peer.Id);
        Assert.Equal("ann", Assert.IsType<RoomEvent.Message>(await inbox.ReceiveAsync(Poll.Timeout)).User);
        Assert.Equal("score", Assert.IsType<RoomEvent.StateChanged>(await inbox.ReceiveAsync(Poll.Timeout)).Key);
        Assert.IsType<RoomEvent.Left>(await inbox.ReceiveAsync(Poll.Timeout));
    }

    [Fact]
    public void A_name_that_spells_the_hash_of_a_room_is_not_that_room()
    {
        var request = new RoomAccessRequest(new DefaultHttpContext(), RoomCode.OfExact("Doc 17")) { ExactName = "Doc 17" };
        Assert.Equal((true, false, false), (request.Is("Doc 17"), request.Is("doc 17"), request.Is(request.Code!)));
    }

    [Fact]
    public async Task The_application_decides_who_enters_and_a_failure_lets_nobody_in()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with
        {
            Authorize = request => request.Is("broken") ? throw new InvalidOperationException("The database is down.")
                : new(request.Is("stage") ? RoomAccess.Read : RoomAccess.None),
        });
        await using var stage = await relay.Peer.JoinRoomAsync("stage");
        await using var broken = await relay.Peer.JoinRoomAsync("broken");
        using var client = await relay.ConnectAsync();

        await client.SendAsync("""{"type":"room:join","roomCode":"broken","name":"\ufffe"}""");
        Assert.Contains("may not enter", await client.ReadTextAsync());
        await client.SendAsync("""{"type":"room:join","roomCode":"stage"}""");
        await client.ReadUntilAsync("room:joined");
        await client.SendAsync("""{"type":"boo"}""");
        Assert.Contains("may not broadcast", await client.ReadTextAsync());
    }
}
