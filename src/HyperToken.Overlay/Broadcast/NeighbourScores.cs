using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Scores neighbours by their faults, such as a forged or withheld message, weighed against their later successes. Scores are never shared,
/// so no peer can slander another. Neighbours without a fault take no memory, and faults decay within minutes.
/// </summary>
/// <param name="isEnabled">Whether faults count.</param>
internal sealed class NeighbourScores(bool isEnabled = true)
{
    /// <summary>The maximum number of neighbours with faults. Beyond it, the one with the best score is forgotten.</summary>
    private const int MaxNeighbours = 1024;

    /// <summary>
    /// The successes that every neighbour starts with, so that a single fault, which may be an accident, causes no distrust.
    /// </summary>
    private const double Credit = 2;

    /// <summary>
    /// A forgery weighs as much as this many ordinary faults. It is no accident, but an honest peer may forward a forgery that it did not
    /// verify.
    /// </summary>
    private const double ForgeryWeight = 2;

    /// <summary>Successes beyond this number do not count, so that a peer cannot save them up for an attack.</summary>
    private const double MaxSuccesses = 8;

    private const double HalfLifeMicros = 300e6;

    // Allocated on first use: most peers never see a fault.
    private Dictionary<PeerId, History>? _histories;
    private Queue<PeerId>? _newlyDistrusted;

    /// <summary>The number of neighbours with faults.</summary>
    public int Count => _histories?.Count ?? 0;

    /// <summary>Returns a neighbour's score: 1 without faults, and near 0 with many faults and no successes.</summary>
    public double Of(in PeerId neighbour, Instant now) =>
        _histories is not null && _histories.TryGetValue(neighbour, out var history) ? history.At(now).Score : 1;

    /// <summary>Whether a neighbour's faults outweigh its successes plus <c>Credit</c>, so that this peer should not rely on it.</summary>
    public bool IsDistrusted(in PeerId neighbour, Instant now) => Of(neighbour, now) < 0.5;

    /// <summary>Records that a neighbour did what it had promised.</summary>
    public void RecordSuccess(in PeerId neighbour, Instant now)
    {
        if (_histories is not null && _histories.TryGetValue(neighbour, out var history))
            _histories[neighbour] = history.At(now) is var known && known.Successes < MaxSuccesses
                ? known with { Successes = known.Successes + 1 }
                : known;
    }

    /// <summary>Records that a neighbour has failed to do what it had promised.</summary>
    public void RecordFault(in PeerId neighbour, Instant now) => Add(neighbour, 1, now);

    /// <summary>Records that a neighbour has sent a message whose signature is wrong.</summary>
    public void RecordForgery(in PeerId neighbour, Instant now) => Add(neighbour, ForgeryWeight, now);

    /// <summary>Dequeues a neighbour that has become distrusted, so that it can be replaced.</summary>
    public bool TryTakeDistrusted(out PeerId neighbour)
    {
        neighbour = default;
        return _newlyDistrusted?.TryDequeue(out neighbour) == true;
    }

    private void Add(in PeerId neighbour, double weight, Instant now)
    {
        if (!isEnabled)
            return;

        _histories ??= [];
        if (_histories.TryGetValue(neighbour, out var history))
            history = history.At(now);
        else if (_histories.Count == MaxNeighbours)
            _histories.Remove(_histories.MaxBy(other => other.Value.At(now).Score).Key);

        var wasTrusted = !IsDistrusted(neighbour, now);
        _histories[neighbour] = history with { Faults = history.Faults + weight, Since = now };
        if (wasTrusted && IsDistrusted(neighbour, now) && (_newlyDistrusted ??= []).Count < MaxNeighbours)
            _newlyDistrusted.Enqueue(neighbour);
    }

    /// <summary>Successes and faults, which decay with a half-life of five minutes.</summary>
    private readonly record struct History(double Successes, double Faults, Instant Since)
    {
        public double Score => (Successes + Credit) / (Successes + Credit + Faults);

        public History At(Instant now)
        {
            var left = Math.Pow(0.5, (now.Micros - Since.Micros) / HalfLifeMicros);
            return new History(Successes * left, Faults * left, now);
        }
    }
}
