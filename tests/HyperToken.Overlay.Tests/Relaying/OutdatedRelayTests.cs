using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay whose messages lack fields that rooms depend on is ignored, with its clients.</summary>
public sealed class OutdatedRelayTests
{
    private static readonly PeerId Other = PeerId.Derive(7, 1);
    private static readonly string OtherClient = ClientId.Create(Other, 1);

    private readonly RelayMachine _relay = VirtualNetwork.ForRelays().Start(0);
    private readonly FakeClient _client;
    private ulong _incarnation = 1;
    private ulong _sequence;

    public OutdatedRelayTests()
    {
        _client = _relay.Connect();
        _client.Take();
    }

    private static string Joined => $$"""{"type":"peer:joined","peerId":"{{OtherClient}}"}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Nothing_of_an_outdated_relay_takes_effect(bool placesRooms)
    {
        Hear(placesRooms ? Heartbeat(relayCount: 0) : new RelayMessage { Presence = new Presence() });

        Hear(Arrival(placesRooms));
        Hear(new RelayMessage { PlacesRooms = placesRooms, Removal = new() { User = "ann", At = 1, RefuseUntil = long.MaxValue } });
        HearClient();
        var letter = new Letter { Target = _client.Id, Client = OtherClient, Message = ByteString.CopyFromUtf8("""{"type":"chat"}""") };
        var letters = new RelayMessage { PlacesRooms = placesRooms, Letters = new Letters { Sequence = 1, Letters_ = { letter } } };
        Hear(new EnvelopeBody(Other, 1, EnvelopeBody.FirstDirectSequence, 0, RelayComponent.MessageType, letters.ToByteArray(), _relay.Id));

        Assert.Empty(_client.Take());
        Assert.False(_relay.Component.RemovedUsers.Refuses("ann", _relay.Now));
        Assert.Equal((0, 0, 0), (_relay.Component.Relays, _relay.Component.RemoteClients, _relay.SentToRelays));
        Assert.Equal(Other, _relay.Component.Outdated.LastIgnored);
    }

    [Fact]
    public void The_clients_of_a_relay_leave_when_its_first_heartbeat_shows_that_it_is_outdated()
    {
        Hear(Arrival(placesRooms: true));
        Hear(Heartbeat(relayCount: 0));

        Assert.Equal([Joined, $$"""{"type":"peer:left","peerId":"{{OtherClient}}"}"""], _client.Take());
        Assert.Equal((0, 0), (_relay.Component.Relays, _relay.Component.RemoteClients));
    }

    [Fact]
    public void A_relay_is_heard_once_it_is_updated()
    {
        Hear(Heartbeat(relayCount: 0));
        _relay.Component.Outdated.LastIgnored = null;

        (_incarnation, _sequence) = (2, 0);
        Hear(Heartbeat(relayCount: 1));
        Hear(Arrival(placesRooms: true));
        HearClient();

        Assert.Equal([Joined, $$"""{"type":"chat","fromPeerId":"{{OtherClient}}"}"""], _client.Take());
        Assert.Null(_relay.Component.Outdated.LastIgnored);
    }

    private static RelayMessage Heartbeat(uint relayCount) =>
        new() { PlacesRooms = true, Presence = new Presence { Profile = new RelayProfile { HasRooms = true, RelayCount = relayCount } } };

    private static RelayMessage Arrival(bool placesRooms) =>
        new() { PlacesRooms = placesRooms, Presence = new Presence { Version = 1, Changes = { new ClientState { Id = OtherClient } } } };

    private void HearClient() =>
        Hear(new EnvelopeBody(Other, _incarnation, ++_sequence, 0, "chat", """{"type":"chat"}"""u8.ToArray(), ClientId: OtherClient));

    private void Hear(RelayMessage message) =>
        Hear(new EnvelopeBody(Other, _incarnation, ++_sequence, 0, RelayComponent.MessageType, message.ToByteArray()));

    private void Hear(EnvelopeBody envelope) => _relay.Component.Hear(envelope, _relay.Now, _relay);
}
