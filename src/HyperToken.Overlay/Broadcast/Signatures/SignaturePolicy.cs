namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>Whether a peer on a network signs its own messages and verifies received messages.</summary>
public enum SignaturePolicy
{
    /// <summary>
    /// Sign and verify. Accept unsigned messages from unknown peers and from peers that do not sign, such as version 0.1.
    /// </summary>
    On = 0,

    /// <summary>Sign and verify. Reject all unsigned messages.</summary>
    Required,

    /// <summary>Neither sign nor verify, because all members of the network trust each other.</summary>
    Off,
}
