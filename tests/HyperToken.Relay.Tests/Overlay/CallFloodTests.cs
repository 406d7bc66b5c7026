using System.Collections.Concurrent;
using System.Text;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>An application makes very many calls at once, with the default limits and over sockets. No link may close.</summary>
[Trait("Category", "Slow")]
public sealed class CallFloodTests : IAsyncLifetime
{
    private static readonly byte[] Note = new byte[30_000];

    private readonly ConcurrentQueue<string> _closed = [];
    private readonly List<IAsyncDisposable> _started = [];
    private NetworkPeer _caller = null!;
    private NetworkPeer _target = null!;

    private HyperTokenPeer Peer => _caller.Peer;

    private PeerId Target => _target.Peer.Id;

    [Theory]
    [InlineData(200, 30_000)]
    [InlineData(2_000, 30_000)]
    [InlineData(20_000, 10)]
    [InlineData(300, 100_000)]
    [InlineData(6, 16_000_000)]
    public async Task Direct_messages_should_wait_their_turn_and_arrive(int count, int bytes)
    {
        var payload = new byte[bytes];

        var outcomes = await AllAsync(count, _ => Peer.SendAsync(Target, "note", payload));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal([SendOutcome.Delivered], outcomes.Distinct());
        await Poll.UntilAsync(() => _target.Received.Count == count, "all have arrived");
    }

    [Fact]
    public async Task Direct_messages_should_keep_their_order_while_they_wait()
    {
        string[] lines = [.. Enumerable.Range(0, 5_000).Select(number => $"{number}")];

        var outcomes = await AllAsync(lines.Length, number => Peer.SendAsync(Target, "line", Encoding.UTF8.GetBytes(lines[number])));

        Assert.Equal([SendOutcome.Delivered], outcomes.Distinct());
        await Poll.UntilAsync(() => _target.Received.Count == lines.Length, "all have arrived");
        Assert.Equal(lines, _target.Received);
    }

    [Fact]
    public async Task Direct_messages_beyond_the_bound_should_be_busy_and_not_arrive()
    {
        var log = RecordedLog.Start(_caller.System);

        var outcomes = await AllAsync(20_000, _ => Peer.SendAsync(Target, "note", Note));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal([SendOutcome.Delivered, SendOutcome.Busy], outcomes.Distinct().Order());
        await log.WaitForTextAsync("hypertoken.calls.max-waiting");
        Assert.Equal(outcomes.Count(outcome => outcome == SendOutcome.Delivered), (await _target.Peer.InspectAsync()).Counters.Delivered);
    }

    [Fact]
    public async Task Lookups_should_wait_their_turn_and_find_a_live_peer()
    {
        var results = await AllAsync(10_000, _ => Peer.FindNodeAsync(Target));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal(0, results.Count(result => !result.Found));
    }

    [Fact]
    public async Task Lookups_beyond_the_bound_should_be_refused_and_never_say_that_a_live_peer_is_missing()
    {
        var answers = await AllAsync(100_000, _ => OrRefusalAsync(async () => $"{(await Peer.FindNodeAsync(Target)).Found}"));

        await AssertNoLinkHasClosedAsync();
        Assert.All(answers.Distinct(), answer => Assert.Matches("^True$|hypertoken.calls.max-wait", answer));
        Assert.Contains("True", answers);
    }

    [Fact]
    public async Task Searches_for_a_leaf_should_wait_their_turn_and_find_it()
    {
        var leaf = await StartLeafAsync(_target.Peer.Contact);
        await Poll.UntilAsync(async () => (await Peer.LocateAsync(leaf.Id)).Found, "the leaf has stored its record");

        var results = await AllAsync(2_000, _ => Peer.LocateAsync(leaf.Id));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal(0, results.Count(result => !result.Found));
    }

    [Fact]
    public async Task Claims_should_close_no_link()
    {
        var until = DateTimeOffset.UtcNow.AddHours(1);

        var results = await AllAsync(
            10_000, number => number % 2 == 0 ? Peer.ClaimAsync($"{number}", new byte[4096], until) : Peer.FindClaimAsync($"{number}"));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal(["Claimed", "Unclaimed"], results.Select(result => result.Reason ?? $"{result.Verdict}").Distinct());
    }

    [Fact]
    public async Task Counted_broadcasts_should_be_counted_or_refused()
    {
        var third = await StartAsync();
        await third.JoinAsync(_target);
        await Poll.UntilAsync(async () => (await Peer.FindNodeAsync(third.Peer.Id)).Found, "the caller knows the third peer");
        var limit = TimeSpan.FromSeconds(50);

        var answers = await AllAsync(
            20_000, _ => OrRefusalAsync(async () => $"{(await Peer.BroadcastAcknowledgedAsync("line", new byte[1], limit)).Reached}"));

        await AssertNoLinkHasClosedAsync();
        Assert.All(answers.Distinct(), answer => Assert.Matches("^2$|busy", answer));
    }

    [Fact]
    public async Task Joins_and_rounds_of_maintenance_should_close_no_link()
    {
        var leaf = await StartLeafAsync(_target.Peer.Contact);

        await Task.WhenAll(
            AllAsync(10_000, _ => Peer.JoinAsync(_target.Peer.Contact)),
            AllAsync(10_000, _ => leaf.JoinAsync(_target.Peer.Contact)),
            AllAsync(10_000, _ => Peer.MaintainAsync()));

        await AssertNoLinkHasClosedAsync();
    }

