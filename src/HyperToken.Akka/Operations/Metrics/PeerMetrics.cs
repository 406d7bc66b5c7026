using System.Diagnostics;
using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Operations;
using HyperToken.Peers;

namespace HyperToken.Metrics;

/// <summary>
/// Exposes a peer's metrics on the meter <see cref="MeterName"/> until disposed. An observation never waits for the peer: it reads the
/// latest report, and requests a new report if that is more than a second old. The values are therefore as old as the previous observation.
/// For current values, call <see cref="RefreshAsync"/> first.
/// </summary>
public sealed class PeerMetrics : IDisposable
{
    /// <summary>The name of the meter.</summary>
    public const string MeterName = "HyperToken";

    /// <summary>
    /// The attribute that distinguishes the peers of a process. Its value is the first eight digits of the id, as in logs.
    /// </summary>
    public const string PeerTag = BroadcastTraces.PeerTag;

    private static readonly TimeSpan MaxReportAge = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private PeerReport? _last;
    private long _reportRequestedAt;
    private Task _refresh = Task.CompletedTask;

    private PeerMetrics(HyperTokenPeer peer)
    {
        Peer = peer;
        Name = peer.Id.ShortId;
    }

    internal HyperTokenPeer Peer { get; }

    /// <summary>The value of <see cref="PeerTag"/>.</summary>
    internal string Name { get; }

    /// <summary>The <see cref="Stopwatch"/> timestamp of the latest request for a report.</summary>
    internal long ReportRequestedAt => Volatile.Read(ref _reportRequestedAt);

    /// <summary>Starts measuring a peer.</summary>
    public static async Task<PeerMetrics> StartAsync(HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var metrics = new PeerMetrics(peer);
        await metrics.RefreshAsync().ConfigureAwait(false);
        PeerMeter.Add(metrics);
        return metrics;
    }

    /// <summary>
    /// Requests a new report from the peer. Concurrent callers share one request. If the peer does not respond, its metrics are absent
    /// until a later request succeeds.
    /// </summary>
    public Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_refresh.IsCompleted)
            {
                _reportRequestedAt = Stopwatch.GetTimestamp();
                _refresh = AskAsync();
            }

            return _refresh;
        }
    }

    /// <summary>Stops measuring the peer.</summary>
    public void Dispose() => PeerMeter.Remove(this);

    /// <summary>Returns the latest report, or null if the peer did not answer. Does not wait for the refresh.</summary>
    internal PeerReport? GetReportAndRefreshIfStale()
    {
        lock (_lock)
        {
            if (Stopwatch.GetElapsedTime(_reportRequestedAt) > MaxReportAge)
                _ = RefreshAsync();

            return _last;
        }
    }

    private async Task AskAsync()
    {
        PeerReport? report = null;
        try
        {
            report = await Peer.InspectAsync().ConfigureAwait(false);
        }
        catch (Exception unanswered) when (unanswered is PeerUnavailableException or AskTimeoutException)
        {
            // The absent metrics show that the peer does not respond.
        }

        lock (_lock)
            _last = report;
    }
}
