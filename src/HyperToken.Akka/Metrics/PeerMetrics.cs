using System.Diagnostics;
using Akka.Actor;
using HyperToken.Peers;

namespace HyperToken.Metrics;

/// <summary>
/// Measures a peer. Its figures appear as instruments of the meter <see cref="MeterName"/>, until this is disposed. An observation does not wait for the
/// peer: it reads the latest report, and asks for a new one if that is older than a second. So the figures are as old as the previous observation. For
/// current figures, call <see cref="RefreshAsync"/> first.
/// </summary>
public sealed class PeerMetrics : IDisposable
{
    /// <summary>The name of the meter.</summary>
    public const string MeterName = "HyperToken";

    /// <summary>The attribute that distinguishes the peers of a process. Its value is the first eight digits of the id, as in logs.</summary>
    public const string PeerTag = "hypertoken.peer.id";

    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private PeerReport? _last;
    private long _asked;
    private Task _refresh = Task.CompletedTask;

    private PeerMetrics(HyperTokenPeer peer)
    {
        Peer = peer;
        Name = peer.Id.ShortId;
    }

    /// <summary>The peer.</summary>
    internal HyperTokenPeer Peer { get; }

    /// <summary>The value of <see cref="PeerTag"/>.</summary>
    internal string Name { get; }

    /// <summary>When it last asked the peer, as a timestamp of <see cref="Stopwatch"/>.</summary>
    internal long AskedAt => Volatile.Read(ref _asked);

    /// <summary>Starts measuring a peer.</summary>
    public static async Task<PeerMetrics> StartAsync(HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var metrics = new PeerMetrics(peer);
        await metrics.RefreshAsync().ConfigureAwait(false);
        PeerMeter.Add(metrics);
        return metrics;
    }

    /// <summary>Asks the peer for a new report. Callers share one request. If the peer does not answer, it has no figures for now.</summary>
    public Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_refresh.IsCompleted)
            {
                _asked = Stopwatch.GetTimestamp();
                _refresh = AskAsync();
            }

            return _refresh;
        }
    }

    /// <summary>Stops measuring the peer.</summary>
    public void Dispose() => PeerMeter.Remove(this);

    /// <summary>Returns the latest report, or null if the peer did not answer.</summary>
    internal PeerReport? LastReport()
    {
        lock (_lock)
        {
            if (Stopwatch.GetElapsedTime(_asked) > Fresh)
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
            // Missing figures show the observer that the peer does not answer.
        }

        lock (_lock)
            _last = report;
    }
}
