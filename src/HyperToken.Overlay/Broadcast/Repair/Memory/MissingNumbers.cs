using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>The span of one stream that the <see cref="LossDetector"/> waits for. The memory knows which of its numbers arrived.</summary>
internal sealed class MissingNumbers(StreamId stream, MessageMemory memory)
{
    public const int ChecksPerWindow = 16;

    // Ascending. Each has the deadline for the numbers up to Last.
    private readonly List<(ulong Last, Instant DueAt)> _marks = [];
    private Instant _nextMarkAt;
    private ulong _first;
    private ulong _lastLost;
    private (PeerId By, SequenceRange Numbers, Instant Until)? _listed;
    private BroadcastsLost? _unreported;

    public PeerId? Origin { get; set; }

    public bool HasLost => _lastLost > 0;

    public bool IsWaiting => _marks.Count > 0 && IsAnyMissing(_first, _marks[^1].Last);

    /// <summary>Whether a number has been missing since that time, and no earlier one has arrived meanwhile.</summary>
    public bool IsStalledSince(Instant time) => _marks.Exists(mark => mark.DueAt <= time + memory.Keeps && IsAnyMissing(_first, mark.Last));

    public bool IsSettled(Instant now) =>
        !IsWaiting && !(_listed is var (_, numbers, until) && now < until && IsAnyMissing(numbers.First, numbers.Last));

    public void Expect(SequenceRange numbers, Instant now)
    {
        if (numbers.Last <= _lastLost)
            return;

        _first = Math.Max(_lastLost + 1, _marks.Count == 0 ? numbers.First : Math.Min(_first, numbers.First));
        if (_marks.Count > 0 && numbers.Last <= _marks[^1].Last)
            return;

        if (_marks.Count > 0 && (now < _nextMarkAt || _marks.Count == 2 * ChecksPerWindow))
            _marks.RemoveAt(_marks.Count - 1);
        else
            _nextMarkAt = now + (memory.Keeps / ChecksPerWindow);

        _marks.Add((numbers.Last, now + memory.Keeps));
    }

    /// <summary>Returns the numbers that another contact has listed too, if any. Digests are unsigned, so one may be a lie.</summary>
    public SequenceRange? Corroborate(SequenceRange numbers, in PeerId by, Instant now)
    {
        var (witness, listed, _) = _listed ?? (by, numbers, now);
        if (witness == by)
        {
            _listed = (by, new(Math.Min(listed.First, numbers.First), Math.Max(listed.Last, numbers.Last)), now + memory.Keeps);
            return null;
        }

        if (numbers.Last > listed.Last)
            _listed = (by, numbers, now + memory.Keeps);

        var both = new SequenceRange(Math.Max(listed.First, numbers.First), Math.Min(listed.Last, numbers.Last));
        return both.First <= both.Last ? both : null;
    }

    /// <summary>A message or one of its chunks has arrived, so it and later ones may still be queued for a slow line.</summary>
    public void OnProgress(ulong number, Instant now)
    {
        foreach (ref var mark in CollectionsMarshal.AsSpan(_marks))
        {
            if (mark.Last >= number)
                mark.DueAt = now + memory.Keeps;
        }
    }

    /// <summary>Counts the expected numbers up to <paramref name="last"/> as lost, unless they have arrived.</summary>
    public void GiveUp(ulong last)
    {
        while (_marks.Count > 0 && memory.TryNextMissing(stream, _first, Math.Min(last, _marks[^1].Last), onlyLater: false, out var lost))
        {
            var count = (_unreported?.Count ?? 0) + (long)(lost.Last - lost.First + 1);
            _unreported = new BroadcastsLost(Origin, _unreported?.First ?? lost.First, lost.Last, count);
            _lastLost = lost.Last;
            _first = lost.Last + 1;
        }

        _marks.RemoveAll(mark => mark.Last <= last);
    }

    /// <summary>Returns the losses since the last call, or null.</summary>
    public BroadcastsLost? TakeLost(Instant now)
    {
        while (_marks.Count > 0 && _marks[0].DueAt <= now)
            GiveUp(_marks[0].Last);

        var lost = _unreported;
        _unreported = null;
        return lost;
    }

    private bool IsAnyMissing(ulong first, ulong last) => memory.TryNextMissing(stream, first, last, onlyLater: false, out _);
}
