using System.Text.Json;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Relays keep rooms closed, also while they disagree or miss each other's messages.</summary>
public sealed class AccessTests
{
    /// <summary>Two names with the same FNV-1a hash.</summary>
    private const string Name = "hHO4T0Ms78t3x3A8lpEm7S91k4GdoT", CraftedName = "hOCyEgF1rdlH57KlP2Lxw4x606Nj9k";

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine _x;
    private readonly RelayMachine _y;

    public AccessTests()
    {
        (_x, _y) = (_network.Start(0), _network.Start(1));
        Run(2);
    }

    [Fact]
    public void After_any_moves_each_client_knows_exactly_the_others_in_its_place()
    {
        var clients = new List<FakeClient>();
        var random = _network.Random;
        for (var step = 0; step < 400; step++)
        {
            var client = clients.Count < 8 ? null : clients[random.Next(clients.Count)];
            if (client is null)
            {
                clients.Add(Connect(random.Next(2) == 0 ? _x : _y, new ClientTraits { SkipsLobby = random.Next(2) == 0 }));
            }
            else if (random.Next(4) == 0)
            {
                client.Disconnect();
                clients.Remove(client);
            }
            else
            {
                _network.RunUntil(() => client.Client.PendingRoomRequest is null);
                client.Take();
                var type = random.Next(2) == 0 ? "room:leave" : "room:join";
                client.SendToRelay(JsonSerializer.Serialize(new { type, create = true, roomCode = $"{step % 2}" }));
            }

            if (step % 5 != 0)
                continue;

            Run(1);
            Assert.All(clients, each => Assert.Equal(
                clients.Where(other => other != each && PlaceOf(other) == PlaceOf(each)).Select(other => other.Id).Order(), KnownTo(each)));
        }

        static string PlaceOf(FakeClient client) => client.Client.IsInLobby ? "lobby" : client.Client.Room ?? client.Id;
    }

    [Fact]
    public void Refused_clients_do_not_hear_each_other()
    {
        FakeClient[] refused = [Connect(_x, new() { SkipsLobby = true }), Connect(_x, new() { SkipsLobby = true })];
        foreach (var client in refused)
            client.SendToRelay("""{"type":"room:join","roomCode":"GONE"}""");
        Run(3);

        refused[0].SendToRelay("""{"type":"secret"}""");

        Assert.Contains("may not broadcast", refused[0].Received[^1]);
        Assert.Contains("Room not found", refused[1].Received[^1]);
    }

    [Fact]
    public void A_kept_room_refuses_a_crafted_name_at_a_relay_that_has_copied_it()
    {
        var options = new RoomJoinOptions(RoomCode.HashOf(Name)) { ExactName = Name, StateRetention = TimeSpan.FromHours(1) };
        var owner = new VirtualPage(_network, _x, options);
        Run(1);
        owner.Write("plan", "1");
        Run(1);
        owner.Leave();
        var late = _network.Start(2);
        Run(10);

        var (crafted, genuine) = (Enter(late, CraftedName), Enter(late, Name));
        Run(1);

        Assert.Contains("another name", crafted.Received[^1]);
        Assert.Contains("room:joined", genuine.Received[^1]);
    }

    [Fact]
    public void A_room_that_two_names_enter_at_once_is_cleared_before_a_message_crosses()
    {
        var (ann, eve) = (Enter(_x, Name), Enter(_y, CraftedName));
        ann.SendToRelay("""{"type":"secret"}""");
        Run(2);

        Assert.Equal((EvictionReason.RoomContested, EvictionReason.RoomContested), (ann.Eviction, eve.Eviction));
        Assert.Contains("room:joined", eve.Received[^1]);
        Assert.Contains("room:joined", Enter(_y, Name).Received[^1]);
    }

    [Fact]
    public void A_relay_asks_for_a_new_token_several_times_in_the_last_minute_and_then_evicts()
    {
        var traits = new ClientTraits { SkipsLobby = true, ExpiresAt = _network.Now + TimeSpan.FromSeconds(300) };
        var (renewing, other) = (Connect(_x, traits with { RenewsToken = true }), Connect(_x, traits));
        static int RequestsTo(FakeClient client) => client.Received.Count(message => message == """{"type":"relay:token"}""");

        Run(239);
        Assert.Equal(0, RequestsTo(renewing));
        Run(60);
        Assert.Equal((6, 0, 2), (RequestsTo(renewing), RequestsTo(other), _x.Component.Clients));
        Run(2);
        Assert.Equal((EvictionReason.TokenExpired, 0), (other.Eviction, _x.Component.Clients));
    }

    [Fact]
    public void A_removal_reaches_a_relay_that_has_missed_it_and_one_that_starts_later_and_ends_in_time()
    {
        var (ann, ben) = (Connect(_y, new() { User = "ann" }), Connect(_y, new() { User = "ben" }));
        _y.ReceiveDelay = TimeSpan.FromDays(1);
        Remove("ann", seconds: 60);
        Run(1);
        Assert.Null(ann.Eviction);

        _y.ReceiveDelay = null;
        _network.Start(2);
        Run(20);

        Assert.Equal((EvictionReason.UserRemoved, null), (ann.Eviction, ben.Eviction));
        Assert.All(_network.Relays, relay => Assert.True(relay.Component.RemovedUsers.Refuses("ann", _network.Now)));
        Run(40);
        Assert.All(_network.Relays, relay => Assert.False(relay.Component.RemovedUsers.Refuses("ann", _network.Now)));
    }

    [Fact]
    public void A_full_list_of_removals_says_so_and_gives_up_only_those_that_have_ended()
    {
        Assert.All(Enumerable.Range(0, RemovedUsers.Capacity), user => Assert.True(Remove($"{user}", seconds: user == 7 ? 1 : 60)));
        Assert.False(Remove("ann", seconds: 60));
        Run(2);

        Assert.Equal((true, false), (Remove("ann", seconds: 60), Remove("ben", seconds: 60)));
    }

    private static FakeClient Connect(RelayMachine relay, ClientTraits traits) => new(relay, moduleVersion: 1, traits: traits);

    private static FakeClient Enter(RelayMachine relay, string name)
    {
        var client = Connect(relay, new ClientTraits { SkipsLobby = true });
        client.SendToRelay(JsonSerializer.Serialize(new { type = "room:join", create = true, roomCode = RoomCode.HashOf(name), name }));
        return client;
    }

    private static IEnumerable<string> KnownTo(FakeClient client) => client.Received
        .Where(message => message.Contains("\"peer:", StringComparison.Ordinal))
        .GroupBy(message => JsonElement.Parse(message).GetProperty("peerId").GetString()!)
        .Where(notices => notices.Last().Contains("peer:joined", StringComparison.Ordinal))
        .Select(notices => notices.Key)
        .Order();

    private bool Remove(string user, int seconds) =>
        _x.Component.RemovedUsers.TryRemove(user, TimeSpan.FromSeconds(seconds), new RelayTurn(_network.Now, _x));

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));
}
