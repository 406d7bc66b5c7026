namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>Whether a peer on a network signs its own messages and verifies received messages.</summary>
public enum SignaturePolicy
{
    /// <summary>Sign and verify. Reject unsigned messages, except among the members of a closed cluster.</summary>
    On = 0,

    /// <summary>Sign and verify every message before it is delivered, also in a closed cluster.</summary>
    Required,

    /// <summary>Neither sign nor verify, because all members of the network trust each other.</summary>
    Off,
}
