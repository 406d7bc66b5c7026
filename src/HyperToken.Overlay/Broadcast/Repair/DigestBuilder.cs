using System.Runtime.InteropServices;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Builds digests: lists messages by stream and sequence ranges. An instance is only working memory, so peers in one thread
/// share it. Every active peer builds a digest about twice a second.
/// </summary>
internal sealed class DigestBuilder
{
    /// <summary>The ages in one entry may differ by the youngest age divided by this, or by <see cref="MinAgeSpread"/>.</summary>
    private const int AgeSpreadDivisor = 4;

    /// <summary>Messages of a stream whose ages differ by less than this share one entry.</summary>
    public static readonly TimeSpan MinAgeSpread = TimeSpan.FromSeconds(1);

    private readonly Dictionary<StreamId, int> _groups = [];
    private readonly List<int> _sizes = [];
    private readonly List<(int Group, int Position)> _included = [];
    private readonly List<StreamRanges> _streams = [];
    private readonly List<SequenceRange> _ranges = [];

    // The indexes of the included messages by stream and sequence, and their sequences.
    private int[] _sorted = [];
    private ulong[] _sequences = [];

    /// <summary>
    /// Lists the messages at the indexes from <paramref name="first"/> to <paramref name="end"/>, exclusive, without those
    /// of another age, and those that are not for the <paramref name="recipient"/>.
    /// </summary>
    public StreamRanges[] Build(
        MessageRing window, int first, int end, TimeSpan maxAge, Instant now, DigestRecipient recipient = default,
        TimeSpan minAge = default)
    {
        for (var position = first; position < end; position++)
        {
            ref readonly var message = ref window.EntryAt(position);
            if (message.MayListFor(recipient) && message.AgeAt(now) is var age && age >= minAge && age < maxAge)
                Include(message.Stream, position);
        }

        return Build(window, now);
    }

    /// <summary>Lists the messages at the given indexes.</summary>
    public StreamRanges[] Build(MessageRing window, IReadOnlyList<int> positions, Instant now)
    {
        foreach (var position in positions)
            Include(window.EntryAt(position).Stream, position);

        return Build(window, now);
    }

    private StreamRanges[] Build(MessageRing window, Instant now)
    {
        Sort(window);
        var start = 0;
        foreach (var size in _sizes)
        {
            AddStream(window, _sorted.AsSpan(start, size), now);
            start += size;
        }

        var streams = _streams.ToArray();
        Clear();
        return streams;
    }

    private void Include(in StreamId stream, int position)
    {
        ref var group = ref CollectionsMarshal.GetValueRefOrAddDefault(_groups, stream, out var isKnown);
        if (!isKnown)
        {
            group = _sizes.Count;
            _sizes.Add(0);
        }

        _sizes[group]++;
        _included.Add((group, position));
    }

    /// <summary>Groups the messages by stream. They arrive nearly in order, so few groups need sorting.</summary>
    private void Sort(MessageRing window)
    {
        if (_sorted.Length < _included.Count)
        {
            _sorted = new int[2 * _included.Count];
            _sequences = new ulong[2 * _included.Count];
        }

        Span<int> next = _sizes.Count <= 256 ? stackalloc int[_sizes.Count] : new int[_sizes.Count];
        for (var group = 1; group < next.Length; group++)
            next[group] = next[group - 1] + _sizes[group - 1];

        foreach (var (group, position) in _included)
        {
            var index = next[group]++;
            _sorted[index] = position;
            _sequences[index] = window.EntryAt(position).Range.First;
        }

        var start = 0;
        foreach (var size in _sizes)
        {
            if (!IsSorted(_sequences.AsSpan(start, size)))
                _sequences.AsSpan(start, size).Sort(_sorted.AsSpan(start, size));

            start += size;
        }
    }

    private static bool IsSorted(ReadOnlySpan<ulong> sequences)
    {
        for (var i = 1; i < sequences.Length; i++)
        {
            if (sequences[i] < sequences[i - 1])
                return false;
        }

        return true;
    }

    /// <summary>Lists the messages of one stream, with a separate entry for each group of similar age.</summary>
    private void AddStream(MessageRing window, ReadOnlySpan<int> positions, Instant now)
    {
        var first = 0;
        var youngest = long.MaxValue;
        var oldest = 0L;
        for (var i = 0; i < positions.Length; i++)
        {
            var age = window.EntryAt(positions[i]).AgeAt(now).Ticks;
            var newYoungest = Math.Min(youngest, age);
            var newOldest = Math.Max(oldest, age);
            if (i > first && newOldest - newYoungest > Math.Max(MinAgeSpread.Ticks, newYoungest / AgeSpreadDivisor))
            {
                AddEntry(window, positions[first..i], youngest, oldest);
                first = i;
                newYoungest = age;
                newOldest = age;
            }

            youngest = newYoungest;
            oldest = newOldest;
        }

        AddEntry(window, positions[first..], youngest, oldest);
    }

    private void AddEntry(MessageRing window, ReadOnlySpan<int> positions, long youngestTicks, long oldestTicks)
    {
        ref readonly var first = ref window.EntryAt(positions[0]);
        _streams.Add(
            new StreamRanges(first.Stream, Millis(oldestTicks), positions.Length == 1 ? first.RangeAsArray : RangesOf(window, positions))
            {
                NewestAgeMillis = oldestTicks - youngestTicks > MinAgeSpread.Ticks ? Millis(youngestTicks) : 0,
            });
    }

    private SequenceRange[] RangesOf(MessageRing window, ReadOnlySpan<int> positions)
    {
        _ranges.Clear();
        foreach (var position in positions)
        {
            var range = window.EntryAt(position).Range;
            if (_ranges.Count > 0 && _ranges[^1].Last + 1 == range.First)
                _ranges[^1] = _ranges[^1] with { Last = range.Last };
            else
                _ranges.Add(range);
        }

        return [.. _ranges];
    }

    private static uint Millis(long ticks) => (uint)Math.Clamp(ticks / TimeSpan.TicksPerMillisecond, 1, uint.MaxValue);

    private void Clear()
    {
        _groups.Clear();
        _sizes.Clear();
        _included.Clear();
        _streams.Clear();
    }
}
