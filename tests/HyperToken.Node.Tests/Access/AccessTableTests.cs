using System.Text.Json;
using HyperToken.Relay.Rooms;
using static HyperToken.Node.Tests.Access.HostedRelay;

namespace HyperToken.Node.Tests.Access;

/// <summary>
/// For every way to host a relay, every kind of client and peer tries every action on a room. A member of that room, the witness, reports
/// what has reached it, and under which <c>user</c>.
/// </summary>
[Trait("Category", "Slow")]
public sealed class AccessTableTests(Issuer issuer) : IClassFixture<Issuer>
{
    private const string Room = "TEAM-BLUE";
    private const string Nothing = "", View = "enter list read hear send", Edit = $"{View} broadcast write";

    private static readonly string[] NoRooms = [];

    private static readonly Row[] Table =
    [
        new(Check.None, "anybody", Token: null, Edit),
        new(Check.None, "lobbyist", Token: null, Nothing) { StaysInLobby = true },

        new(Check.SharedToken, "holder", SharedToken, Edit),
        new(Check.SharedToken, "lobbyist", SharedToken, Nothing) { StaysInLobby = true },
        new(Check.SharedToken, "guesser", "not-the-token-of-the-relay", Nothing),
        new(Check.SharedToken, "anonymous", Token: null, Nothing),

        new(Check.Users, "editor", new { rooms = Room, publish = Room, write = Room }, Edit),
        new(Check.Users, "speaker", new { rooms = Room, publish = Room, write = NoRooms }, $"{View} broadcast"),
        new(Check.Users, "viewer", new { rooms = Room, publish = NoRooms, write = NoRooms }, View),
        new(Check.Users, "viewer-without-lists", new { rooms = Room }, View),
        new(Check.Users, "other-audience", new { rooms = Room, aud = "mail" }, Nothing),
        new(Check.Users, "lookalike", new { rooms = "teamblue", publish = "teamblue", write = "teamblue" }, Nothing),
        new(Check.Users, "lookalike-editor", new { rooms = Room, publish = "teamblue", write = "teamblue" }, View),
        new(Check.Users, "other-room", new { rooms = "TEAM-GREY", publish = "*", write = "*" }, Nothing),
        new(Check.Users, "lobbyist", new { rooms = "*", publish = "*", write = "*" }, Nothing) { StaysInLobby = true },
        new(Check.Users, "expired", new { rooms = Room, exp = 1 }, Nothing),
        new(Check.Users, "anonymous", Token: null, Nothing),
    ];

    public static TheoryData<Host, Check, string> Relays()
    {
        var relays = new TheoryData<Host, Check, string>
        {
            { Host.CommandWithAuthority, Check.Users, "" },
            { Host.Command, Check.None, Open },
            { Host.Middleware, Check.None, Open },
        };
        foreach (var host in Enum.GetValues<Host>().Except([Host.CommandWithAuthority]))
        {
            relays.Add(host, Check.Users, Secret);
            foreach (var check in Enum.GetValues<Check>())
                relays.Add(host, check, "");
        }

        return relays;
    }

    [Theory]
    [MemberData(nameof(Relays))]
    public async Task Each_client_and_peer_may_do_only_what_the_table_says(Host host, Check check, string config)
    {
        var rows = Table.Where(row => row.Check == check).ToArray();
        await using var relay = await new HostedRelay(issuer).StartAsync(host, check, config);
        using var witness = await Visitor.EnterAsync(relay, TokenOf(rows[0] with { Caller = "witness" }), Room);
        await witness.WriteAsync("the-plan");
        await witness.CatchUpAsync();
        var outcomes = new List<(string Caller, string Expected, string Actual)>();

        foreach (var row in rows)
        {
            var rights = row.Rights;

            // RelayServer authenticates nobody, and only today's pages have state and a user.
            var user = check == Check.Users && host != Host.Server && rights.Contains("enter") ? $" as {row.Caller}" : "";
            var plainRights = rights.Replace(" read", "").Replace(" write", "");
            var page = row.StaysInLobby ? Visitor.Page.Replace("=room", "=lobby") : Visitor.Page;
            outcomes.Add(($"page of {row.Caller}", rights + user, await TryClientAsync(relay, row, page, witness)));
            outcomes.Add(($"older page of {row.Caller}", plainRights, await TryClientAsync(relay, row, Visitor.OlderPage, witness)));
            outcomes.Add(($"original client of {row.Caller}", plainRights, await TryClientAsync(relay, row, Visitor.Original, witness)));
        }

        const string Trusted = $"{Edit} as server";
        outcomes.Add(("stranger's relay", config == Open ? Trusted : Nothing, await TryPeerAsync(relay, Open, witness)));
        outcomes.Add(("relay with the secret", config == Secret ? Trusted : Nothing, await TryPeerAsync(relay, Secret, witness)));
        if (relay.Peer is not null)
            outcomes.Add(("own server code", Trusted, await TryServerCodeAsync(relay.Peer, witness)));

        Assert.All(outcomes, outcome => Assert.Equal(outcome.Expected, outcome.Actual));
    }

