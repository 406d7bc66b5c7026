using System.Text.Json;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>claims</c> at a keeper in a process of its own.</summary>
[Collection("networks")]
public sealed class ClaimStoreVerbTests
{
    [Fact]
    public async Task An_operator_should_see_a_flood_and_delete_it_until_the_author_is_allowed_again()
    {
        using var folder = new TemporaryFolder();

        // Only in a private network may one address fill a whole keeper.
        using var config = new TemporaryFile(
            $"hypertoken {{ claims.max-keys = 3, network-secret = the-secret-of-this-test }}\n{LongTimeouts.Sockets}");
        string[] command = ["peer", "--key", PathOf("peer.key"), "--claims", PathOf("claims.db"), "--config", config.Path];
        using var flooder = KeyFile.LoadOrCreate(PathOf("flooder.key"));
        using (var keeper = await RunningNode.StartAsync(command))
        {
            Assert.Equal(0, await ClaimAsync(keeper, "junk 1", "flooder.key"));
            Assert.Equal(0, await ClaimAsync(keeper, "junk 2", "flooder.key"));
            Assert.Equal(0, await ClaimAsync(keeper, "coin 1", "alice.key"));
            Assert.Equal(5, await ClaimAsync(keeper, "coin 2", "alice.key"));

            var lines = (await keeper.AskAsync("claims")).Split('\n');
            Assert.EndsWith($"keeps claims for 3 keys in {PathOf("claims.db")}", lines[0]);
            Assert.Matches(@"^100 % full: 576 of [\d,]+ bytes\. It refuses new claims\.$", lines[1]);
            Assert.StartsWith("It has caught up", lines[2]);
            Assert.Matches($"^  {flooder.Id} +2$", lines[4]);
            await keeper.StatusShowsAsync("Its store of claims is full");

            Assert.Contains($"has deleted 2 claims of {flooder.Id}", await keeper.AskAsync("claims", "--delete", $"{flooder.Id}"));
            Assert.Equal(0, await ClaimAsync(keeper, "coin 2", "alice.key"));
        }

        using var restarted = await RunningNode.StartAsync(command);
        using var store = JsonDocument.Parse(await restarted.AskAsync("claims", "--json"));
        Assert.Equal(2, store.RootElement.GetProperty("keys").GetInt32());
        Assert.Equal($"{flooder.Id}", Assert.Single(store.RootElement.GetProperty("refusedAuthors").EnumerateArray()).GetString());
        Assert.Equal(5, await ClaimAsync(restarted, "junk 3", "flooder.key"));

        Assert.EndsWith($"takes claims of {flooder.Id} again", await restarted.AskAsync("claims", "--allow", $"{flooder.Id}"));
        Assert.Equal(0, await ClaimAsync(restarted, "junk 3", "flooder.key"));

        string PathOf(string name) => Path.Combine(folder.Path, name);

        async Task<int> ClaimAsync(RunningNode node, string key, string keyFile) =>
            (await Verb.RunAsync("claim", key, "spent", "--join", node.Address, "--key-file", PathOf(keyFile), "--config", config.Path))
            .ExitCode;
    }
}
