using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Peers;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Runtime;

namespace HyperToken.Relay.Tests.Facade;

/// <summary>A manager behind a relay raises events for the messages that it has missed.</summary>
public sealed class AbsentManagerTests : IAsyncLifetime
{
    private static readonly TimeSpan Night = TimeSpan.FromHours(8);

    private readonly ActorSystem _system =
        ActorSystem.Create("laptop", $"akka {{ loglevel = WARNING, stdout-loglevel = OFF }}\n{LongTimeouts.Handshake}");

    private readonly ConcurrentQueue<IPeerEvent> _events = new();
    private NetworkPeer _relay = null!;
    private RoutedPeerManager _manager = null!;

    private PeerClock Clock => _system.HyperToken().Clock;

    public async Task InitializeAsync()
    {
        _relay = await NetworkPeer.StartAsync();
        await _relay.Peer.JoinAsync();
        _manager = new RoutedPeerManager(_system, new RoutedPeerManagerOptions { Url = _relay.Address });
        _manager.MessageReceived += (_, message) => _events.Enqueue(message);
        _manager.MessagesMissed += (_, missed) => _events.Enqueue(missed);
        _manager.MessagesPossiblyMissed += (_, missed) => _events.Enqueue(missed);
        await _manager.ConnectAsync();
        await HearRelayAsync();
    }

    public async Task DisposeAsync()
    {
        await _manager.DisposeAsync();
        await _relay.DisposeAsync();
        await _system.Terminate();
    }

    [LinuxFact]
    public async Task A_long_sleep_should_be_raised_with_its_time()
    {
        var evening = DateTimeOffset.UtcNow;
        Clock.WallClock = new LaterClock(Night);
        Clock.BootTime = () => BootClock.Read() + Night;

        await Poll.UntilAsync(() => _events.OfType<MessagesPossiblyMissed>().Any(), "the manager is told");

        var missed = Assert.Single(_events.OfType<MessagesPossiblyMissed>());
        Assert.InRange(missed.From, evening - Poll.Timeout, evening + Poll.Timeout);
        Assert.InRange(missed.To, evening + Night - Poll.Timeout, evening + Night + Poll.Timeout);
        await HearRelayAsync();
    }

    [Fact]
    public async Task A_wall_clock_that_is_set_should_raise_nothing_and_expire_nothing()
    {
        Clock.WallClock = new LaterClock(Night);

        await HearRelayAsync();

        Assert.All(_events, each => Assert.IsType<MessageReceived>(each));
        Assert.Equal(TimeSpan.Zero, Clock.Slept);
    }

    [Fact]
    public async Task A_counted_loss_should_be_raised()
    {
        _manager.Peer!.Actor.Tell(new SignalMessage(new BroadcastsLost(_relay.Peer.Id, First: 4, Last: 8, Count: 3)));

        await Poll.UntilAsync(() => _events.OfType<MessagesMissed>().Any(), "the manager is told");
        Assert.Equal([new MessagesMissed(_relay.Peer.Id, 4, 8, 3)], _events.OfType<MessagesMissed>());
    }

    private async Task HearRelayAsync()
    {
        var before = _events.OfType<MessageReceived>().Count();
        await _relay.BroadcastAsync("hello");
        await Poll.UntilAsync(() => _events.OfType<MessageReceived>().Count() > before, "the manager hears the relay");
    }

    private sealed class LaterClock(TimeSpan ahead) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + ahead;
    }
}
