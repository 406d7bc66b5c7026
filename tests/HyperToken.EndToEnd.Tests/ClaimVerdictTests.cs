namespace HyperToken.EndToEnd.Tests;

/// <summary>What <c>hypertoken claim</c> tells a script when two keepers cannot vouch for a coin.</summary>
public sealed class ClaimVerdictTests : IDisposable
{
    private const int Claimed = 0, Contradicted = 3, NotMade = 4, Undecided = 5;

    private static readonly string Today = AppContext.BaseDirectory;

    private readonly Keepers _keepers = new(2);

    public void Dispose() => _keepers.Dispose();

    [Fact]
    public async Task Claiming_should_be_refused_until_a_keeper_has_a_file_which_then_outlasts_a_restart_of_all()
    {
        await _keepers.StartAsync(0, Today);
        await _keepers.StartAsync(1, Today);

        var refused = await ClaimAsync("to Bob", at: 0);
        Assert.Equal(NotMade, refused.ExitCode);
        Assert.Empty(refused.Lines);
        Assert.Matches(@"^hypertoken: the claim was not made\. .*--claims FILE.*--claims-in-memory.*$", refused.Error);
        Assert.Equal(Undecided, (await FindAsync()).ExitCode);

        await _keepers.StartAsync(1, Today, _keepers.FileOf(1));
        AssertExit(await ClaimAsync("to Carol", at: 0), Claimed);

        _keepers[0].Dispose();
        await _keepers.StartAsync(1, Today, _keepers.FileOf(1));
        await _keepers.StartAsync(0, Today);
        AssertExit(await ClaimAsync("to Eve", at: 0), Contradicted);
    }

    [Fact]
    public async Task Keepers_should_take_claims_in_memory_if_that_is_asked_for_by_name()
    {
        await _keepers.StartAsync(0, Today, "--claims-in-memory");
        await _keepers.StartAsync(1, Today, "--claims-in-memory");

        AssertExit(await ClaimAsync("to Bob", at: 0), Claimed);
    }

    [LinuxFact]
    public Task A_coin_should_be_undecided_while_two_keepers_stall_in_turn() => SpendWhileKeepersStallAsync(untilEvicted: false);

    [LinuxFact]
    [Trait("Run", "Nightly")]
    public Task A_coin_should_be_undecided_even_after_the_stalled_keeper_was_evicted() => SpendWhileKeepersStallAsync(untilEvicted: true);

    private static void AssertExit(CommandProcess.Result result, params int[] expected) =>
        Assert.True(expected.Contains(result.ExitCode), $"Exit code {result.ExitCode}: {string.Join('\n', result.Lines)} {result.Error}");

    private async Task SpendWhileKeepersStallAsync(bool untilEvicted)
    {
        await _keepers.StartAsync(0, Today, _keepers.FileOf(0));
        await _keepers.StartAsync(1, Today, _keepers.FileOf(1));

        _keepers[1].Signal("STOP");
        AssertExit(await ClaimWhileOtherStallsAsync("to Bob", at: 0), Undecided);

        // The keeper that wakes may still find the first claim in its socket.
        _keepers[0].Signal("STOP");
        _keepers[1].Signal("CONT");
        AssertExit(await ClaimWhileOtherStallsAsync("to Carol", at: 1), Undecided, Contradicted);

        _keepers[0].Signal("CONT");
        await Poll.UntilAsync(async () => (await FindAsync()).ExitCode == Contradicted, () => "the contradiction is not found");

        async Task<CommandProcess.Result> ClaimWhileOtherStallsAsync(string value, int at)
        {
            if (untilEvicted)
                await Poll.UntilAsync(async () => !await _keepers.KnowsAsync(at, 1 - at), () => $"keeper {at} has not evicted the other");

            return await ClaimAsync(value, at);
        }
    }

    private Task<CommandProcess.Result> ClaimAsync(string value, int at) =>
        CommandProcess.RunAsync("claim", "coin17", value, "--join", _keepers.AddressOf(at), "--key-file", _keepers.PathOf("alice.key"));

    private Task<CommandProcess.Result> FindAsync() => CommandProcess.RunAsync("find", "coin17", "--join", _keepers.AddressOf(0));
}
