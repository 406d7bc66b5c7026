using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Node.Up.Input;
using HyperToken.Node.Up.Output;

namespace HyperToken.Node.Tests;

/// <summary>One run of <c>up</c> inside the test process: given lines, it gives the events reported.</summary>
internal static class Run
{
    public static async Task<(int ExitCode, IReadOnlyList<ProgramEvent> Events)> OfAsync(int peers, params string[] lines)
    {
        await using var output = new Recorder();
        var kills = lines.Any(line => line.StartsWith("/kill", StringComparison.Ordinal));
        var timeouts = ConfigurationFactory.ParseString(kills ? LongTimeouts.Queries : LongTimeouts.Lossless);
        var settings = With(timeouts.WithFallback(Settings(peers).Config), peers, seed: 1);
        var exitCode = await new UpRun(settings, new Script(lines), output).RunAsync(CancellationToken.None);
        return (exitCode, output.Events);
    }

    /// <summary>Stops the run while its last line is read.</summary>
    public static async Task<(int ExitCode, IReadOnlyList<ProgramEvent> Events)> UntilAsync(
        CancellationTokenSource stop, int peers, params string[] lines)
    {
        await using var output = new Recorder();
        var exitCode = await new UpRun(Settings(peers), new Script(lines) { AtLast = stop.Cancel }, output).RunAsync(stop.Token);
        return (exitCode, output.Events);
    }

    /// <summary>With settings of a file and links of the command line.</summary>
    public static async Task<(int ExitCode, IReadOnlyList<ProgramEvent> Events)> WithAsync(
        string hocon, string links, int peers, params string[] lines)
    {
        using var file = new TemporaryFile(hocon);
        await using var output = new Recorder();
        var settings = With(UpSettings.MergeConfig(file.Path, null, links, null, null, null), peers, seed: 1);
        var exitCode = await new UpRun(settings, new Script(lines), output).RunAsync(CancellationToken.None);
        return (exitCode, output.Events);
    }

    /// <summary>Returns the response to the last of these commands.</summary>
    public static async Task<ProgramEvent> AnswerAsync(int peers, params string[] lines)
    {
        var (_, events) = await OfAsync(peers, lines);
        return events[^2];
    }

    public static UpSettings Settings(int peers, ulong seed = 1) =>
        With(UpSettings.MergeConfig(null, null, null, null, null, null), peers, seed);

    private static UpSettings With(Config config, int peers, ulong seed) => new()
    {
        Peers = peers,
        JoinRate = 1000,
        Seed = seed,
        Json = true,
        Config = config,
        HyperToken = HyperTokenSettings.Create(config),
    };

    private sealed class Script(string[] lines) : ILineSource
    {
        private int _next;

        /// <summary>Called before the last line is handed out.</summary>
        public Action? AtLast { get; init; }

        public ValueTask<string?> ReadAsync(CancellationToken stop)
        {
            if (_next == lines.Length - 1)
                AtLast?.Invoke();

            return ValueTask.FromResult(_next < lines.Length ? lines[_next++] : null);
        }
    }

    private sealed class Recorder : IUpOutput
    {
        private readonly List<ProgramEvent> _events = [];

        public IReadOnlyList<ProgramEvent> Events
        {
            get
            {
                lock (_events)
                    return [.. _events];
            }
        }

        public void ShowStartProgress(StartProgress progress)
        {
        }

        public void ShowStatistics(Func<int> livePeers, BroadcastTotals totals)
        {
        }

        public void Report(ProgramEvent programEvent)
        {
            lock (_events)
                _events.Add(programEvent);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
