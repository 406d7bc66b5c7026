using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HyperToken.Node.Tests.Access;

/// <summary>The command fits the tokens of real issuers, and says why it refuses one.</summary>
public sealed class IssuerTests(Issuer issuer) : IClassFixture<Issuer>
{
    [Fact]
    public async Task A_refused_token_gets_its_cause()
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.CommandWithAuthority, Check.Users, "");
        (string Token, string Cause)[] refused =
        [
            (issuer.Sign(new { exp = 1 }), "has expired"),
            (issuer.Sign(new { exp = Issuer.InSeconds(-1) }), "has expired"),
            (issuer.Sign(new { nbf = Issuer.InSeconds(1800) }), "not valid yet"),
            (issuer.Sign(new { aud = "mail" }), "audience"),
            (issuer.Sign(new { iss = "https://other.example" }), "another issuer"),
            (issuer.Sign(new { }, Issuer.NewKey()), "signature"),
            ($"eyJhbGciOiJub25lIn0.{issuer.Sign(new { }).Split('.')[1]}.", "signature"),
            (issuer.Sign(new { rooms = RoomsOf(800) }), "allowed: 32768"),
            ("undefined", "not a signed JWT"),
        ];

        foreach (var (token, cause) in refused)
            Assert.Contains(cause, await relay.CauseAsync(token));

        await relay.Node.Process.ShowsAsync("The token has expired");
    }

    [Fact]
    public async Task A_token_with_160_rooms_opens_them()
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.Command, Check.Users, "");
        var rooms = RoomsOf(160);

        using var page = await Visitor.EnterAsync(relay, issuer.Sign(new { rooms }), rooms[0]);

        Assert.True(await page.TryEnterAsync(rooms[^1]));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_relay_waits_for_its_authority_and_follows_the_rotation_of_its_keys()
    {
        var old = issuer.Sign(new { rooms = "*" });
        issuer.IsDown = true;
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.CommandWithAuthority, Check.Users, "");
        await relay.Node.Process.ShowsAsync("until --jwt-authority delivers its keys");
        var cause = await relay.CauseAsync(old);
        issuer.IsDown = false;
        Assert.Contains("cannot fetch the keys", cause);
        using var first = await Visitor.EnterAsync(relay, old, "PLAN");

        issuer.Key = Issuer.NewKey();
        var renewed = issuer.Sign(new { rooms = "*" });

        await Poll.UntilAsync(async () => !(await relay.CauseAsync(renewed)).Contains("signature"), "the relay has the new key");
        using var second = await Visitor.EnterAsync(relay, renewed, "PLAN");
        Assert.Contains("signature", await relay.CauseAsync(old));
    }

    [Fact]
    public async Task A_certificate_serves_as_the_key_and_claims_may_have_other_names()
    {
        using var certificate = new CertificateRequest("CN=issuer", issuer.Key.Rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        using var file = new TemporaryFile(certificate.ExportCertificatePem());
        await using var relay = await new HostedRelay(issuer).StartAsync(
            Host.Command, Check.None, "", "--jwt-key-file", file.Path, "--jwt-user-claim", "oid",
            "--jwt-rooms-claim", "realm_access.roles", "--jwt-write-claim", "https://app.example/edits", "--jwt-publish-claim", "speaks");
        var claims = new Dictionary<string, object>
        {
            ["oid"] = "ann",
            ["realm_access"] = new { roles = new[] { "plan" } },
            ["https://app.example/edits"] = "plan",
            ["publish"] = "plan",
        };

        Assert.Contains("--jwt-audience", await relay.CauseAsync(issuer.Sign(claims)));
        claims["aud"] = Array.Empty<string>();
        using var ann = await Visitor.EnterAsync(relay, issuer.Sign(claims), "PLAN");

        Assert.Contains("\"user\":\"ann\",\"mayPublish\":false,\"mayWrite\":true", ann.Received[^1]);
    }

    [Fact]
    public async Task Strict_access_may_still_be_asked_for()
    {
        await using var relay = await new HostedRelay(issuer)
            .StartAsync(Host.Command, Check.None, "hypertoken.relay.access = strict", "--access", "strict");

        using var page = await Visitor.EnterAsync(relay, token: null, "PLAN");
    }

    [Theory]
    [InlineData("--access lenient", "Remove --access")]
    [InlineData("--jwt-authority ISSUER", "Add --jwt-audience")]
    public async Task A_relay_that_would_admit_too_many_does_not_start(string options, string remedy)
    {
        using var relay = NodeProcess.Start(["relay", "--listen", "127.0.0.1:0", .. options.Replace("ISSUER", issuer.Address).Split(' ')]);

        Assert.Equal(ExitCode.Usage, await relay.ExitAsync());
        Assert.Contains(remedy, relay.Error);
    }

    [Theory]
    [InlineData("--join ws://127.0.0.1:1", "--secret-file")]
    [InlineData("--jwt-authority http://login.example --jwt-audience rooms", "an https:// address")]
    [InlineData("--jwt-authority https://login.example --jwt-key-file key", "exclude each other")]
    [InlineData("--jwt-rooms-claim groups", "makes no sense without")]
    public async Task Options_that_would_leave_rooms_open_are_refused(string options, string error) =>
        Assert.Contains(error, await Verb.RefusalOfAsync(["relay", .. options.Split(' ')]));

    private static string[] RoomsOf(int count) => [.. Enumerable.Range(0, count).Select(_ => $"{Guid.NewGuid()}")];
}