    private static async Task<string> TryServerCodeAsync(HyperTokenPeer peer, Visitor witness)
    {
        witness.Received.Clear();
        var heard = new TaskCompletionSource();
        await using var room = await peer.JoinRoomAsync(Room, new RoomOptions
        {
            User = "server",
            Handler = roomEvent => Task.FromResult(roomEvent is RoomEvent.Message && heard.TrySetResult()),
        });
        await Poll.UntilAsync(() => room.Get<int>("the-plan") == 1 && room.Peers.Any(each => each.Id == witness.Socket.Id), "it is in");
        await witness.SendAsync(new { type = "the-news", payload = 1 });
        await heard.Task.WaitAsync(Poll.Timeout);
        await room.SendAsync(witness.Socket.Id, "its-letter", 1);
        await witness.ReadUntilAsync("its-letter");
        await room.BroadcastAsync("its-broadcast", 1);

        // Nothing promises an order between a broadcast and a write.
        await witness.ReadUntilAsync("its-broadcast");
        await room.SetAsync($"its-key-{room.Id}", 1);
        await witness.ReadUntilAsync("its-key");
        return string.Join(' ', ["enter list read hear", .. SeenBy(witness)]);
    }

    private static IEnumerable<string> SeenBy(Visitor witness)
    {
        var users = witness.Received.Select(text => JsonElement.Parse(text))
            .Where(message => !message.TryGetProperty("fromPeerId", out _))
            .SelectMany(message => message.TryGetProperty("items", out var items) ? items.EnumerateArray().ToArray() : [message])
            .Where(item => item.GetRawText().Contains("its-"))
            .Select(item => item.TryGetProperty("user", out var user) ? $"as {user}" : null);
        return
        [
            .. ActionsIn(witness, ("send", "its-letter"), ("broadcast", "its-broadcast"), ("write", "its-key")),
            .. users.OfType<string>().Distinct(),
        ];
    }

    private static IEnumerable<string> ActionsIn(Visitor visitor, params (string Action, string Evidence)[] actions) =>
        actions.Where(each => visitor.HasReceived(each.Evidence)).Select(each => each.Action);

    private async Task<string> TryClientAsync(HostedRelay relay, Row row, string kind, Visitor witness)
    {
        witness.Received.Clear();
        using var visitor = await Visitor.TryConnectAsync(relay, TokenOf(row), kind);
        if (visitor is null)
            return Nothing;

        if (!row.StaysInLobby)
            await visitor.TryEnterAsync(Room);

        await visitor.SendAsync(new { type = "its-letter", targetPeerId = witness.Socket.Id, user = "admin" });
        await visitor.SendAsync(new { type = "its-broadcast", user = "admin" });
        await visitor.WriteAsync($"its-key-{visitor.Socket.Id}");
        await visitor.CatchUpAsync();
        await witness.SendAsync(new { type = "the-news" });
        await witness.CatchUpAsync();
        await visitor.CatchUpAsync();
        await visitor.Socket.LeaveAsync();

        // A plain client's write is only a broadcast with an unusual type.
        witness.Received.RemoveAll(message => message.Contains("room:write"));
        var own = ActionsIn(visitor, ("enter", "room:joined"), ("list", witness.Socket.Id), ("read", "the-plan"), ("hear", "the-news"));
        return string.Join(' ', [.. own, .. SeenBy(witness)]);
    }

    private async Task<string> TryPeerAsync(HostedRelay relay, string config, Visitor witness)
    {
        await using var other = await new HostedRelay(issuer).StartAsync(Host.Server, Check.None, config);
        try
        {
            await other.JoinAsync(relay);
        }
        catch (DialException refused) when (refused.Message.Contains("network-secret") || refused.Message.Contains("refused this peer"))
        {
            return Nothing;
        }

        return await TryServerCodeAsync(other.Peer, witness);
    }

    private string? TokenOf(Row row)
    {
        if (row.Token is null or string)
            return (string?)row.Token;

        var claims = JsonSerializer.SerializeToNode(row.Token)!;
        claims["sub"] = row.Caller;
        return issuer.Sign(claims);
    }

    /// <summary>A caller with a token, or with the claims of a JWT.</summary>
    private sealed record Row(Check Check, string Caller, object? Token, string Rights)
    {
        public bool StaysInLobby { get; init; }
    }
}
