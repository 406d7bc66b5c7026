using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Tracks the recent failure rate of queries, and derives Kademlia's k (the number of closest contacts to query) and α (the number of
/// parallel queries) from it. Both grow so that a lookup can expect as many responses as in a network without failures.
/// </summary>
/// <remarks>
/// Buckets and results keep their size: the tree plan infers from a bucket that is not full that it knows all peers in that range.
/// </remarks>
internal sealed class LookupConditions(KademliaSettings settings)
{
    /// <summary>The maximum factor for k and α. A response contains at most 2k contacts.</summary>
    private const double MaxFactor = 2;

    /// <summary>The weight of the history in the moving average, in queried contacts. This is about one lookup.</summary>
    private const double HistoryWeight = 20;

    /// <summary>For how many lookups <see cref="IsLossy"/> stays true. Filling a routing table takes about half as many.</summary>
    private const int LossMemory = 128;

    private double _failedShare;
    private int _lossyLookupsLeft;

    /// <summary>Whether a silent contact has recently turned out to be alive, so that retrying a query is worth it.</summary>
    public bool IsLossy => _lossyLookupsLeft > 0;

    /// <summary>The number of queries to keep in flight.</summary>
    public int Alpha => settings.AdaptsAlpha ? ScaleForFailures(settings.Alpha) : settings.Alpha;

    /// <summary>Returns how many contacts a lookup queries beyond the closest <paramref name="width"/>, because some will fail.</summary>
    public int SparesFor(int width) => settings.AdaptsK ? ScaleForFailures(width) - width : 0;

    /// <summary>Records a frame from a contact whose last exchange had failed.</summary>
    public void OnSuspectResponded() => _lossyLookupsLeft = LossMemory;

    public void OnLookupCompleted(LookupResult result)
    {
        _failedShare = ((HistoryWeight * _failedShare) + result.Failures) / (HistoryWeight + result.Queries - result.RetriedQueries);
        _lossyLookupsLeft = result.HasLateAnswers ? LossMemory : Math.Max(0, _lossyLookupsLeft - 1);
    }

    private int ScaleForFailures(int usual) => (int)Math.Round(usual / Math.Max(1 - _failedShare, 1 / MaxFactor));
}
