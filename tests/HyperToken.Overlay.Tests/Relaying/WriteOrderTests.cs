using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A member's message does not overtake its earlier writes, and waits for them only a bounded time.</summary>
public sealed class WriteOrderTests
{
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(5);

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine[] _relays;

    public WriteOrderTests()
    {
        _relays = [_network.Start(1), _network.Start(2)];
        _network.RunFor(Settled);
    }

    /// <summary>Between relays, writes take another path than letters. In a large room, they wait for a batch.</summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 40)]
    [InlineData(1, 40)]
    public void The_receiver_of_a_message_has_the_writes_before_it(int receiverRelay, int bystanders)
    {
        var sender = Enter(0);
        var receiver = Enter(receiverRelay);
        for (var i = 0; i < bystanders; i++)
            Enter(receiverRelay);

        for (var i = 0; i < 100; i++)
        {
            sender.Announce(receiver);
            _network.RunFor(TimeSpan.FromMilliseconds(_network.Random.Next(20)));
        }

        // Long enough for the network, and too short for a time-out.
        _network.RunFor(new RelaySettings().OrderPatience / 4);
        Assert.Equal(Enumerable.Range(1, 100), receiver.Announcements.Select(each => each.Turn));
        Assert.DoesNotContain(receiver.Announcements, each => each.TurnInState < each.Turn);
    }

    [Fact]
    public void A_message_waits_for_a_write_that_was_lost_with_the_connection()
    {
        var sender = Enter(0);
        var receiver = Enter(0);

        sender.Break();
        sender.Announce(receiver);
        sender.Connect(_relays[1]);
        _network.RunFor(Settled);

        Assert.Equal([(sender.Id, 1, 1)], receiver.Announcements);
    }

    [Fact]
    public void A_message_whose_write_does_not_come_is_delivered_later_and_holds_up_no_other_sender()
    {
        var sender = Enter(0);
        var other = Enter(0);
        var receiver = Enter(1);

        // The partition lasts just long enough to lose the broadcast with the write.
        sender.Write(sender.Id, "1");
        _relays[1].Side = 1;
        _network.RunFor(TimeSpan.FromMilliseconds(50));
        _relays[1].Side = 0;
        sender.Client.SendTo(receiver.Id, "turn", "1"u8);
        other.Client.SendTo(receiver.Id, "turn", "0"u8);
        _network.RunFor(Settled);

        Assert.Equal([other.Id, sender.Id], receiver.Announcements.Select(each => each.From));
    }

    private VirtualPage Enter(int relay)
    {
        var page = new VirtualPage(_network, _relays[relay], new RoomJoinOptions("ROOM"));
        _network.RunUntil(() => page.Client.IsInRoom);
        _network.RunFor(TimeSpan.FromMilliseconds(200));
        return page;
    }
}