    [Fact]
    public async Task Introductions_should_wait_their_turn()
    {
        var contacts = await AllAsync(300, _ => Peer.IntroduceAsync(_target.Address));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal([Target], contacts.Select(contact => contact.Id).Distinct());
    }

    [Fact]
    public async Task Several_kinds_of_calls_in_both_directions_should_all_succeed()
    {
        var film = new byte[1_000_000];

        var sent = Task.WhenAll(
            AllAsync(1_000, _ => Peer.SendAsync(Target, "note", Note)),
            AllAsync(1_000, _ => _target.Peer.SendAsync(Peer.Id, "note", Note)),
            AllAsync(20, _ => Peer.SendAsync(Target, "film", film)));
        var found = AllAsync(5_000, number => number % 2 == 0 ? Peer.FindNodeAsync(Target) : _target.Peer.FindNodeAsync(Peer.Id));
        await Task.WhenAll(sent, found, AllAsync(500, _ => Peer.BroadcastAsync("note", Note)));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal([SendOutcome.Delivered], (await sent).SelectMany(outcomes => outcomes).Distinct());
        Assert.Equal(0, (await found).Count(result => !result.Found));
        await Poll.UntilAsync(() => _target.Received.Count == 1_520, "all have arrived");
    }

    [Fact]
    public async Task Many_senders_should_not_close_the_link_of_the_peer_that_forwards_for_them()
    {
        var receiver = await StartLeafAsync(_target.Peer.Contact);
        var senders = await AllAsync(6, _ => StartLeafAsync(_target.Peer.Contact));

        var outcomes = await AllAsync(3_000, number => senders[number % senders.Length].SendAsync(receiver.Id, "note", Note));

        await AssertNoLinkHasClosedAsync();
        Assert.Equal([SendOutcome.Delivered], outcomes.Distinct());
    }

    [Fact]
    public async Task Messages_that_time_out_on_a_stalled_connection_should_not_pile_up_until_its_link_closes()
    {
        await using var wire = new Wire(_target.Listener.Endpoint);
        var sender = await StartAsync("hypertoken { route.timeout = 100 ms, kademlia { ping-timeout = 5 m, query-give-up = 5 m } }");
        await sender.Peer.IntroduceAsync(wire.Address);
        await Poll.UntilAsync(async () => (await sender.Peer.InspectAsync()).Links.Count == 1, "the link is open");
        wire.Stall();

        // More than the sockets and the link's queue hold together.
        for (var round = 0; round < 60; round++)
            await AllAsync(20, _ => sender.Peer.SendAsync(Target, "note", Note));

        wire.Resume();
        await AssertNoLinkHasClosedAsync();
        await Poll.UntilAsync(async () => await sender.Peer.SendAsync(Target, "note", Note) == SendOutcome.Delivered, "messages flow");
    }

    [Fact]
    public async Task A_peer_that_leaves_should_first_send_the_messages_that_wait()
    {
        var outcomes = AllAsync(200, _ => Peer.SendAsync(Target, "note", Note));

        await Peer.LeaveAsync();

        await ((Task)outcomes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await Poll.UntilAsync(() => _target.Received.Count == 200, "all have arrived");
    }

    public async Task InitializeAsync()
    {
        // On a busy machine, a receipt can take longer than the default of 5 s.
        _caller = await StartAsync($"{RecordedLog.Config}\nhypertoken.route.timeout = 30 s");
        _target = await StartAsync("hypertoken.claims.in-memory = on");
        await _caller.JoinAsync(_target);
    }

    public async Task DisposeAsync()
    {
        foreach (var started in Enumerable.Reverse(_started))
            await started.DisposeAsync();
    }

    private static Task<T[]> AllAsync<T>(int count, Func<int, Task<T>> call) => Task.WhenAll(Enumerable.Range(0, count).Select(call));

    private static async Task<string> OrRefusalAsync(Func<Task<string>> call)
    {
        try
        {
            return await call();
        }
        catch (PeerBusyException refusal)
        {
            return refusal.Message;
        }
    }

    private async Task<NetworkPeer> StartAsync(string config = "")
    {
        var started = await NetworkPeer.StartAsync(config);
        _started.Add(started);
        await WatchAsync(started.Peer);
        return started;
    }

    private async Task<HyperTokenPeer> StartLeafAsync(Contact supernode)
    {
        var leaf = await _caller.System.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
        await WatchAsync(leaf);
        await leaf.JoinAsync(supernode);
        return leaf;
    }

    private Task<IAsyncDisposable> WatchAsync(HyperTokenPeer peer) => peer.SubscribeAsync(peerEvent =>
    {
        if (peerEvent is MembershipChanged { Change: MembershipChange.LinkClosed } closed)
            _closed.Enqueue($"{peer.Id.ShortId} to {closed.Contact.Id.ShortId}");
    });

    /// <summary>Events arrive in order, so a message that makes the trip shows that those of the flood have been handled.</summary>
    private async Task AssertNoLinkHasClosedAsync()
    {
        var marked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var subscription = await Peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived { Body.Type: "mark" })
                marked.TrySetResult();
        });
        await Poll.UntilAsync(
            async () => !_closed.IsEmpty || await _target.Peer.SendAsync(Peer.Id, "mark", default) == SendOutcome.Delivered, "it is sent");
        await Poll.UntilAsync(() => !_closed.IsEmpty || marked.Task.IsCompleted, "the mark has arrived");
        Assert.Empty(_closed);
    }
}
