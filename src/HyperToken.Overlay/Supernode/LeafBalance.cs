namespace HyperToken.Overlay.Supernode;

/// <summary>The rule by which leaves move to other supernodes, and by which supernodes know that a referral would be followed.</summary>
internal static class LeafBalance
{
    /// <summary>
    /// Whether a leaf should move between supernodes with these numbers of leaves. A move costs a handshake and a new locate record, and
    /// without a margin the leaves would never come to rest.
    /// </summary>
    public static bool IsWorthMoving(int from, int to) => from - to > Math.Max(2, from / 8);
}
