using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Builds and compares summaries. Nearly every digest only confirms that two peers agree, and with many publishers, a fingerprint takes a
/// ninth of the bytes of a name. An instance is only working memory, so peers in one thread share it.
/// </summary>
internal sealed class DigestSummarizer
{
    /// <summary>Bounds the work that one summary can cause.</summary>
    private const int MaxCompared = DigestSummary.MaxFingerprints * 3 / 2;

    private readonly List<byte> _bytes = [];
    private readonly Dictionary<int, bool> _isMatched = [];
    private readonly List<int> _omitted = [];

    /// <summary>Summarizes the messages that <see cref="DigestBuilder"/> would list.</summary>
    public DigestSummary Build(
        MessageRing window, int first, int end, TimeSpan maxAge, Instant now, DigestRecipient recipient, TimeSpan minAge, uint salt)
    {
        _bytes.Clear();
        for (var index = first; index < end; index++)
        {
            ref readonly var message = ref window.EntryAt(index);
            if (!message.MayListFor(recipient) || message.AgeAt(now) >= maxAge || message.AgeAt(now) < minAge)
                continue;

            var fingerprint = FingerprintOf(message, salt);
            _bytes.AddRange((byte)(fingerprint >> 16), (byte)(fingerprint >> 8), (byte)fingerprint);
        }

        return new DigestSummary(salt, _bytes.ToArray());
    }

    /// <summary>Compares a summary with the window.</summary>
    /// <param name="summary">The summary.</param>
    /// <param name="window">The messages that this peer has.</param>
    /// <param name="since">The summary should have the messages that arrived here from this time on.</param>
    /// <param name="until">The end of that period.</param>
    /// <param name="recipient">Only messages that may be listed for it count as missing.</param>
    /// <returns>
    /// Whether the summary has a message that the window lacks, and the ascending indexes of the messages that it should have but omits.
    /// The list is valid until the next call.
    /// </returns>
    public (bool HasUnknown, List<int> Omitted) Compare(
        DigestSummary summary, MessageRing window, Instant since, Instant until, DigestRecipient recipient)
    {
        _isMatched.Clear();
        _omitted.Clear();
        for (var rest = summary.Fingerprints.Span; !rest.IsEmpty; rest = rest[DigestSummary.FingerprintSize..])
            _isMatched[(rest[0] << 16) | (rest[1] << 8) | rest[2]] = false;

        var unknown = _isMatched.Count;
        for (var index = window.Count - 1; index >= Math.Max(0, window.Count - MaxCompared); index--)
        {
            ref readonly var message = ref window.EntryAt(index);
            if (unknown == 0 && message.ReceivedAt < since)
                break;

            var fingerprint = FingerprintOf(message, summary.Salt);
            if (_isMatched.TryGetValue(fingerprint, out var wasMatched))
            {
                _isMatched[fingerprint] = true;
                unknown = wasMatched ? unknown : unknown - 1;
            }
            else if (message.ReceivedAt >= since && message.ReceivedAt < until && message.MayListFor(recipient))
                _omitted.Add(index);
        }

        _omitted.Reverse();
        return (unknown > 0, _omitted);
    }

    /// <summary>A pack has the id of its last message, so the first sequence number tells the two apart.</summary>
    private static int FingerprintOf(in RingEntry message, uint salt) =>
        (int)(RandomSource.Mix(RandomSource.Mix(message.Id.High ^ salt) ^ message.Id.Low ^ message.Range.First) >> 40);
}
