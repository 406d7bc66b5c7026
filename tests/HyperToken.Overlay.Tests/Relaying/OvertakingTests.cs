using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using static HyperToken.Overlay.Tests.Relaying.RelayComponentTests;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>
/// A message for one client takes another path than broadcasts, and may overtake those that the same client has sent before it. Other
/// clients must not notice.
/// </summary>
public sealed class OvertakingTests
{
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(2);

    [Fact]
    public void A_goodbye_to_a_room_should_arrive_before_the_news_that_its_sender_has_left() => ForManySeeds(network =>
    {
        var (a, b, _) = MeetInRoom(network);

        a.SendToRelay("""{"type":"bye"}""");
        a.SendToRelay("""{"type":"room:leave"}""");
        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}"}""");
        network.RunFor(Settled);

        Assert.Equal(
            [$$"""{"type":"bye","fromPeerId":"{{a.Id}}"}""", Left(a)],
            b.Take().Where(message => !message.Contains("p2p", StringComparison.Ordinal)));
    });

    [Fact]
    public void Members_of_a_room_should_hear_of_a_visitor_before_it_speaks_however_short_its_visit() => ForManySeeds(network =>
    {
        var (a, b, code) = MeetInRoom(network);
        a.SendToRelay("""{"type":"room:leave"}""");
        network.RunFor(Settled);
        b.Take();

        a.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        a.SendToRelay("""{"type":"hello"}""");
        a.SendToRelay("""{"type":"room:leave"}""");
        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}"}""");
        network.RunFor(Settled);

        Assert.Equal(
            [Joined(a), $$"""{"type":"hello","fromPeerId":"{{a.Id}}"}""", Left(a)],
            b.Take().Where(message => !message.Contains("p2p", StringComparison.Ordinal)));
    });

    [Fact]
    public void A_member_of_a_room_should_hear_of_a_newcomer_before_that_writes_to_it() => ForManySeeds(
        network =>
        {
            var (a, b, code) = MeetInRoom(network);
            a.SendToRelay("""{"type":"room:create"}""");
            network.RunFor(Settled);
            b.Take();

            a.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
            a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}"}""");
            network.RunFor(Settled);

            Assert.Equal([Joined(a), $$"""{"type":"p2p","targetPeerId":"{{b.Id}}","fromPeerId":"{{a.Id}}"}"""], b.Take());
        },
        new RelaySettings { MaxPresence = 0 });

    [Fact]
    public void The_last_message_of_a_client_should_not_bring_it_back_after_its_relay_has_left() => ForManySeeds(network =>
    {
        var (x, b) = (network.Start(0), network.Start(1).Connect());
        var a = x.Connect();
        network.RunFor(Settled);
        b.Take();

        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}"}""");
        x.Component.Leave(network.Now, x);
        network.Kill(x);
        network.RunFor(Settled);

        Assert.Equal([Left(a)], b.Take().Where(message => !message.Contains("p2p", StringComparison.Ordinal)));
    });

    private static void ForManySeeds(Action<VirtualNetwork> play, RelaySettings? settings = null)
    {
        for (ulong seed = 1; seed <= 50; seed++)
            play(VirtualNetwork.ForRelays(seed, settings));
    }

    /// <summary>Brings two clients of different relays together in a room.</summary>
    private static (FakeClient Speaker, FakeClient Listener, string Code) MeetInRoom(VirtualNetwork network)
    {
        var (a, b) = (network.Start(0).Connect(), network.Start(1).Connect());
        network.RunFor(Settled);
        b.SendToRelay("""{"type":"room:create"}""");
        var code = CodeIn(b.Take()[^1]);
        a.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        network.RunFor(Settled);
        b.Take();
        return (a, b, code);
    }
}
