using System.Net;
using System.Text.Json;
using Akka.Actor;
using HyperToken.Node.Claims;
using HyperToken.Node.Tests.Simulate;
using HyperToken.Overlay.Claims;
using HyperToken.Relay.Overlay;

namespace HyperToken.Node.Tests;

/// <summary>The verbs <c>claim</c> and <c>find</c>, and what scripts can tell from their exit codes.</summary>
[Collection("networks")]
public sealed class ClaimVerbTests
{
    private const string InMemory = "hypertoken.claims.in-memory = on\n";

    private static readonly DateTimeOffset Now = new(2026, 12, 22, 15, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task A_claim_should_outlive_its_command_and_a_second_one_be_a_contradiction()
    {
        using var system = ActorSystem.Create("network", InMemory + LongTimeouts.Sockets);
        await using var first = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await using var second = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var firstPeer = await StartPeerAsync(system, first);
        var secondPeer = await StartPeerAsync(system, second);
        await firstPeer.JoinAsync();
        await secondPeer.JoinAsync(firstPeer.Contact);
        using var folder = new TemporaryFolder();
        var alice = Path.Combine(folder.Path, "alice.key");

        Assert.Equal((4, "unclaimed", ""), await AskAsync("find", "coin17", "--join", $"{first.Endpoint}"));
        Assert.Equal(
            (0, "claimed", "to Bob"), await AskAsync("claim", "coin17", "to Bob", "--join", $"{first.Endpoint}", "--key-file", alice));
        Assert.Equal((0, "claimed", "to Bob"), await AskAsync("find", "coin17", "--join", $"{second.Endpoint}"));
        Assert.Equal(
            (0, "claimed", "to Bob"),
            await AskAsync("claim", "coin17", "to Bob", "--join", $"{second.Endpoint}", "--key-file", alice, "--until", "90d"));
        Assert.Equal(
            (3, "contradicted", "to Carol, to Bob"),
            await AskAsync("claim", "coin17", "to Carol", "--join", $"{second.Endpoint}", "--key-file", alice));
        Assert.Equal(3, (await AskAsync("find", "coin17", "--join", $"{first.Endpoint}")).ExitCode);
    }

    [Fact]
    public async Task A_key_should_be_claimed_and_searched_in_its_usual_spelling()
    {
        using var system = ActorSystem.Create("network", InMemory + LongTimeouts.Sockets);
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var peer = await StartPeerAsync(system, listener);
        await peer.JoinAsync();
        using var timeouts = new TemporaryFile(LongTimeouts.Sockets);
        var (join, config) = ($"--join={listener.Endpoint}", $"--config={timeouts.Path}");
        foreach (var key in (string[])["coin17", "coin18", "coin19", "m\u00FCnze"])
            await peer.ClaimAsync(key, "to Bob"u8.ToArray(), DateTimeOffset.UtcNow.AddHours(1));
        await peer.ClaimAsync("coin19", "to Eve"u8.ToArray(), DateTimeOffset.UtcNow.AddHours(1));

        var (exitCode, _, error) = await Verb.RunAsync("claim", "coin17\r", "to Eve", join, config);
        Assert.Equal(3, exitCode);
        Assert.StartsWith("hypertoken: the key \"coin17\\r\" is usually spelt \"coin17\"", error);
        Assert.Equal(0, (await Verb.RunAsync("find", "coin18 ", join, config)).ExitCode);
        Assert.Equal(3, (await Verb.RunAsync("find", "\uFEFFcoin19", join, config)).ExitCode);
        Assert.Equal(0, (await Verb.RunAsync("claim", "coin20 ", "to Bob", join, config)).ExitCode);
        Assert.Single((await peer.FindClaimAsync("coin20")).Claims);
        Assert.Empty((await peer.FindClaimAsync("coin20 ")).Claims);

        // Unlike the test process, the program runs without the system's Unicode tables.
        using var program = NodeProcess.Start("claim", "mu\u0308nze", "to Eve", join, config);
        Assert.Equal(3, await program.ExitAsync());
    }

    [Theory]
    [InlineData(" \r", "KEY is empty")]
    [InlineData("m\uFFFDnze", "KEY is not UTF-8")]
    public async Task A_key_that_is_blank_or_has_lost_a_character_should_be_refused(string key, string said) =>
        Assert.Contains(said, await Verb.RefusalOfAsync("find", key, "--join", $"127.0.0.1:{Ports.Free()}"));

    [Theory]
    [InlineData("claim", "coin17", "to Bob")]
    [InlineData("find", "coin17")]
    public async Task No_network_should_be_one_line_and_a_failure(params string[] arguments)
    {
        using var output = new CapturedText();
        using var error = new CapturedText();

        Assert.Equal(
            1, await HyperTokenCommandLine.RunAsync([.. arguments, "--join", $"127.0.0.1:{Ports.Free()}", "--json"], output, error));
        Assert.Empty(output.ToString());
        Assert.StartsWith("hypertoken: the network cannot be joined: ", Assert.Single(error.ToString().Trim().Split('\n')));
    }

    [Fact]
    public async Task Arguments_that_cannot_be_claimed_should_be_refused()
    {
        Assert.Contains("KEY is empty", await RefusalOfAsync("", "to Bob"));
        Assert.Contains(
            "VALUE has 4098 bytes; allowed: at most 4096", await RefusalOfAsync("coin17", new string('ü', (Claim.MaxValueLength / 2) + 1)));
    }

    [Theory]
    [InlineData("30d", "2027-01-21T15:00:00Z")]
    [InlineData("12h", "2026-12-23T03:00:00Z")]
    [InlineData("2m", "2026-12-22T15:02:00Z")]
    [InlineData("366d", "2027-12-23T15:00:00Z")]
    [InlineData("2027-01-31", "2027-01-31T00:00:00Z")]
    [InlineData("2027-01-31T18:00", "2027-01-31T18:00:00Z")]
    [InlineData("2027-01-31T18:00:30+02:00", "2027-01-31T16:00:30Z")]
    [InlineData("5 min", "2026-12-22T15:05:00Z")]
    [InlineData("30 days", "2027-01-21T15:00:00Z")]
    [InlineData("2027-01-31 18:00", "2027-01-31T18:00:00Z")]
    [InlineData("3M", null)]
    [InlineData("1m", null)]
    [InlineData("367d", null)]
    [InlineData("-3d", null)]
    [InlineData("99999999999d", null)]
    [InlineData("3w", null)]
    [InlineData("d", null)]
    [InlineData("", null)]
    [InlineData("2026-12-22", null)]
    [InlineData("2028-01-31", null)]
    [InlineData("31.01.2027", null)]
    public void An_end_should_be_a_time_from_now_or_a_date_at_which_claims_can_end(string text, string? end) =>
        Assert.Equal(end, UntilOption.TryParse(text, Now)?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'"));

    [Fact]
    public void The_same_value_by_two_authors_should_be_shown_as_a_contradiction()
    {
        var claims = new ClaimsEvent("find", "coin17", ["to Bob", "to Bob"], 3, 3) { Verdict = ClaimVerdict.Contradicted };

        Assert.Equal("find coin17: CONTRADICTED: \"to Bob\" by two authors, kept by 3 of 3 peers", Assert.Single(claims.ToLines()));
    }

    [Theory]
    [InlineData(ClaimVerdict.Unclaimed, null, 1, 0, "unclaimed: 1 peer answered")]
    [InlineData(ClaimVerdict.Undecided, "Too few.", 1, 2, "UNDECIDED: 1 peer answered; 2 others did not answer. Too few.")]
    [InlineData(ClaimVerdict.Unclaimed, null, 19, 1, "unclaimed: 19 peers answered; 1 other did not answer")]
    public void A_search_without_a_claim_should_give_its_verdict(ClaimVerdict verdict, string? reason, int answers, int silent, string text)
    {
        var result = new ClaimResult(Claim.KeyOf("coin17"), [], Keepers: 0, answers)
        {
            Verdict = verdict,
            Reason = reason,
            SilentKeepers = silent,
        };

        Assert.Equal($"find coin17: {text}", Assert.Single(ClaimsEvent.Of("find", "coin17", result).ToLines()));
    }

    [Fact]
    public void A_claim_should_say_how_many_keepers_were_silent()
    {
        var claims = new ClaimsEvent("claim", "coin17", ["to Eve"], 1, 1) { SilentKeepers = 2, Reason = "Too few." };

        Assert.Equal(
            "claim coin17: UNDECIDED: \"to Eve\", kept by 1 of 1 peer; 2 others did not answer. Too few.", Assert.Single(claims.ToLines()));
    }

    [Fact]
    public async Task Fewer_keepers_than_the_stated_size_of_the_network_needs_should_be_undecided()
    {
        using var keeper = await RunningNode.StartAsync("peer", "--claims-in-memory");
        using var config = new TemporaryFile($"hypertoken.claims.network-size = 3\n{LongTimeouts.Sockets}");

        var (exitCode, output, _) = await Verb.RunAsync("find", "coin17", "--join", keeper.Address, "--config", config.Path, "--json");

        using var answer = JsonDocument.Parse(output);
        Assert.Equal((5, "undecided"), (exitCode, answer.RootElement.GetProperty("verdict").GetString()));
        Assert.StartsWith("It takes 2 of 3 keepers", answer.RootElement.GetProperty("reason").GetString());
    }

    [Fact]
    public void A_claim_that_nobody_keeps_should_be_reported_with_the_reason()
    {
        var result = new ClaimResult(Claim.KeyOf("coin17"), [], Keepers: 0, Answers: 3) { Refusal = ClaimOutcome.Full };

        Assert.Equal("they have no room for it", ClaimsEvent.Of("claim", "coin17", result).Refusal);
        Assert.Null(ClaimsEvent.Of("claim", "coin17", result with { Keepers = 1 }).Refusal);
    }

    private static async Task<HyperTokenPeer> StartPeerAsync(ActorSystem system, OverlayListener listener)
    {
        var peer = await system.HyperToken()
            .StartPeerAsync(new PeerOptions { Address = $"ws://{listener.Endpoint}{OverlayListener.Path}" });
        listener.Serve(peer);
        return peer;
    }

    /// <summary>Runs a verb that prints one JSON object, and returns its verdict and the values it found.</summary>
    private static async Task<(int ExitCode, string Verdict, string Values)> AskAsync(params string[] arguments)
    {
        using var output = new CapturedText();
        using var error = new CapturedText();
        using var config = new TemporaryFile(LongTimeouts.Sockets);
        var exitCode = await HyperTokenCommandLine.RunAsync([.. arguments, "--config", config.Path, "--json"], output, error);
        Assert.Empty(error.ToString());
        using var answer = JsonDocument.Parse(output.ToString());
        Assert.Equal(arguments[0], answer.RootElement.GetProperty("event").GetString());
        var values = answer.RootElement.GetProperty("values").EnumerateArray().Select(value => value.GetString());
        return (exitCode, answer.RootElement.GetProperty("verdict").GetString()!, string.Join(", ", values));
    }

    private static Task<string> RefusalOfAsync(string key, string value) =>
        Verb.RefusalOfAsync("claim", key, value, "--join", "127.0.0.1:1");
}
