using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The versions that this peer has sent without a verdict. A few keepers may have them, and the next put may meet none of those. It still
/// has to replace and outlive them.
/// </summary>
internal sealed class UndecidedPuts
{
    private const int MaxCount = 256;

    /// <summary>The oldest comes first.</summary>
    private readonly OrderedDictionary<PeerId, Claim> _versions = [];

    public void OnBeginning(NamedRecordRequest put)
    {
        if (_versions.TryGetValue(put.Key, out var earlier))
            put.Learn(earlier);
    }

    public void OnEnded(Claim signed, ClaimVerdict verdict)
    {
        _versions.Remove(signed.Key);
        if (verdict == ClaimVerdict.Undecided)
            _versions.Add(signed.Key, signed);
        if (_versions.Count > MaxCount)
            _versions.RemoveAt(0);
    }
}
