using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Clients make and find claims through their relay.</summary>
public sealed class ClaimRequestTests : IDisposable
{
    private static readonly PeerId Coin = Claim.KeyOf("coin 1");

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine _relay;
    private readonly KeyPair _alice = KeyPair.Generate();

    public ClaimRequestTests() => _relay = _network.Start(0);

    public void Dispose() => _alice.Dispose();

    [Fact]
    public void A_claim_reaches_the_keepers_as_the_client_has_signed_it()
    {
        var client = Connect();
        var claim = Sign("to Bob");

        client.SendToRelay($$"""{"type":"relay:claim","request":7,"claim":{{Json(claim)}}}""");
        var (number, key, asked) = Assert.Single(_relay.AskedKeepers);
        _relay.Component.ClaimsAnswered(
            number, new ClaimResult(Coin, [claim], Keepers: 9, Answers: 20) { Reason = "Too few.", Refusal = ClaimOutcome.TooLongLived });

        Assert.Equal((Coin, Json(claim)), (key, Json(asked!)));
        Assert.Equal(
            """{"type":"relay:claim","request":7,"verdict":"undecided","reason":"Too few.","keepers":9,"answers":20,"""
            + $$"""
                "refusal":"tooLongLived","claims":[{{Json(claim)}}]}
                """,
            Assert.Single(client.Take()));
    }

    [Fact]
    public void A_client_finds_both_claims_that_contradict_each_other()
    {
        var client = Connect();
        Claim[] claims = [Sign("to Bob"), Sign("to Carol")];

        client.SendToRelay($$"""{"type":"relay:find","request":1.5,"key":"{{Coin}}"}""");
        var (number, key, asked) = Assert.Single(_relay.AskedKeepers);
        var result = new ClaimResult(Coin, claims, 20, 20) { Verdict = ClaimVerdict.Contradicted };
        _relay.Component.ClaimsAnswered(number, result);
        _relay.Component.ClaimsAnswered(number, result);

        Assert.Equal((Coin, null), (key, asked));
        Assert.Equal(
            """{"type":"relay:find","request":1.5,"verdict":"contradicted","keepers":20,"answers":20,"claims":"""
            + $$"""[{{Json(claims[0])}},{{Json(claims[1])}}]}""",
            Assert.Single(client.Take()));
    }

    [Fact]
    public void A_client_is_told_to_ask_again_if_the_peer_is_busy()
    {
        var client = Connect();
        Find(client);

        _relay.Component.ClaimsDeferred(Assert.Single(_relay.AskedKeepers).Number);

        Assert.Equal(["""{"type":"relay:find","request":1,"error":"There are too many requests.","retryAfter":1000}"""], client.Take());
    }

    [Fact]
    public void Only_clients_that_have_asked_for_it_hear_of_contradictions()
    {
        var (listener, other, away) = (Connect(), Connect(), _relay.ConnectModule("a session of the client"));
        Claim[] claims = [Sign("to Bob"), Sign("to Carol")];
        listener.SendToRelay("""{"type":"relay:contradictions","request":1}""");
        away.SendToRelay("""{"type":"relay:contradictions","request":1}""");
        Assert.Equal("""{"type":"relay:contradictions","request":1}""", listener.Take()[^1]);
        other.Take();
        away.Lose();

        _relay.Component.HearContradiction(claims[0], claims[1]);

        var news = $$"""{"type":"relay:contradiction","claims":[{{Json(claims[0])}},{{Json(claims[1])}}]}""";
        Assert.Equal([news], listener.Take());
        Assert.Empty(other.Take());
        Assert.Contains(news, _relay.ConnectModule("a session of the client").Take());
    }

    [Fact]
    public void For_other_clients_these_messages_have_no_meaning()
    {
        var (sender, receiver) = (_relay.Connect(), Connect());
        sender.Take();
        receiver.Take();

        sender.SendToRelay("""{"type":"relay:find","request":1,"key":"mine"}""");

        Assert.Empty(sender.Take());
        Assert.Equal([$$"""{"type":"relay:find","request":1,"key":"mine","fromPeerId":"{{sender.Id}}"}"""], receiver.Take());
    }

    [Theory]
    [InlineData("""{"type":"relay:find","request":1}""")]
    [InlineData("""{"type":"relay:find","request":1,"key":"coin 1"}""")]
    [InlineData("""{"type":"relay:claim","request":1}""")]
    [InlineData("""{"type":"relay:claim","request":1,"claim":[]}""")]
    [InlineData("""{"type":"relay:claim","request":1,"claim":{"key":1,"until":1,"value":"","publicKey":"","signature":""}}""")]
    public void A_request_with_a_wrong_field_fails(string request) => Fails(request, "A field is missing or wrong.");

