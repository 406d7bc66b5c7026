using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks;

/// <summary>Compares the CPU time that two builds of the command take from their start until their peer has joined another.</summary>
internal static class StartRun
{
    private const int Rounds = 5;

    public static async Task<int> RunAsync(string program, string other)
    {
        using var seed = new PeerProcess(program);
        var address = await seed.ReadAddressAsync();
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
}
