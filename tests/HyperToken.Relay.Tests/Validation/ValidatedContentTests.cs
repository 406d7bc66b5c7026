using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using HyperToken.Peers;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;
using HyperToken.Relay.Validation;

namespace HyperToken.Relay.Tests.Validation;

/// <summary>A relay's validator sees what clients broadcast and write, and nobody else gets what it refuses.</summary>
public sealed class ValidatedContentTests : IAsyncLifetime
{
    private const string NoJunk = """{"cmd":"error","message":"No junk.","refusedType":"say"}""";

    private readonly Rules _rules = new();
    private readonly ConcurrentQueue<string> _heard = new();
    private TestRelay _relay = null!;

    public async Task InitializeAsync() =>
        _relay = await TestRelay.StartAsync(_rules.Settings with { Relay = _rules.Settings.Relay with { RoomPatience = Poll.Timeout } });

    public Task DisposeAsync() => _relay.DisposeAsync().AsTask();

    [Fact]
    public async Task Refused_broadcasts_leave_no_gap_at_another_relay_and_count_as_heard_there()
    {
        await using var other = await StartOtherAsync();
        await using var server = await ListenAsync(other);
        using var observer = await other.EnterAsync("game");
        using var original = await other.OpenAsync();
        await original.SendAsync("""{"type":"room:join","roomCode":"game"}""");
        await original.ReadUpToAsync("room:joined");
        using var page = await _relay.EnterAsync("game");

        var batch = $"{Say("one", 1)}}},{Say("junk", 2)}}},{Say("three", 3)}}}";
        await page.SendAsync($$"""{"type":"hypertoken:broadcasts","payload":[{{batch}}],"beside":"junk","room:post":[1,0,3]}""");
        await page.SendAsync($$"""{{Say("junk", 4)}},"room:post":[1,3,4]}""");
        await page.SendAsync($$"""{{Say("five", 5)}},"room:post":[1,4,5]}""");
        await page.SendAsync($$"""{{Say("junk", 6)}},"room:post":[1,5,6]}""");

        await UntilHeardAsync("one", "three", "five");
        Assert.DoesNotContain("junk", string.Concat(await observer.ReadUpToAsync("[1,6]")));
        Assert.Equal(NoJunk, await page.NextWithAsync("error"));
        Assert.DoesNotContain("[1,4]", string.Concat(await original.ReadUpToAsync("five")));
        Assert.All(_rules.Requests, request => Assert.Equal((true, page.Id, "say"), (request.Is("game"), request.From, request.Type)));
        Assert.Equal((3, 3), (CountOf(ValidationOutcome.Accepted), CountOf(ValidationOutcome.Rejected)));

        using var moved = await other.OpenAsync($"{Pages.Module}room");
        var key = page.Welcome.GetProperty("key");
        var member = new { id = page.Id, key, entry = 2, stay = 1, at = new { }, knowsProvisional = true };
        await moved.SendAsync(JsonSerializer.Serialize(new { type = "room:join", roomCode = "game", member }));
        Assert.Contains("\"heard\":6", await moved.NextWithAsync("room:joined"));
    }

