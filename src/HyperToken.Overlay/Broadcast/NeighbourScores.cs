using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Scores neighbours by their faults, weighed against their successes since. Scores are never shared, so no peer can slander another.
/// Neighbours without a fault take no memory, and faults decay within minutes.
/// </summary>
/// <param name="isKept">Whether faults count.</param>
internal sealed class NeighbourScores(bool isKept = true)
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
    private const double MaxGood = 8;

    private const double HalfLifeMicros = 300e6;

    // Allocated on first use: most peers never see a fault.
    private Dictionary<PeerId, Deeds>? _deeds;
    private Queue<PeerId>? _fallen;

    /// <summary>The number of neighbours with faults.</summary>
    public int Count => _deeds?.Count ?? 0;

    /// <summary>Returns a neighbour's score: 1 without faults, and near 0 with many faults and no successes.</summary>
    public double Of(in PeerId neighbour, Instant now) =>
        _deeds is not null && _deeds.TryGetValue(neighbour, out var deeds) ? deeds.At(now).Score : 1;

    /// <summary>Whether a neighbour's faults outweigh its successes, so that this peer should not rely on it.</summary>
    public bool IsDistrusted(in PeerId neighbour, Instant now) => Of(neighbour, now) < 0.5;

    /// <summary>Records that a neighbour did what it had promised.</summary>
    public void Kept(in PeerId neighbour, Instant now)
    {
        if (_deeds is not null && _deeds.TryGetValue(neighbour, out var deeds))
            _deeds[neighbour] = deeds.At(now) is var known && known.Good < MaxGood ? known with { Good = known.Good + 1 } : known;
    }

    /// <summary>Records that a neighbour has failed to do what it had promised.</summary>
    public void Broke(in PeerId neighbour, Instant now) => Add(neighbour, 1, now);

    /// <summary>Records that a neighbour has sent a message whose signature is wrong.</summary>
    public void Forged(in PeerId neighbour, Instant now) => Add(neighbour, ForgeryWeight, now);

    /// <summary>Dequeues a neighbour that has become distrusted, so that it can be replaced.</summary>
    public bool TryTakeFallen(out PeerId neighbour)
    {
        neighbour = default;
        return _fallen?.TryDequeue(out neighbour) == true;
    }

    private void Add(in PeerId neighbour, double bad, Instant now)
    {
        if (!isKept)
            return;

        _deeds ??= [];
        if (_deeds.TryGetValue(neighbour, out var deeds))
            deeds = deeds.At(now);
        else if (_deeds.Count == MaxNeighbours)
            _deeds.Remove(_deeds.MaxBy(other => other.Value.At(now).Score).Key);

        var wasTrusted = !IsDistrusted(neighbour, now);
        _deeds[neighbour] = deeds with { Bad = deeds.Bad + bad, Since = now };
        if (wasTrusted && IsDistrusted(neighbour, now) && (_fallen ??= []).Count < MaxNeighbours)
            _fallen.Enqueue(neighbour);
    }

    /// <summary>Successes and faults, which decay with a half-life of five minutes.</summary>
    private readonly record struct Deeds(double Good, double Bad, Instant Since)
    {
        public double Score => (Good + Credit) / (Good + Credit + Bad);

        public Deeds At(Instant now)
        {
            var left = Math.Pow(0.5, (now.Micros - Since.Micros) / HalfLifeMicros);
            return new Deeds(Good * left, Bad * left, now);
        }
    }
}