    [Theory]
    [InlineData("until", "1.5")]
    [InlineData("until", "1e300")]
    [InlineData("value", "\"!\"")]
    [InlineData("publicKey", "null")]
    [InlineData("signature", "\"\\ud800\"")]
    public void A_claim_with_a_wrong_field_fails(string field, string value)
    {
        var claim = Regex.Replace(Json(Sign("to Bob")), $"\"{field}\":(\"[^\"]*\"|[0-9]+)", $"\"{field}\":{value}");
        Fails($$"""{"type":"relay:claim","request":1,"claim":{{claim}}}""", "A field is missing or wrong.");
    }

    [Fact]
    public void Nobody_can_claim_in_the_name_of_another()
    {
        using var eve = KeyPair.Generate();
        var forged = Claim.FromWire(Coin, 2_000_000_000, "to Eve"u8.ToArray(), _alice.PublicKey, eve.Sign("to Eve"u8));

        Fails($$"""{"type":"relay:claim","request":1,"claim":{{Json(forged)}}}""", "The signature does not match the claim.");
    }

    [Fact]
    public void A_request_needs_a_number()
    {
        var client = Connect();

        client.SendToRelay($$"""{"type":"relay:find","key":"{{Coin}}"}""");
        client.SendToRelay($$"""{"type":"relay:find","request":1,"key":"{{new string('x', 8192)}}"}""");

        const string error =
            """{"cmd":"error","message":"A message 'relay:find' needs the number of a request, and has at most 8,192 bytes."}""";
        Assert.Equal([error, error], client.Take());
    }

    [Fact]
    public void A_client_that_asks_too_much_is_refused_and_others_are_not()
    {
        var (greedy, other) = (Connect(), Connect());
        greedy.Take();
        for (var i = 0; i <= ClientClaimState.MaxRunning; i++)
            Find(greedy);

        other.Take();
        Find(other);

        const string refused = """{"type":"relay:find","request":1,"error":"There are too many requests.","retryAfter":1000}""";
        Assert.Equal(refused, greedy.Take()[^1]);
        Assert.Empty(other.Take());
        Assert.Equal(ClientClaimState.MaxRunning + 1, _relay.AskedKeepers.Count);
        Assert.Equal(
            (ClientClaimState.MaxRunning + 2, 1),
            (_relay.Component.Counters.ClaimRequests, _relay.Component.Counters.ClaimRequestsRefused));
    }

    [Fact]
    public void A_client_may_ask_again_after_a_while()
    {
        var client = Connect();
        for (var i = 0; i < ClientClaimState.Burst + 1; i++)
        {
            Find(client);
            _relay.Component.ClaimsFailed(_relay.AskedKeepers[^1].Number, "No answer.");
        }

        Assert.Equal(ClientClaimState.Burst, _relay.AskedKeepers.Count);
        _network.RunFor(TimeSpan.FromSeconds(1));
        Find(client);
        Assert.Equal(ClientClaimState.Burst + 1, _relay.AskedKeepers.Count);
    }

    [Fact]
    public void All_clients_together_leave_room_for_the_application()
    {
        for (var i = 0; i < (ClaimRequests.MaxRunning / ClientClaimState.MaxRunning) + 1; i++)
        {
            var client = Connect();
            for (var request = 0; request < ClientClaimState.MaxRunning; request++)
                Find(client);
        }

        Assert.Equal(ClaimRequests.MaxRunning, _relay.AskedKeepers.Count);
    }

    private static void Find(FakeClient client) => client.SendToRelay($$"""{"type":"relay:find","request":1,"key":"{{Coin}}"}""");

    private static string Json(Claim claim) => JsonSerializer.Serialize(
        new
        {
            key = claim.Key.ToString(),
            value = Convert.ToBase64String(claim.Value.Span),
            until = claim.Until.ToUnixTimeSeconds(),
            publicKey = Convert.ToBase64String(claim.PublicKey.Span),
            signature = Convert.ToBase64String(claim.Signature.Span),
        },
        new JsonSerializerOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    private FakeClient Connect()
    {
        var client = _relay.ConnectModule();
        client.Take();
        return client;
    }

    private Claim Sign(string value) =>
        Claim.Sign(_alice, Coin, Encoding.UTF8.GetBytes(value), DateTimeOffset.FromUnixTimeSeconds(2_000_000_000));

    private void Fails(string request, string error)
    {
        var client = Connect();

        client.SendToRelay(request);

        using var sent = JsonDocument.Parse(request);
        var type = sent.RootElement.GetProperty("type").GetString();
        Assert.Equal([$$"""{"type":"{{type}}","request":1,"error":"{{error}}"}"""], client.Take());
        Assert.Empty(_relay.AskedKeepers);
        Assert.Equal(1, _relay.Component.Counters.Unreadable);
    }
}