    [Fact]
    public async Task In_the_lobby_neither_clients_nor_peers_get_junk_and_broadcasts_lose_their_numbers()
    {
        await using var other = await StartOtherAsync();
        await other.Peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived { Body.ClientId: not null } message)
                _heard.Enqueue(Encoding.UTF8.GetString(message.Body.Payload.Span));
        });
        using var observer = await _relay.OpenAsync();
        using var page = await _relay.OpenAsync($"{Pages.Module}lobby");

        await page.SendAsync($$"""{{Say("junk", 1)}},"directPeerIds":[]}""");
        await page.SendAsync($$"""{{Say("two", 2)}},"directPeerIds":[]}""");

        Assert.Equal([$$"""{"type":"say","payload":"two","fromPeerId":"{{page.Id}}"}"""], await observer.ReadUpToAsync("two"));
        await UntilHeardAsync("""{"type":"say","payload":"two"}""");
        Assert.Equal(NoJunk, await page.NextWithAsync("error"));
        Assert.All(_rules.Requests, request => Assert.Null(request.Code));
    }

    [Fact]
    public async Task A_dropped_broadcast_is_refused_and_its_page_is_not_blamed()
    {
        using var observer = await _relay.OpenAsync();
        using var page = await _relay.OpenAsync($"{Pages.Module}lobby");

        for (var i = 0; i < 50; i++)
        {
            await page.SayAsync("late");
            Assert.EndsWith(""","refusedType":"say"}""", await page.NextWithAsync("error"), StringComparison.Ordinal);
        }

        await page.SayAsync("in time");
        Assert.Single(await observer.ReadUpToAsync("in time"));
    }

    [Fact]
    public async Task An_original_client_is_validated_in_both_formats_and_with_all_its_fields()
    {
        using var observer = await _relay.OpenAsync();
        using var client = await _relay.OpenAsync();
        byte[] junk = [0, 0x82, .. Binary.Text("type"), .. Binary.Text("say"), .. Binary.Text("payload"), .. Binary.Text("junk")];

        await client.SendAsync(junk);
        await client.SendAsync(Binary.Compress(junk));
        await client.SendAsync(Binary.Chat);
        await client.SendAsync("""{"text":"beside"}""");

        Assert.Equal(
            [Binary.ChatFrom(client), $$"""{"text":"beside","fromPeerId":"{{client.Id}}"}"""], await observer.ReadUpToAsync("beside"));
        Assert.Equal(NoJunk, await client.NextWithAsync("error"));
        Assert.Equal(["say", "say", "chat", ""], _rules.Requests.Select(request => request.Type));
        Assert.Equal("beside", _rules.Requests.Last().Message.GetProperty("text").GetString());
    }

    [Fact]
    public async Task Each_write_is_judged_with_the_current_value_and_a_refusal_carries_that_value()
    {
        await using var server = await ListenAsync(_relay);
        await server.SetAsync("owner", "junk");
        await server.SetAsync("round", 1);
        using var page = await _relay.EnterAsync("game");

        // A target does not make a write a direct message. The write of "stale" is older than the room's, and changes nothing.
        await page.SendAsync("""{"type":"room:write","entries":[["round",8e12,"\"junk\""],["score",8e12,"7"],["new",8e12,"\"junk\""]]}""");
        await page.SendAsync("""{"type":"room:write","targetPeerId":"x","entries":[["owner",0.01,"\"stale\""],["score",8.1e12,null]]}""");

        var refusal = JsonElement.Parse(await page.NextWithAsync("room:refused"));
        Assert.Equal("No junk.", refusal.GetProperty("message").GetString());
        Assert.Equal(["round", "new"], refusal.GetProperty("refused").EnumerateArray().Select(entry => entry[0].GetString()));
        Assert.Equal(["round=1"], refusal.GetProperty("entries").EnumerateArray().Select(entry => $"{entry[0]}={entry[2]}"));
        await Poll.UntilAsync(() => _heard.Contains("score="), "the key is deleted");
        Assert.Equal(["owner=junk", "round=1"], server.State.Select(entry => $"{entry.Key}={entry.Value}").Order());
        Assert.Equal(
            ["round: 1 to junk", "score: none to 7", "new: none to junk", "score: 7 to none"],
            _rules.Requests.Select(each => $"{each.Key}: {each.CurrentValue?.ToString() ?? "none"} to {each.Value?.ToString() ?? "none"}"));
    }

    [Theory]
    [InlineData("""{"type":"p2p","payload":{"type":"say","payload":"junk"}}""")]
    [InlineData("""{"type":["say"],"payload":["junk"]}""")]
    [InlineData("""{"type":"hypertoken:broadcasts","payload":{"0":"junk"}}""")]
    [InlineData("""{"type":"hypertoken:broadcasts","payload":["junk",{"type":"hypertoken:broadcasts","payload":["junk"]}]}""")]
    [InlineData("""{"type":"hypertoken:file","payload":["junk"],"room:post":[1,0,1]}""")]
    [InlineData("""{"type":"say","payload":"fine","payload":"junk","broadcast":["junk",1]}""")]
    [InlineData("""{"type":"say","payload":{"text":"fine","hypertoken:signed":"{\"payload\":\"junk\"}"}}""")]
    public async Task A_broadcast_cannot_hide_its_content_from_the_validator(string message)
    {
        using var observer = await _relay.EnterAsync("game");
        using var page = await _relay.EnterAsync("game");

        await page.SendAsync(message);
        await page.SayAsync("the end");

        Assert.DoesNotContain("junk", string.Concat(await observer.ReadUpToAsync("the end")));
        await page.ReadUpToAsync("refusedType");
    }

    [Fact]
    public async Task A_signed_broadcast_reaches_the_validator_as_it_travels()
    {
        const string Signed = """{"hypertoken:signed":"{}","publicKey":"key","signature":"signature"}""";
        using var client = await _relay.OpenAsync();

        await client.SendAsync($$"""{"type":"say","payload":{{Signed}}}""");
        await client.SayAsync("junk");

        Assert.Equal(NoJunk, await client.NextWithAsync("error"));
        Assert.Equal(Signed, _rules.Requests.First().Payload.GetRawText());
    }

    [Fact]
    public async Task Direct_messages_and_files_pass_but_offers_of_direct_connections_do_not()
    {
        using var observer = await _relay.EnterAsync("game");
        using var page = await _relay.EnterAsync("game");

        await page.SendAsync($$$"""{"type":"p2p","targetPeerId":"{{{observer.Id}}}","payload":{"type":"webrtc-offer"}}""");
        await page.SendAsync($$"""{"type":"p2p","targetPeerId":"{{observer.Id}}","payload":"junk"}""");
        await page.SendAsync("""{"type":"hypertoken:file","payload":{"file":1,"at":0,"part":"AAAA"}}""");

        var received = string.Concat(await observer.ReadUpToAsync("hypertoken:file"));
        Assert.Contains("junk", received);
        Assert.DoesNotContain("webrtc-offer", received);
        Assert.Empty(_rules.Requests);
        Assert.True(page.Welcome.GetProperty("isChecked").GetBoolean());
    }

    [Fact]
    public async Task Broadcasts_behind_a_room_request_are_validated_for_that_room()
    {
        await using var other = await StartOtherAsync();
        using var client = await _relay.OpenAsync();
        await client.SendAsync("""{"type":"room:join","roomCode":"game"}""");
        await client.SayAsync("one");
        await client.SayAsync("junk");
        await client.SayAsync("three");
        await Poll.UntilAsync(() => _relay.Relay.Report.Counters.Received >= 2, "a broadcast waits for the room");

        await using var server = await ListenAsync(_relay);

        await UntilHeardAsync("one", "three");
        Assert.Equal(["GAME", "GAME", "GAME"], _rules.Requests.Select(request => request.Code));
    }

    /// <summary>Returns a numbered broadcast without its closing brace.</summary>
    private static string Say(string text, int number) => $$"""{"type":"say","payload":"{{text}}","broadcast":[1,{{number}}]""";

    private long CountOf(ValidationOutcome outcome) => _relay.Counters.ValidatedCount(outcome);

    private async Task<TestRelay> StartOtherAsync()
    {
        var other = await TestRelay.StartAsync(_rules.Settings, seed: _relay);
        await Poll.UntilAsync(() => _relay.Relay.Report.Relays == 1 && other.Relay.Report.Relays == 1, "the relays know each other");
        return other;
    }

    private Task<ServerRoom> ListenAsync(TestRelay relay) => relay.Peer.JoinRoomAsync("game", new RoomOptions
    {
        Handler = roomEvent =>
        {
            if (roomEvent is RoomEvent.Message message)
                _heard.Enqueue($"{message.Payload}");
            else if (roomEvent is RoomEvent.StateChanged change)
                _heard.Enqueue($"{change.Key}={change.Value}");
            else if (roomEvent is RoomEvent.Missed)
                _heard.Enqueue("missed");

            return Task.CompletedTask;
        },
    });

    private async Task UntilHeardAsync(params string[] texts)
    {
        await Poll.UntilAsync(() => _heard.Count >= texts.Length, "the broadcasts arrive");
        Assert.Equal(texts, _heard);
    }
}
