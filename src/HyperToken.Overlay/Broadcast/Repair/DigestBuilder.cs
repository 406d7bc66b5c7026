using System.Runtime.InteropServices;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Builds digests: lists messages by stream and sequence ranges. An instance is only working memory, so peers in one thread
/// share it. Every active peer builds a digest about twice a second.
/// </summary>
internal sealed class DigestBuilder
{
    private const double SpreadShare = 4;

    /// <summary>Messages of a stream whose ages differ by less than this share one entry.</summary>
    public static readonly TimeSpan LeastSpread = TimeSpan.FromSeconds(1);

    private readonly List<HeldMessage> _suitable = [];
    private readonly Dictionary<StreamId, int> _groups = [];
    private readonly List<int> _sizes = [];
    private readonly List<(int Group, HeldMessage Message)> _included = [];
    private readonly List<StreamRanges> _streams = [];
    private readonly List<SequenceRange> _ranges = [];
    private HeldMessage[] _sorted = [];

    /// <summary>
    /// Lists the messages at the indexes from <paramref name="first"/> to <paramref name="end"/>, exclusive, without those
    /// older than <paramref name="maxAge"/> or in a form that the <paramref name="contact"/> does not take.
    /// </summary>
    public StreamRanges[] Build(MessageRing window, int first, int end, TimeSpan maxAge, Instant now, Recipient? contact = null)
    {
        window.Collect(first, end, contact ?? PlanSet.All, _suitable);
        foreach (var message in _suitable)
        {
            if (message.AgeAt(now) < maxAge)
                Include(message);
        }

        return Build(now);
    }

    /// <summary>Lists the given messages.</summary>
    public StreamRanges[] Build(IReadOnlyList<HeldMessage> messages, Instant now)
    {
        for (var i = 0; i < messages.Count; i++)
            Include(messages[i]);

        return Build(now);
    }

    private StreamRanges[] Build(Instant now)
    {
        Sort();
        var start = 0;
        foreach (var size in _sizes)
        {
            Name(_sorted.AsSpan(start, size), now);
            start += size;
        }

        var streams = _streams.ToArray();
        Clear(start);
        return streams;
    }

    private void Include(HeldMessage message)
    {
        ref var group = ref CollectionsMarshal.GetValueRefOrAddDefault(_groups, message.Stream, out var isKnown);
        if (!isKnown)
        {
            group = _sizes.Count;
            _sizes.Add(0);
        }

        _sizes[group]++;
        _included.Add((group, message));
    }

    /// <summary>Groups the messages by stream. They arrive nearly in order, so few groups need sorting.</summary>
    private void Sort()
    {
        if (_sorted.Length < _included.Count)
            _sorted = new HeldMessage[Math.Max(_included.Count, 2 * _sorted.Length)];

        Span<int> next = _sizes.Count <= 256 ? stackalloc int[_sizes.Count] : new int[_sizes.Count];
        for (var group = 1; group < next.Length; group++)
            next[group] = next[group - 1] + _sizes[group - 1];

        foreach (var (group, message) in _included)
            _sorted[next[group]++] = message;

        var start = 0;
        foreach (var size in _sizes)
        {
            var ofStream = _sorted.AsSpan(start, size);
            if (!IsSorted(ofStream))
                ofStream.Sort(static (left, right) => left.Sequence.CompareTo(right.Sequence));

            start += size;
        }
    }

    private static bool IsSorted(ReadOnlySpan<HeldMessage> messages)
    {
        for (var i = 1; i < messages.Length; i++)
        {
            if (messages[i].Sequence < messages[i - 1].Sequence)
                return false;
        }

        return true;
    }

    /// <summary>Lists the messages of one stream, with a separate entry for each group of similar age.</summary>
    private void Name(ReadOnlySpan<HeldMessage> messages, Instant now)
    {
        if (messages.Length == 1)
        {
            var message = messages[0];
            _streams.Add(new StreamRanges(message.Stream, Millis(message.AgeAt(now).TotalMilliseconds), message.Alone));
            return;
        }

        var (youngest, oldest) = (double.MaxValue, 0.0);
        foreach (var message in messages)
        {
            var age = message.AgeAt(now).TotalMilliseconds;
            if (_ranges.Count > 0 && Math.Max(oldest, age) - Math.Min(youngest, age) > Math.Max(LeastSpread.TotalMilliseconds, Math.Min(youngest, age) / SpreadShare))
            {
                Close(messages[0].Stream, youngest, oldest);
                (youngest, oldest) = (double.MaxValue, 0);
            }

            (youngest, oldest) = (Math.Min(youngest, age), Math.Max(oldest, age));
            var range = message.Range;
            if (_ranges.Count > 0 && _ranges[^1].Last + 1 == range.First)
                _ranges[^1] = _ranges[^1] with { Last = range.Last };
            else
                _ranges.Add(range);
        }

        Close(messages[0].Stream, youngest, oldest);
    }

    private void Close(in StreamId stream, double youngest, double oldest)
    {
        var isSpread = oldest - youngest > LeastSpread.TotalMilliseconds;
        _streams.Add(new StreamRanges(stream, Millis(oldest), _ranges.ToArray()) { NewestAgeMillis = isSpread ? Millis(youngest) : 0 });
        _ranges.Clear();
    }

    private static uint Millis(double age) => (uint)Math.Clamp(age, 1, uint.MaxValue);

    private void Clear(int used)
    {
        _suitable.Clear();
        _groups.Clear();
        _sizes.Clear();
        _included.Clear();
        _streams.Clear();
        _sorted.AsSpan(0, used).Clear();
    }
}
