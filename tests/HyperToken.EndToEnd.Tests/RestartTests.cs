using System.Diagnostics;
using Xunit.Abstractions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>
/// Three relays and five peers that are killed and started again with the same commands. Each of them has one bootstrap address or none.
/// </summary>
[Trait("Run", "Nightly")]
public sealed class RestartTests(ITestOutputHelper output) : IDisposable
{
    private const int Relays = 3;
    private const int Peers = 5;

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly NodeProcess?[] _nodes = new NodeProcess?[Relays + Peers];
    private readonly int _firstPort = Ports.FreeInARow(Relays + Peers);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_any_restart_the_network_reconnects_and_every_peer_receives_each_line_once(bool hasFiles)
    {
        int[][] rounds = [[.. Enumerable.Range(0, _nodes.Length)], [0], [1, 2, 5], [.. Enumerable.Range(0, _nodes.Length).Reverse()]];
        foreach (var (round, restarting) in rounds.Index())
        {
            foreach (var node in restarting)
                _nodes[node]?.Dispose();
            foreach (var node in restarting)
                _nodes[node] = NodeProcess.Start(ArgumentsOf(node, hasFiles));

            // The peers broadcast before they have found each other.
            NodeProcess[] peers = [.. _nodes[Relays..].Select(peer => peer!)];
            await Task.WhenAll(_nodes.Select(node => node!.ReadyAsync()));
            var began = Stopwatch.GetTimestamp();
            var lines = peers.Select((_, number) => $"round {round}, peer {number}").ToArray();
            await Task.WhenAll(peers.Zip(lines, (peer, line) => peer.BroadcastAsync(line)));

            await Poll.UntilAsync(
                () => peers.Index().All(peer =>
                    lines.Index().All(line => line.Index == peer.Index || peer.Item.TimesReceived(line.Item) > 0)),
                () =>
                    $"in round {round}, peers have heard "
                    + $"{string.Join(", ", peers.Select(peer => lines.Count(line => peer.TimesReceived(line) > 0)))} of {Peers - 1} lines");
            output.WriteLine($"Round {round}: {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        }

        Assert.All(_nodes[Relays..], peer => Assert.Empty(peer!.Duplicates()));
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
            node?.Dispose();

        Directory.Delete(_folder, recursive: true);
    }

    private string[] ArgumentsOf(int node, bool hasFiles) =>
    [
        node < Relays ? "relay" : "peer",
        "--open",
        "--listen",
        $"127.0.0.1:{_firstPort + node}",
        .. node == 0 ? Array.Empty<string>() : ["--join", $"ws://127.0.0.1:{_firstPort + (node < Relays ? 0 : node % Relays)}"],
        .. hasFiles
            ? ["--key", Path.Combine(_folder, $"{node}.pem"), "--contacts", Path.Combine(_folder, $"{node}.txt")]
            : Array.Empty<string>(),
    ];
}
