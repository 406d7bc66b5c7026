using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>How a relay processes the rosters of another one, message by message.</summary>
public sealed class RosterTests
{
    private static readonly PeerId Other = PeerId.Derive(7, 1);
    private readonly RelayMachine _relay;
    private readonly FakeClient _client;

    public RosterTests()
    {
        _relay = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxRemoteClients = 2 }).Start(0);
        _client = _relay.Connect();
        _client.Take();
    }

    [Fact]
    public void A_roster_that_comes_late_does_not_replace_what_is_newer()
    {
        Hear(1, Changes(version: 1, Client(1)));
        Hear(3, Changes(version: 2, Client(2)));
        _relay.Component.Advance(_relay.Now + TimeSpan.FromSeconds(3), _relay);
        Assert.Equal([Joined(1), Joined(2)], _client.Take());

        Hear(2, Page(version: 1, number: 0, isLast: true, Client(1)));

        Assert.Empty(_client.Take());
        Assert.Equal(2, _relay.Component.RemoteClients);
    }

    [Fact]
    public void Pages_of_two_rosters_do_not_make_one()
    {
        Hear(1, Page(version: 1, number: 0, isLast: false, Client(1)));
        Hear(2, Page(version: 2, number: 1, isLast: true, Client(2)));

        Assert.Empty(_client.Take());
    }

    [Fact]
    public void Of_too_many_clients_those_known_already_stay()
    {
        Hear(1, Changes(version: 1, Client(1), Client(2)));
        _client.Take();

        Hear(2, Page(version: 2, number: 0, isLast: false, Client(3), Client(4)));
        Hear(3, Page(version: 2, number: 1, isLast: true, Client(1), Client(2)));

        Assert.Empty(_client.Take());
    }

    [Fact]
    public void An_invalid_client_id_is_refused_before_the_last_page()
    {
        Hear(1, Page(version: 1, number: 0, isLast: false, new ClientState { Id = new string('x', 10_000) }, Client(1)));
        Assert.Equal(1, _relay.Component.Counters.Refused);

        Hear(2, Page(version: 1, number: 1, isLast: true));
        Assert.Equal([Joined(1)], _client.Take());
    }

    private static ClientState Client(ulong number) => new() { Id = ClientId.Create(Other, number) };

    private static string Joined(ulong number) => $$"""{"type":"peer:joined","peerId":"{{Client(number).Id}}"}""";

    private static RelayMessage Changes(ulong version, params ClientState[] clients) =>
        new() { PlacesRooms = true, Presence = new Presence { Version = version, Changes = { clients } } };

    private static RelayMessage Page(ulong version, uint number, bool isLast, params ClientState[] clients) =>
        new() { PlacesRooms = true, Roster = new Roster { Version = version, Page = number, IsLast = isLast, Clients = { clients } } };

    private void Hear(ulong sequence, RelayMessage message) => _relay.Component.Hear(
        new EnvelopeBody(Other, 1, sequence, 0, RelayComponent.MessageType, message.ToByteArray()), _relay.Now, _relay);
}
