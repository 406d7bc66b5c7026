using Akka.Actor;
using HyperToken.Overlay.Identity;
using Microsoft.Data.Sqlite;
using Xunit.Abstractions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Three processes that keep claims in files. All of them are killed while claims are made, and start again.</summary>
public sealed class ClaimFileTests(ITestOutputHelper output) : IDisposable
{
    private const int Nodes = 3;

    /// <summary>On a busy machine, a node that has just started can take seconds to answer.</summary>
    private const string Patient = "hypertoken { link.handshake-timeout = 30 s, kademlia { query-give-up = 20 s, ping-timeout = 20 s } }";

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly int _firstPort = Ports.FreeInARow(Nodes);
    private NodeProcess[] _nodes = [];

    [Fact]
    public async Task No_claim_that_is_in_a_file_should_be_lost_when_all_nodes_are_killed()
    {
        await StartAsync();
        using (var system = ActorSystem.Create("authors", Patient))
        {
            var author = await JoinAsync(system);
            var made = 0;
            async Task MakeClaimsAsync()
            {
                while (!_nodes[0].HasExited)
                    await author.ClaimAsync(
                        $"coin {Interlocked.Increment(ref made)}", "to Bob"u8.ToArray(), DateTimeOffset.UtcNow.AddDays(1));
            }

            var making = Task.WhenAll(Enumerable.Range(0, 10).Select(_ => MakeClaimsAsync()));
            await Poll.UntilAsync(() => made > 100, () => $"{made} claims were made");
            foreach (var node in _nodes)
                node.Dispose();

            await making;
        }

        HashSet<PeerId> kept = [.. Enumerable.Range(0, Nodes).SelectMany(KeysIn)];
        output.WriteLine($"{kept.Count} claims are in the files");
        Assert.NotEmpty(kept);

        await StartAsync();
        using var seekers = ActorSystem.Create("seekers", Patient);
        var seeker = await JoinAsync(seekers);
        for (var coin = 1; kept.Count > 0; coin++)
        {
            var found = await seeker.FindClaimAsync($"coin {coin}");
            if (kept.Remove(found.Key))
                Assert.Single(found.Claims);
        }
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
            node.Dispose();

        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync()
    {
        _nodes = [.. Enumerable.Range(0, Nodes).Select(node => NodeProcess.Start(
            "peer", "--listen", $"127.0.0.1:{_firstPort + node}", "--join", $"127.0.0.1:{_firstPort}", "--key", PathOf($"{node}.key"),
            "--claims", PathOf($"{node}.db")))];
        await Task.WhenAll(_nodes.Select(node => node.ReadyAsync()));
        await Task.WhenAll(_nodes[1..].Select(node => node.JoinedAsync()));
    }

    /// <summary>A peer of this process that has joined through the first node.</summary>
    private async Task<HyperTokenPeer> JoinAsync(ActorSystem system)
    {
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
        await peer.JoinAsync(await peer.IntroduceAsync($"ws://127.0.0.1:{_firstPort}/overlay"));
        return peer;
    }

    /// <summary>Reads a copy, because opening a file recovers it, and the node must do that itself.</summary>
    private List<PeerId> KeysIn(int node)
    {
        foreach (var part in Directory.GetFiles(_folder, $"{node}.db*"))
            File.Copy(part, PathOf($"copy-{Path.GetFileName(part)}"));

        using var database = new SqliteConnection($"Data Source={PathOf($"copy-{node}.db")};Pooling=False");
        database.Open();
        using var select = database.CreateCommand();
        select.CommandText = "SELECT key FROM claims";
        using var reader = select.ExecuteReader();
        var keys = new List<PeerId>();
        while (reader.Read())
            keys.Add(new PeerId(reader.GetFieldValue<byte[]>(0)));

        return keys;
    }

    private string PathOf(string name) => Path.Combine(_folder, name);
}
