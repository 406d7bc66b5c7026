using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Builds and compares summaries. Nearly every digest only confirms that two peers agree, and with many publishers, a fingerprint takes a
/// ninth of the bytes of a name. An instance is only working memory, so peers in one thread share it.
/// </summary>
internal sealed class DigestSummarizer
{
    /// <summary>Bounds the work that one summary can cause.</summary>
    private const int MaxCompared = 2 * DigestSummary.MaxFingerprints;

    private readonly List<byte> _bytes = [];
    private readonly HashSet<int> _unmatched = [];

    /// <summary>Summarizes the messages that <see cref="DigestBuilder"/> would list.</summary>
    public DigestSummary Build(MessageRing window, int first, int end, TimeSpan maxAge, Instant now, AcceptedForms accepted, uint salt)
    {
        _bytes.Clear();
        for (var index = first; index < end; index++)
        {
            ref readonly var message = ref window.EntryAt(index);
            if (!message.MaySendTo(accepted) || message.AgeAt(now) >= maxAge)
                continue;

            var fingerprint = FingerprintOf(message, salt);
            _bytes.AddRange((byte)(fingerprint >> 16), (byte)(fingerprint >> 8), (byte)fingerprint);
        }

        return new DigestSummary(salt, _bytes.ToArray());
    }

    /// <summary>Whether a summary has a message that the window lacks, or lacks one that it should have.</summary>
    /// <param name="summary">The summary.</param>
    /// <param name="window">The messages that this peer has.</param>
    /// <param name="since">The summary should have the messages that arrived here from this time on.</param>
    /// <param name="until">The end of that period.</param>
    /// <param name="accepted">The forms that the summary's sender accepts. Other messages do not count as missing.</param>
    public bool Differs(DigestSummary summary, MessageRing window, Instant since, Instant until, AcceptedForms accepted)
    {
        _unmatched.Clear();
        for (var rest = summary.Fingerprints.Span; !rest.IsEmpty; rest = rest[DigestSummary.FingerprintSize..])
            _unmatched.Add((rest[0] << 16) | (rest[1] << 8) | rest[2]);

        // Messages can share a fingerprint. A few of them then find theirs used up, which is no difference.
        var shared = (summary.Fingerprints.Length / DigestSummary.FingerprintSize) - _unmatched.Count;
        for (var index = window.Count - 1; index >= Math.Max(0, window.Count - MaxCompared); index--)
        {
            ref readonly var message = ref window.EntryAt(index);
            if (_unmatched.Count == 0 && message.ReceivedAt < since)
                break;

            var isExpected = message.ReceivedAt >= since && message.ReceivedAt < until && message.MaySendTo(accepted);
            if (!_unmatched.Remove(FingerprintOf(message, summary.Salt)) && isExpected && --shared < 0)
                return true;
        }

        return _unmatched.Count > 0;
    }

    /// <summary>A pack has the id of its last message, so the first sequence number tells the two apart.</summary>
    private static int FingerprintOf(in RingEntry message, uint salt) =>
        (int)(RandomSource.Mix(RandomSource.Mix(message.Id.High ^ salt) ^ message.Id.Low ^ message.Range.First) >> 40);
}
