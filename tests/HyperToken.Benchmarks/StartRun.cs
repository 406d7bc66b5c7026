using System.Diagnostics;
using System.Text.Json.Nodes;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks;

/// <summary>Compares the CPU time that two builds of the command take from their start until their peer has joined another.</summary>
internal static class StartRun
{
    private const int Rounds = 5;

    public static async Task<int> RunAsync(string program, string other)
    {
        using var seed = new PeerProcess(program);
        var address = (string)(await seed.WaitForAsync("ready"))["address"]!;
        var rounds = new List<(double, double)>();
        while (rounds.Count < Rounds)
            rounds.Add((await JoinAsync(other, address), await JoinAsync(program, address)));

        var ratio = new Ratio("s of CPU time until a peer has joined", MoreIsBetter: false, rounds);
        double?[] figures = [ratio.Theirs, ratio.Ours, ratio.Median, ratio.Worst];
        Console.WriteLine("| figure | the other | this one | ratio | worst round |\n|---|--:|--:|--:|--:|");
        Console.WriteLine(Table.Line([ratio.Name, .. figures.Select(Table.Cell)]));
        return 0;
    }

    private static async Task<double> JoinAsync(string program, string seed)
    {
        using var peer = new PeerProcess(program, "--join", seed);
        await peer.WaitForAsync("joined");
        return peer.CpuTime.TotalSeconds;
    }

    private sealed class PeerProcess(string program, params string[] args) : IDisposable
    {
        private readonly Process _process = Process.Start(
            new ProcessStartInfo(program, ["peer", "--listen", "127.0.0.1:0", "--json", .. args])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;

        public TimeSpan CpuTime => _process.TotalProcessorTime;

        public async Task<JsonNode> WaitForAsync(string name)
        {
            while (await _process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)) is { } line)
            {
                if (JsonNode.Parse(line) is { } printed && (string?)printed["event"] == name)
                    return printed;
            }

            throw new InvalidOperationException($"{program} has ended before the event '{name}'.");
        }

        public void Dispose()
        {
            _process.Kill();
            _process.Dispose();
        }
    }
}
