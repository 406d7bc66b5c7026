namespace HyperToken.Overlay.Broadcast;

/// <summary>How far a link vouches for the bytes of its other side.</summary>
internal enum LinkTrust
{
    /// <summary>Somebody on the way may have changed them.</summary>
    None,

    /// <summary>They come from the holder of the other side's key, who may be hostile.</summary>
    Key,

    /// <summary>They come from a member of this node's cluster, who could send it any message anyway.</summary>
    Cluster,
}
