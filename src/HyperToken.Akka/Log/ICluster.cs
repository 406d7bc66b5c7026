namespace HyperToken.Log;

/// <summary>The cluster around a peer, whose members keep each other's cursors. Any thread may call it.</summary>
internal interface ICluster
{
    /// <summary>This node's address, without the UID that changes at each start.</summary>
    string Self { get; }

    /// <summary>Returns the addresses of the other members, or null while this node is not a member.</summary>
    IReadOnlyList<string>? OtherMembers();

    /// <summary>Returns the node in a peer's address, or null.</summary>
    string? NodeIn(string peerAddress);
}
