using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>The option <c>--folder</c> stands for the files of the key, the contacts and the claims.</summary>
[Collection("networks")]
public sealed class PeerFolderTests
{
    [Theory]
    [InlineData("peer")]
    [InlineData("relay")]
    public async Task A_folder_should_keep_the_id_and_serve_one_process_at_a_time(string verb)
    {
        using var parent = new TemporaryFolder();
        var folder = Path.Join(parent.Path, "new");
        string? id;
        using (var first = await RunningNode.StartAsync(verb, "--folder", folder))
        {
            id = first.Ready.GetProperty("id").GetString();
            Assert.Contains("Another peer uses the folder", await Verb.RefusalOfAsync(verb, "--listen", "127.0.0.1:0", "--folder", folder));
            await Poll.UntilAsync(() => File.Exists(Path.Join(folder, "contacts.txt")), "the file of contacts exists");
        }

        using var second = await RunningNode.StartAsync(verb, "--folder", folder);

        Assert.Equal(id, second.Ready.GetProperty("id").GetString());
        Assert.True(File.Exists(Path.Join(folder, "claims.db")));
    }
}
