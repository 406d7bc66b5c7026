using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Checks that the numbers in a frame of the supernode protocol are plausible. The codec refuses such frames already, but not every frame
/// passes through it. A score that is not a number would break every comparison of scores.
/// </summary>
internal static class RoleFrames
{
    public static bool IsPlausible(Frame frame) => frame switch
    {
        RegisterFrame register => SupernodeFrameCodec.IsScore(register.Score),
        CandidateFrame candidate => SupernodeFrameCodec.IsScore(candidate.Score),
        AnnounceFrame announce => SupernodeFrameCodec.IsScore(announce.Score)
            && AreCounts(announce.PrimaryLeaves, announce.StandbyLeaves)
            && announce.Supernodes >= 0,
        RegisteredFrame registered => AreCounts(registered.PrimaryLeaves, registered.StandbyLeaves)
            && registered.NetworkSize >= 0
            && registered.Others.Count <= SupernodeFrameCodec.MaxReferrals
            && registered.Others.All(other => AreCounts(other.PrimaryLeaves, other.StandbyLeaves))
            && (registered.Rival is null || SupernodeFrameCodec.IsScore(registered.Rival.Score)),
        _ => true,
    };

    private static bool AreCounts(int primaryLeaves, int standbyLeaves) =>
        primaryLeaves is >= 0 and <= SupernodeFrameCodec.MaxLeaves && standbyLeaves is >= 0 and <= SupernodeFrameCodec.MaxLeaves;
}
