using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Node.Tests.Access;

/// <summary>A page offers its token and its session as subprotocols, because proxies log URLs.</summary>
public sealed class OfferedCredentialTests(Issuer issuer) : IClassFixture<Issuer>
{
    private const string InUrl = "hypertoken-session=a-value-that-proxies-log";

    /// <summary>The applications read <c>?token=</c>, and the route's policy refuses a request without a user.</summary>
    [Theory]
    [InlineData(Host.Command)]
    [InlineData(Host.Server)]
    [InlineData(Host.Route)]
    [InlineData(Host.Middleware)]
    public async Task A_page_of_any_origin_enters_with_a_token_that_is_not_in_its_URL(Host host)
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(host, Check.Users, "");
        var token = issuer.Sign(new { sub = "ann", rooms = "PLAN" });

        using var ann = new Visitor(await ConnectAsync(relay, Visitor.Page, $"hypertoken-token.{token}"));

        Assert.True(await ann.TryEnterAsync("PLAN"));
        Assert.DoesNotContain(relay.RequestLog, line => line.Contains(token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Only_the_offered_session_resumes()
    {
        const string Query = $"{Visitor.Page}&hypertoken-offers=1&{InUrl}";
        const string Offer = "hypertoken-session.the-secret-of-the-page";
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.Server, Check.None, "");
        using var page = await ConnectAsync(relay, Query, Offer);

        using var withLoggedUrl = await ConnectAsync(relay, Query);
        using var withItAgain = await ConnectAsync(relay, Query);
        using var withLoggedValue = await ConnectAsync(relay, InUrl);
        using var back = await ConnectAsync(relay, Query, Offer);

        Assert.Distinct([page.Id, withLoggedUrl.Id, withItAgain.Id, withLoggedValue.Id]);
        Assert.Equal(page.Id, back.Id);
    }

    [Fact]
    public async Task A_page_of_another_origin_may_send_its_token_to_ask_why_it_is_refused()
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.Server, Check.SharedToken, "");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var preflight = new HttpRequestMessage(HttpMethod.Options, $"{relay.Address.Replace("ws:", "http:")}/?{Visitor.Page}");

        using var response = await http.SendAsync(preflight);

        response.EnsureSuccessStatusCode();
        Assert.Equal(["Authorization"], response.Headers.GetValues("Access-Control-Allow-Headers"));
        Assert.Equal(["*"], response.Headers.GetValues("Access-Control-Allow-Origin"));
    }

    private static Task<ProtocolClient> ConnectAsync(HostedRelay relay, string query, params string[] offers) =>
        ProtocolClient.ConnectAsync(new Uri($"{relay.Address}/relay?{query}"), options =>
        {
            options.Proxy = null;
            options.SetRequestHeader("Origin", "http://localhost:5173");
            foreach (var protocol in offers.Prepend("hypertoken"))
                options.AddSubProtocol(protocol);
        });
}
