using System.Diagnostics;
using HyperToken.Benchmarks.Claims;

namespace HyperToken.Benchmarks.Shell;

/// <summary>Measures <c>hypertoken publish</c> with lines on its standard input, against one <c>hypertoken peer</c>.</summary>
internal static class ShellRun
{
    public const int DefaultRounds = 3;

    private const int MaxRounds = 100, ManyLines = 50_000, ShortLength = 100, FewLines = 600;

    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(50);

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, MaxRounds, out var rounds))
        {
            await Console.Error.WriteLineAsync($"shell takes the number of rounds, from 1 to {MaxRounds}.");
            return 2;
        }

        await ClaimsRun.PrintAsync(MeasureAsync(rounds), rival: "the other");
        return 0;
    }

    public static async IAsyncEnumerable<Ratio> MeasureAsync(int rounds)
    {
        using var server = new PeerProcess(PeerProcess.OwnProgram());
        var address = await server.ReadAddressAsync();
        using var proxy = new DelayingProxy(new Uri(address).Port, RoundTrip);
        List<(double, double)> cpuMicros = [], seconds = [];

        // The first round only lets the server compile its code.
        for (var round = 0; round <= rounds; round++)
        {
            var throughPeer = await SendAsync(server, ["peer", "--leaf", "--join", address], ManyLines, ShortLength);
            var published = await SendAsync(server, ["publish", "--join", address], ManyLines, ShortLength);
            var shorter = await SendAsync(server, ["publish", "--join", proxy.Address], FewLines, length: 1_000);
            var longer = await SendAsync(server, ["publish", "--join", proxy.Address], FewLines, length: 1_100);
            cpuMicros.Add((throughPeer.ServerCpu.TotalMicroseconds / ManyLines, published.ServerCpu.TotalMicroseconds / ManyLines));
            seconds.Add((shorter.Elapsed.TotalSeconds, longer.Elapsed.TotalSeconds));
        }

        yield return new Ratio("µs of a server's CPU time for a line, `publish` ÷ `peer`", MoreIsBetter: false, cpuMicros[1..]);
        yield return new Ratio("s to publish 600 lines over 50 ms, 1,100 ÷ 1,000 bytes", MoreIsBetter: false, seconds[1..]);
    }

    /// <summary>Measures from the start of the command until the server has printed every line, and <c>publish</c> has reported.</summary>
    private static async Task<(TimeSpan Elapsed, TimeSpan ServerCpu)> SendAsync(PeerProcess server, string[] command, int lines, int length)
    {
        var cpuBefore = server.CpuTime;
        var clock = Stopwatch.StartNew();
        using var sender = new PeerProcess(new ProcessStartInfo(PeerProcess.OwnProgram(), [.. command, "--json"]));
        var writing = Task.Run(() => WriteLines(sender.Input, lines, length));
        for (var i = 0; i < lines; i++)
            await server.WaitForAsync("message");

        await writing;
        if (command[0] == "publish")
            await sender.WaitForAsync("published");

        return (clock.Elapsed, server.CpuTime - cpuBefore);
    }

    private static void WriteLines(StreamWriter input, int lines, int length)
    {
        input.AutoFlush = false;
        for (var i = 0; i < lines; i++)
            input.WriteLine($"{i}".PadRight(length, '.'));

        input.Close();
    }
}
