using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Estimates how long payloads wait for a supernode's leaves. They acknowledge nothing, so it reads the send queues.</summary>
internal sealed class LeafBacklog
{
    /// <summary>Traffic below this is not worth a sample.</summary>
    private const int SampleBytes = 32 << 10;

    /// <summary>The weight that earlier samples keep. Links write in batches, so one sample may show no progress.</summary>
    private const double Decay = 0.75;

    private Dictionary<PeerId, SendQueue> _previous = [];
    private Instant _previousAt;
    private TimeSpan? _probeTime;
    private long _unsampledBytes;
    private (double Bytes, double Seconds) _sent;

    /// <summary>The delay for the median leaf.</summary>
    public TimeSpan Delay { get; private set; }

    /// <inheritdoc cref="UplinkBacklog.Rate"/>
    public double? Rate => _sent.Bytes >= 1 ? _previous.Count * _sent.Bytes / _sent.Seconds : null;

    /// <summary>The highest <see cref="Rate"/> since the lines were last idle, or 0. The line can carry at least that.</summary>
    public double HighestRate { get; private set; }

    public bool WantsSample => _unsampledBytes >= SampleBytes || Delay > TimeSpan.Zero || _probeTime is not null;

    public void Add(long bytes) => _unsampledBytes += bytes;

    public void OnLinesIdle() => HighestRate = 0;

    public void Measure(SendQueuesSampled sample, IEnumerable<Contact> leaves)
    {
        var queues = sample.Queues.IntersectBy(leaves.Select(leaf => leaf.Id), queue => queue.To)
            .OrderBy(queue => queue.QueuedBytes).ToList();
        var queued = queues.Count == 0 ? 0 : queues[(queues.Count - 1) / 2].QueuedBytes;

        // A rate says something about the line only while the line is busy.
        _sent = queued == 0 || _previous.Count == 0
            ? default
            : ((Decay * _sent.Bytes) + queues.Average(SentSincePrevious), (Decay * _sent.Seconds) + (sample.At - _previousAt).TotalSeconds);
        _probeTime = queues.Select(queue => queue.ProbeTime).Order().ElementAtOrDefault((queues.Count - 1) / 2);
        var delay = TimeSpan.FromSeconds(_sent.Bytes >= 1 ? queued / _sent.Bytes * _sent.Seconds : 0);

        // A line that stands still has no rate.
        if (_probeTime is { } probeTime)
            delay = Longer(delay, probeTime - IdleRoundTrip);

        Delay = Congestion.Capped(delay);
        _previous = queued == 0 ? [] : queues.ToDictionary(queue => queue.To);
        _previousAt = sample.At;
        _unsampledBytes = queued * queues.Count;
        HighestRate = Math.Max(HighestRate, Rate ?? 0);
    }

    private long SentSincePrevious(SendQueue queue) =>
        Math.Max(0, queue.SentBytes - _previous.GetValueOrDefault(queue.To, queue).SentBytes);
}
