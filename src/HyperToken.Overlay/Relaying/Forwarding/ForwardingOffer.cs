namespace HyperToken.Overlay.Relaying;

/// <summary>The part in forwarding that a page has agreed to.</summary>
internal enum ForwardingOffer
{
    /// <summary>It gets everything from its relay, and no page is told to connect to it.</summary>
    None,

    /// <summary>It takes broadcasts from other pages.</summary>
    Receive,

    /// <summary>It also passes them on.</summary>
    Forward,
}
