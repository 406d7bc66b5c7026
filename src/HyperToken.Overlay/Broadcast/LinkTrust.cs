namespace HyperToken.Overlay.Broadcast;

/// <summary>How far a link authenticates the frames that arrive over it.</summary>
internal enum LinkTrust
{
    /// <summary>An attacker on the path may have modified the frames.</summary>
    None,

    /// <summary>The frames come from the holder of the other side's key, who may be hostile.</summary>
    Authenticated,

    /// <summary>The frames come from a member of this node's cluster, which could send this node any message anyway.</summary>
    Cluster,
}
