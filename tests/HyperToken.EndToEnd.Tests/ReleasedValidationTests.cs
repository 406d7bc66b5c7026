using HyperToken.EndToEnd.Tests.Applications;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A peer of the latest release without a validator sends junk to peers that have one.</summary>
[Trait("Category", "Slow")]
public sealed class ReleasedValidationTests : IDisposable
{
    private const int Rounds = 10;

    private readonly string _config = Path.GetTempFileName();

    [ReleasedFact]
    public async Task Junk_of_a_released_server_should_stop_at_a_validator_while_its_other_lines_reach_the_leaf_behind_it()
    {
        using var validating = new ApplicationProcess([], nameof(ValidatingPeer), LastMessage.None);
        var address = await AddressOfAsync(validating);

        // Otherwise the leaf soon attaches to the spammer too, and is no longer behind the validator.
        var id = (await validating.LineAsync("has the id")).Split(' ')[^1];
        await File.WriteAllTextAsync(_config, $"hypertoken.allowed-peers = [\"{id}\"]");
        using var leaf = await JoinAsync(ReleasedPrograms.Latest, address, "--leaf", "--config", _config);
        using var spammer = await JoinAsync(ReleasedPrograms.Latest, address, "--listen", "127.0.0.1:0");

        await AssertOnlyGoodLinesArriveAsync(spammer, validating, leaf);
    }

    [ReleasedFact]
    public async Task A_released_leaf_that_keeps_sending_junk_should_be_muted_once_and_still_get_the_lines_of_others()
    {
        using var validating = new ApplicationProcess([], nameof(ValidatingPeer), LastMessage.None);
        var address = await AddressOfAsync(validating);
        using var leaf = await JoinAsync(AppContext.BaseDirectory, address, "--leaf");
        using var spammer = await JoinAsync(ReleasedPrograms.Latest, address, "--leaf");
        await AssertOnlyGoodLinesArriveAsync(spammer, validating, leaf);

        for (var i = 0; i < 200; i++)
            await spammer.BroadcastAsync($"junk again {i}");
        await validating.LineAsync("mutes peer");
        validating.Continue();

        NodeProcess[] both = [leaf, spammer];
        await Poll.UntilAsync(() => both.All(peer => peer.TimesReceived("from the validating peer") == 1), () => validating.Output);
        Assert.Equal(Rounds + 1, leaf.Messages);
        Assert.Single(validating.Output.Split('\n'), line => line.Contains("mutes peer", StringComparison.Ordinal));
    }

    public void Dispose() => File.Delete(_config);

    private static async Task<string> AddressOfAsync(ApplicationProcess peer) => (await peer.LineAsync("listens at")).Split(' ')[^1];

    private static async Task<NodeProcess> JoinAsync(string program, string address, params string[] options)
    {
        var peer = NodeProcess.StartFrom(program, ["peer", "--join", address, .. options]);
        await peer.JoinedAsync();
        return peer;
    }

    private static async Task AssertOnlyGoodLinesArriveAsync(NodeProcess spammer, ApplicationProcess validating, NodeProcess leaf)
    {
        for (var i = 0; i < Rounds; i++)
        {
            await spammer.BroadcastAsync($"junk {i}");
            await spammer.BroadcastAsync($"good {i}.");
        }

        for (var i = 0; i < Rounds; i++)
        {
            var line = $"good {i}.";
            await validating.LineAsync($"got {line}");
            await Poll.UntilAsync(() => leaf.TimesReceived(line) == 1, () => $"the leaf has '{line}': {leaf.Error}");
        }

        Assert.Equal(Rounds, leaf.Messages);
        Assert.DoesNotContain("got junk", validating.Output, StringComparison.Ordinal);
    }
}
