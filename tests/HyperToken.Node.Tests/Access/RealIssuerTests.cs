namespace HyperToken.Node.Tests.Access;

/// <summary>Each mock serves the metadata and the claims that the documentation of its issuer shows.</summary>
[Trait("Category", "Slow")]
public sealed class RealIssuerTests : IAsyncLifetime
{
    private const string Application = "our-application";
    private const string OurTenant = "aaaabbbb-0000-cccc-1111-dddd2222eeee";
    private const string OtherTenant = "bbbbcccc-1111-dddd-2222-eeee3333ffff";

    private readonly Issuer _issuer = new();

    public Task InitializeAsync() => _issuer.InitializeAsync();

    public Task DisposeAsync() => _issuer.DisposeAsync();

    [Fact]
    public async Task Tokens_of_Cognito_and_Clerk_enter_only_if_they_are_for_our_application()
    {
        await using var relay = await StartAsync("--jwt-client", "57cbishk4j24pabc1234567890, https://app.example");

        await AssertEntersAsync(relay, Token("client_id", "57cbishk4j24pabc1234567890"));
        await AssertEntersAsync(relay, Token("azp", "https://app.example"));
        foreach (var other in (string[])[Token("client_id", "other"), Token("azp", "https://other.example"), Token("azp", null)])
            Assert.Contains("--jwt-client", await relay.CauseAsync(other));
    }

    [Fact]
    public async Task An_empty_list_of_applications_is_refused() => Assert.Contains(
        "--jwt-client is empty", await Verb.RefusalOfAsync("relay", "--jwt-authority", _issuer.Address, "--jwt-client", ","));

    [Fact]
    public async Task A_firewall_s_refusal_is_shown_and_one_that_demands_a_user_agent_is_passed()
    {
        _issuer.IsBlocked = _ => true;
        await using var relay = await StartAsync("--jwt-client", Application);
        await relay.Node.Process.ShowsAsync("HTTP status 403");

        _issuer.IsBlocked = request => request.Headers.UserAgent.Count == 0;

        await AssertEntersAsync(relay, Token("sub", "ann"));
    }

    [Fact]
    public async Task Entra_ID_admits_the_allowed_tenants_each_under_its_own_issuer()
    {
        _issuer.Name = _issuer.KeyIssuer = IssuerOf("{tenantid}");
        await using var relay = await StartAsync("--jwt-audience", Issuer.Audience, "--jwt-tenant", OurTenant.ToUpperInvariant());

        await AssertEntersAsync(relay, EntraToken(OurTenant, issuedBy: OurTenant));
        Assert.Contains("--jwt-tenant", await relay.CauseAsync(EntraToken(OtherTenant, issuedBy: OtherTenant)));
        Assert.Contains("another issuer", await relay.CauseAsync(EntraToken(OurTenant, issuedBy: OtherTenant)));
    }

    [Fact]
    public async Task A_key_that_Entra_ID_restricts_to_one_tenant_signs_for_no_other()
    {
        _issuer.Name = IssuerOf("{tenantid}");
        _issuer.KeyIssuer = IssuerOf(OtherTenant);
        await using var relay = await StartAsync("--jwt-audience", Issuer.Audience, "--jwt-tenant", $"{OurTenant},{OtherTenant}");

        await AssertEntersAsync(relay, EntraToken(OtherTenant, issuedBy: OtherTenant));
        Assert.Contains("another issuer", await relay.CauseAsync(EntraToken(OurTenant, issuedBy: OurTenant)));
    }

    /// <summary>Supabase publishes an empty set of keys while it signs with HS256.</summary>
    [Fact]
    public async Task The_start_names_each_option_that_the_authority_needs()
    {
        _issuer.PublishesKey = false;
        _issuer.Name = IssuerOf("{tenantid}");
        await using var relay = await StartAsync("--jwt-client", Application);

        foreach (var option in (string[])["--jwt-key-file", "--jwt-tenant"])
            await relay.Node.Process.ShowsAsync(option);
    }

    [Fact]
    public async Task A_claim_is_found_inside_one_whose_name_has_dots_as_Auth0_demands()
    {
        await using var relay = await StartAsync(
            "--jwt-client", Application, "--jwt-rooms-claim", "https://app.example/app_metadata.rooms");

        await AssertEntersAsync(relay, Token("https://app.example/app_metadata", new { rooms = "PLAN" }));
    }

    [Fact]
    public async Task An_issuer_beside_the_authority_s_own_is_accepted_with_a_warning()
    {
        await using var relay = await StartAsync("--jwt-client", Application, "--jwt-issuer", "https://login.example");

        await relay.Node.Process.ShowsAsync($"accepted too: {_issuer.Address}");
        await AssertEntersAsync(relay, Token("iss", "https://login.example"));
        await AssertEntersAsync(relay, Token("iss", _issuer.Address));
        Assert.Contains("another issuer", await relay.CauseAsync(Token("iss", "https://other.example")));
    }

    private static string IssuerOf(string tenant) => $"https://login.example/{tenant}/v2.0";

    private static async Task AssertEntersAsync(HostedRelay relay, string token)
    {
        using var page = await Visitor.EnterAsync(relay, token, "PLAN");
        Assert.Contains("\"member\"", page.Received[^1]);
    }

    private Task<HostedRelay> StartAsync(params string[] options) =>
        new HostedRelay(_issuer).StartAsync(Host.Command, Check.None, "", ["--jwt-authority", _issuer.Address, .. options]);

    private string Token(string claim, object? value) =>
        _issuer.Sign(new Dictionary<string, object?> { ["aud"] = null, ["rooms"] = "*", ["azp"] = Application, [claim] = value });

    private string EntraToken(string tenant, string issuedBy) => _issuer.Sign(new { tid = tenant, iss = IssuerOf(issuedBy), rooms = "*" });
}
