using System.Diagnostics;
using System.Globalization;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up;
using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Soak;

/// <summary>One run of <c>soak</c>: broadcasts while peers crash and join, and checks that resource usage does not grow.</summary>
internal sealed class SoakRun
{
    private const int Samples = 60;
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ChurnInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The default repair window: the time in which peers can fetch a missed broadcast. Short runs use a shorter window, so that the number
    /// of retained messages levels off early enough.
    /// </summary>
    private static readonly TimeSpan MaxRepairWindow = TimeSpan.FromMinutes(2);

    private readonly UpSettings _settings;
    private readonly TimeSpan _duration;
    private readonly TimeSpan _repairWindow;
    private readonly TextWriter _output;
    private readonly BroadcastTracker _tracker = new();
    private readonly BroadcastTotals _totals = new();
    private readonly List<SoakSample> _samples = [];

    /// <param name="peerCount">How many peers there are.</param>
    /// <param name="duration">How long to measure.</param>
    /// <param name="seed">The random seed.</param>
    /// <param name="output">Receives the result.</param>
    public SoakRun(int peerCount, TimeSpan duration, ulong seed, TextWriter output)
    {
        _duration = duration;
        _output = output;
        _repairWindow = TimeSpan.FromSeconds(Math.Clamp(duration.TotalSeconds / 6, 10, MaxRepairWindow.TotalSeconds));
        var repairHocon = string.Create(
            CultureInfo.InvariantCulture,
            $"hypertoken.broadcast.repair {{ window = {_repairWindow.TotalSeconds:0} s, retention = "
            + $"{2 * _repairWindow.TotalSeconds:0} s }}");
        var config = ConfigurationFactory.ParseString(repairHocon)
            .WithFallback(UpSettings.MergeConfig(path: null, strategy: null, links: "pipe", k: null, alpha: null, ttl: null));
        _settings = new UpSettings
        {
            Peers = peerCount,
            JoinRate = 200,
            Seed = seed,
            Json = false,
            Config = config,
            HyperToken = HyperTokenSettings.Create(config),
        };
    }

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        await using var network = new UpNetwork(_settings, _tracker);
        network.Transport.CreateStreamPair = FlakyLinks.CreatePair;
        try
        {
            await network.StartAsync(new StartProgress(_settings.Peers), stop);
            _output.WriteLine(
                $"{_settings.Peers} peers have joined; "
                + $"the measurement begins in {2 * _repairWindow.TotalSeconds:0} s and takes {_duration.TotalMinutes:0} min");
            await SoakAsync(network, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Report the samples taken so far.
        }

        return Report();
    }

    private async Task SoakAsync(UpNetwork network, CancellationToken stop)
    {
        using var window = new BroadcastWindow(_tracker, _totals, report: static _ => { });
        using var timer = new PeriodicTimer(PublishInterval);
        var startedAt = Stopwatch.GetTimestamp();

        // Sampling starts after one retention period (two repair windows), when the number of retained messages has levelled off.
        var lastChurnAt = TimeSpan.Zero;
        var nextSampleAt = 2 * _repairWindow;
        for (var line = 0; Stopwatch.GetElapsedTime(startedAt) is var now && now < (2 * _repairWindow) + _duration; line++)
        {
            if (now - lastChurnAt >= ChurnInterval)
            {
                lastChurnAt = now;
                var killed = await network.KillAsync(network.LivePeers, Math.Max(1, _settings.Peers / 100), isSilent: false, stop);
                await network.SpawnAsync(new StartProgress(killed.Length), stop);
            }

            if (now >= nextSampleAt)
            {
                nextSampleAt += _duration / Samples;
                _samples.Add(SoakSample.CollectGarbageAndMeasure(await network.InspectAsync(stop)));
            }

            await window.PublishAsync(new Audience(network.RandomPeer(), network.LivePeers, Channel: null), $"line {line}", stop);
            await timer.WaitForNextTickAsync(stop);
        }

        await window.DrainAsync();
    }

    private int Report()
    {
        if (_samples.Count < 3)
        {
            _output.WriteLine("stopped before there was anything to compare");
            return ExitCode.Failure;
        }

        var allSeries = SoakMetric.All.Select(metric => new SoakSeries(metric, [.. _samples.Select(metric.Read)])).ToArray();
        _output.WriteLine();
        _output.WriteLine($"{"",-18} {"first third",12} {"last third",12}        the whole time");
        foreach (var series in allSeries)
            _output.WriteLine(series);

        var missing = _totals.Expected - _totals.Delivered;
        _output.WriteLine();
        _output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{_totals.Broadcasts} lines, {NumberFormatter.Percent(_totals.DeliveryRate)} delivered ({missing} missing, "
            + $"{_tracker.DuplicateDeliveries} "
            + $"twice), {_totals.CopiesPerPeer:0.00} copies a peer; {_tracker.KilledCount} peers crashed and were replaced"));
        return allSeries.All(series => series.IsFlat) && missing == 0 && _tracker.DuplicateDeliveries == 0
            ? ExitCode.Success
            : ExitCode.Failure;
    }
}
