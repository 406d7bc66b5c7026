using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.Peers;

namespace HyperToken.Tests.Faults;

/// <summary>A subscriber stands still while messages arrive.</summary>
public sealed class SlowSubscriberTests : LiveTestKit
{
    private const int Bound = 1 << 20;
    private const int Length = 10_000;

    private readonly ManualResetEventSlim _mayGoOn = new();
    private readonly ConcurrentQueue<IPeerEvent> _slow = [];
    private HyperTokenPeer _peer = null!;
    private HyperTokenPeer _publisher = null!;
    private int _sent;
    private int _fast;

    private MessageReceived[] Received => [.. _slow.OfType<MessageReceived>()];

    private MessagesMissed[] Missed => [.. _slow.OfType<MessagesMissed>()];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_burst_within_the_bound_should_be_warned_of_and_arrive_whole(bool isActor)
    {
        await StartAsync(isActor);

        await EventFilter.Warning(contains: "falls behind").ExpectOneAsync(() => PublishAsync(100));

        Assert.InRange((await _peer.InspectAsync()).SubscriberBacklogBytes, 95 * Length, Bound);
        await CatchUpAsync();
        Assert.Empty(Missed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Beyond_the_bound_each_message_should_be_delivered_or_reported_and_counted(bool isActor)
    {
        await StartAsync(isActor);

        await EventFilter.Warning(contains: "misses messages").ExpectOneAsync(() => PublishAsync(400));
        await CatchUpAsync();

        Assert.InRange(Received.Length, 80, 110);
        var missed = Assert.Single(Missed);
        Assert.Equal((_publisher.Id, true), (missed.Origin, missed.IsSubscriberTooSlow));
        Assert.Equal(missed.Count, (long)(missed.Last - missed.First + 1));
        Assert.DoesNotContain(Received, message => message.Body.Sequence >= missed.First && message.Body.Sequence <= missed.Last);
        Assert.Equal(missed.Count, (await _peer.InspectAsync()).DroppedForSubscribers);

        await PublishAsync(1);
        await CatchUpAsync();
        Assert.IsType<MessageReceived>(_slow.Last(each => each is MessageReceived or MessagesMissed));
    }

    [Fact]
    public async Task A_handler_should_hear_of_the_loss_before_its_backlog_and_miss_no_other_event()
    {
        await StartAsync(isActor: false);
        await PublishAsync(10);
        var newcomer = await StartPeerAsync(2);
        await newcomer.JoinAsync(_peer.Contact);
        await _publisher.SendAsync(_peer.Id, "direct", new byte[1]);
        _sent++;

        await PublishAsync(400);
        await CatchUpAsync();

        Assert.Contains(new MembershipChanged(newcomer.Contact, MembershipChange.LinkOpened), _slow);
        Assert.Contains(Missed, missed => missed is { First: >= Overlay.Broadcast.EnvelopeBody.FirstDirectSequence, Count: 1 });
        Assert.InRange(_slow.TakeWhile(each => each is not MessagesMissed).OfType<MessageReceived>().Count(), 0, 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dropped_large_message_should_not_wait_as_an_announcement(bool isActor)
    {
        await StartAsync(isActor);

        await PublishAsync(30, length: 200_000);
        await CatchUpAsync();

        Assert.NotEmpty(Missed);
        Assert.InRange(_slow.OfType<MessageArriving>().Count(), Received.Length, Received.Length + 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_that_is_larger_than_the_bound_should_arrive(bool isActor)
    {
        await StartAsync(isActor);

        await PublishAsync(1, length: 2 * Bound);
        await CatchUpAsync();

        Assert.Empty(Missed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_loss_should_be_reported_even_if_the_peer_stops_first(bool isActor)
    {
        await StartAsync(isActor);
        await PublishAsync(200);

        await _peer.KillAsync();

        await CatchUpAsync();
        Assert.NotEmpty(Missed);
    }

    protected override void AfterAll()
    {
        _mayGoOn.Set();
        base.AfterAll();
    }

    private async Task StartAsync(bool isActor)
    {
        var peers = await StartNetworkAsync(2, $"hypertoken.subscriber-backlog = {Bound} B");
        _peer = peers[0];
        _publisher = peers[1];
        await _peer.SubscribeAsync(peerEvent => Interlocked.Add(ref _fast, peerEvent is MessageReceived ? 1 : 0));
        await (isActor
            ? _peer.SubscribeAsync(Sys.ActorOf(Props.Create(() => new Caller(HandleSlowly))))
            : _peer.SubscribeAsync(HandleSlowly));
    }

    private void HandleSlowly(IPeerEvent peerEvent)
    {
        _mayGoOn.Wait();
        _slow.Enqueue(peerEvent);
    }

    /// <summary>Publishes a little at a time, and waits until the fast subscriber has each message.</summary>
    private async Task PublishAsync(int count, int length = Length)
    {
        for (var i = 1; i <= count; i++)
        {
            await _publisher.BroadcastAsync("line", new byte[length]);
            _sent++;
            if (i == count || i % 10 == 0 || length > Length)
                await AwaitConditionAsync(() => Volatile.Read(ref _fast) == _sent, WaitTimeout, TimeSpan.FromMilliseconds(5));
        }
    }

    private Task CatchUpAsync()
    {
        _mayGoOn.Set();
        return AwaitAssertAsync(() => Assert.Equal(_sent, Received.Length + Missed.Sum(missed => missed.Count)), WaitTimeout);
    }

    private sealed class Caller(Action<IPeerEvent> handler) : UntypedActor
    {
        protected override void OnReceive(object message) => handler((IPeerEvent)message);
    }
}
