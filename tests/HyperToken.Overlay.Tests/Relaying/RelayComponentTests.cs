using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A single relay, as described in docs/reference/protocol.md.</summary>
public sealed class RelayComponentTests
{
    private readonly RelayMachine _relay = VirtualNetwork.ForRelays().Start(0);

    [Fact]
    public void A_newcomer_is_welcomed_and_told_of_the_others_and_they_of_it()
    {
        var a = _relay.Connect();
        Assert.Equal([$$"""{"type":"welcome","peerId":"{{a.Id}}","clientCount":1}"""], a.Take());

        var b = _relay.Connect();

        Assert.Equal([$$"""{"type":"welcome","peerId":"{{b.Id}}","clientCount":2}""", Joined(a)], b.Take());
        Assert.Equal([Joined(b)], a.Take());
    }

    [Fact]
    public void A_broadcast_reaches_all_but_its_sender_with_the_senders_id()
    {
        var (a, b, c) = Three();

        a.SendToRelay("""{"type":"chat","payload":{"text":"hi"},"more":1}""");

        var expected = $$"""{"type":"chat","payload":{"text":"hi"},"more":1,"fromPeerId":"{{a.Id}}"}""";
        Assert.Equal([expected], b.Take());
        Assert.Equal([expected], c.Take());
        Assert.Empty(a.Take());
    }

    [Fact]
    public void A_message_with_a_target_reaches_that_client_alone_even_the_sender_itself()
    {
        var (a, b, c) = Three();

        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}","payload":1}""");
        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{a.Id}}","payload":2}""");
        a.SendToRelay("""{"type":"p2p","targetPeerId":"peer-nobody","payload":3}""");
        a.SendToRelay("""{"type":"p2p","payload":{"type":"webrtc-offer"}}""");

        Assert.Equal([$$"""{"type":"p2p","targetPeerId":"{{b.Id}}","payload":1,"fromPeerId":"{{a.Id}}"}"""], b.Take());
        Assert.Equal([$$"""{"type":"p2p","targetPeerId":"{{a.Id}}","payload":2,"fromPeerId":"{{a.Id}}"}"""], a.Take());
        Assert.Empty(c.Take());
        Assert.Equal(2, _relay.Component.Counters.Unaddressable);
    }

    [Fact]
    public void The_others_are_told_once_that_a_client_has_left()
    {
        var (a, b, _) = Three();

        a.Disconnect();
        a.Disconnect();

        Assert.Equal([Left(a)], b.Take());
        Assert.Equal(2, _relay.Component.Clients);
    }

    [Theory]
    [InlineData("welcome")]
    [InlineData("peer:joined")]
    [InlineData("peer:left")]
    [InlineData("room:joined")]
    public void Nobody_poses_as_the_relay(string type)
    {
        var (a, b, _) = Three();

        a.SendToRelay($$"""{"type":"{{type}}","peerId":"{{b.Id}}"}""");
        a.SendToRelay($$"""{"type":"{{type}}","peerId":"{{b.Id}}","targetPeerId":"{{b.Id}}"}""");

        Assert.Empty(b.Take());
        Assert.All(a.Take(), answer => Assert.StartsWith("""{"cmd":"error","message":""", answer, StringComparison.Ordinal));
        Assert.Equal(2, _relay.Component.Counters.Forged);
    }

    [Fact]
    public void An_invalid_message_is_answered_with_an_error()
    {
        var (a, b, _) = Three();

        a.SendToRelay("{nonsense");

        Assert.StartsWith("""{"cmd":"error","message":""", Assert.Single(a.Take()), StringComparison.Ordinal);
        Assert.Empty(b.Take());
    }

    [Fact]
    public void A_client_receives_binary_only_if_the_relay_uses_it_and_the_client_has_sent_it()
    {
        foreach (var codec in new[] { MessageFormat.Json, MessageFormat.Binary })
        {
            var relay = VirtualNetwork.ForRelays(settings: new RelaySettings { Codec = codec }).Start(0);
            var (a, b) = (relay.Connect(), relay.Connect());
            a.Take();
            a.Formats.Clear();

            // Even an unreadable message reveals its format.
            a.SendToRelay([0x00, 0xc1]);
            b.SendToRelay("""{"type":"chat"}""");

            Assert.Equal([codec, codec], a.Formats);
            Assert.DoesNotContain(MessageFormat.Binary, b.Formats);
        }
    }

    [Fact]
    public void A_member_of_a_room_receives_broadcasts_only_from_that_room()
    {
        var (a, b, c) = Three();
        a.SendToRelay("""{"type":"room:create"}""");
        var code = CodeIn(Assert.Single(a.Take()));
        Assert.Matches("^[A-HJKMNP-Z2-9]{4}-[A-HJKMNP-Z2-9]{4}$", code);
        Assert.Equal([Left(a)], b.Take());

        b.SendToRelay($$$"""{"type":"room:join","payload":{"roomCode":" {{{code.ToLowerInvariant()}}} "}}""");
        Assert.Equal([Joined(a), $$"""{"type":"room:joined","roomCode":"{{code}}"}"""], b.Take());
        Assert.Equal([Joined(b)], a.Take());
        Assert.Equal([Left(a), Left(b)], c.Take());

        a.SendToRelay("""{"type":"chat"}""");
        c.SendToRelay("""{"type":"other"}""");
        Assert.Equal([$$"""{"type":"chat","fromPeerId":"{{a.Id}}"}"""], b.Take());
        Assert.Empty(a.Take());
        Assert.Empty(c.Take());

        b.SendToRelay("""{"type":"room:leave"}""");
        Assert.Equal([Joined(c), """{"type":"room:left"}"""], b.Take());
        Assert.Equal([Left(b)], a.Take());
        Assert.Equal([Joined(b)], c.Take());
    }

    [Fact]
    public void A_room_ends_with_its_last_member()
    {
        var (a, b, _) = Three();
        a.SendToRelay("""{"type":"room:create"}""");
        var code = CodeIn(Assert.Single(a.Take()));
        a.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        Assert.Equal([$$"""{"type":"room:joined","roomCode":"{{code}}"}"""], a.Take());

        a.Disconnect();
        b.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");

        Assert.Equal([Left(a), """{"type":"room:error","message":"Room not found"}"""], b.Take());
    }

    [Fact]
    public void Without_rooms_messages_about_them_are_like_any_other()
    {
        var relay = VirtualNetwork.ForRelays(settings: new RelaySettings { HasRooms = false }).Start(0);
        var (a, b) = (relay.Connect(), relay.Connect());
        b.Take();

        a.SendToRelay("""{"type":"room:create"}""");

        Assert.Equal([$$"""{"type":"room:create","fromPeerId":"{{a.Id}}"}"""], b.Take());
    }

    internal static string Joined(FakeClient client) => $$"""{"type":"peer:joined","peerId":"{{client.Id}}"}""";

    internal static string Left(FakeClient client) => $$"""{"type":"peer:left","peerId":"{{client.Id}}"}""";

    internal static string CodeIn(string answer) =>
        System.Text.Json.JsonDocument.Parse(answer).RootElement.GetProperty("roomCode").GetString()!;

    private (FakeClient A, FakeClient B, FakeClient C) Three()
    {
        var clients = (_relay.Connect(), _relay.Connect(), _relay.Connect());
        clients.Item1.Take();
        clients.Item2.Take();
        clients.Item3.Take();
        return clients;
    }
}
