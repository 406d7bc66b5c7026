using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using static HyperToken.Overlay.Tests.Relaying.RelayComponentTests;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay that announces only some of its own clients to the lobby.</summary>
public sealed class CrowdedLobbyTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(2);

    [Fact]
    public void The_notices_for_filling_and_emptying_a_lobby_grow_linearly()
    {
        const int Limit = 10;
        const int Clients = 600;
        var relay = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxLocalPresence = Limit }).Start(0);

        var clients = Enumerable.Range(0, Clients).Select(_ => relay.Connect()).ToArray();
        Assert.Equal(Limit * (Clients - 1), clients.Sum(client => Notices(client.Take()).Length));
        Assert.Equal(Clients - Limit, relay.Component.Counters.PresenceWithheld);

        Array.ForEach(clients[..^1], client => client.Disconnect());
        Assert.Equal(Limit, Notices(clients[^1].Take()).Length);
    }

    [Fact]
    public void A_newcomer_takes_the_place_of_an_announced_client_that_has_left()
    {
        var relay = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxLocalPresence = 1 }).Start(0);
        var (announced, silent) = (relay.Connect(), relay.Connect());
        announced.Disconnect();
        silent.Take();

        var successor = relay.Connect();

        Assert.Equal([Joined(successor)], silent.Take());
        Assert.Equal([Joined(successor)], Notices(relay.Connect().Take()));
    }

    [Fact]
    public void A_client_that_is_not_announced_sends_and_receives()
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxLocalPresence = 0 });
        var relay = network.Start(0);
        var (a, b) = (relay.Connect(), relay.Connect());

        a.SendToRelay("""{"type":"hello"}""");
        network.RunFor(Moment);

        Assert.Contains("hello", Assert.Single(b.Take().Skip(1)), StringComparison.Ordinal);
    }

    private static string[] Notices(IEnumerable<string> messages) =>
        [.. messages.Where(message => message.StartsWith("""{"type":"peer:""", StringComparison.Ordinal))];
}
