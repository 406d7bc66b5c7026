using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Server code's messages to one member arrive once and in order.</summary>
public sealed class UnicastTests
{
    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine[] _relays;
    private readonly VirtualPage _sender;
    private readonly VirtualPage _receiver;

    public UnicastTests()
    {
        _relays = [_network.Start(0), _network.Start(1)];
        Array.ForEach(_relays, relay => relay.Start());
        Run(3);
        _sender = new VirtualPage(_network, _relays[0], new RoomJoinOptions("ROOM"));
        _receiver = new VirtualPage(_network, _relays[1], new RoomJoinOptions("ROOM"));
        Run(3);
    }

    [Theory]
    [InlineData(true, 50)]
    [InlineData(true, 0)]
    [InlineData(false, 50)]
    [InlineData(false, 0)]
    public void They_should_survive_a_broken_connection_of_either_side(bool isSenders, int later)
    {
        Announce(50);
        _sender.Announce(_receiver);
        var broken = isSenders ? _sender : _receiver;
        broken.Break();
        Announce(20);

        broken.Connect(_relays[isSenders ? 1 : 0]);
        Announce(later);
        Run(5);

        Assert.Equal(Enumerable.Range(1, 71 + later), _receiver.Announcements.Select(each => each.Turn));
    }

    [Fact]
    public void The_sender_should_fall_silent_once_they_have_arrived()
    {
        Announce(5);
        Run(3);
        var sent = _sender.Sent;

        Run(30);

        Assert.Equal(sent, _sender.Sent);
    }

    [Fact]
    public void A_member_that_never_answers_should_get_each_once_and_be_asked_for_a_minute()
    {
        var sent = new List<ReadOnlyMemory<byte>>();
        var unicasts = new Unicasts((_, message) => sent.Add(message));

        unicasts.Send("old", "{\"type\":\"turn\"}"u8.ToArray());
        for (var second = 0; second < 100; second++)
            unicasts.Ask(isInRoom: _ => true);

        Assert.Single(sent, message => message.Span.IndexOf("turn"u8) >= 0);
        Assert.Equal(1 + 60, sent.Count);
        Assert.False(unicasts.AwaitsAnswers);
    }

    private void Announce(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _sender.Announce(_receiver);
            Run(0.02);
        }
    }

    private void Run(double seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));
}
