namespace HyperToken.Transport;

/// <summary>A link or byte stream between two peers. It must not outlive either peer.</summary>
internal interface IPeerConnection
{
    /// <summary>Closes the connection for both sides. A second call does nothing.</summary>
    void Close(LinkCloseReason reason);

    /// <summary>Sends this peer's changed contact record to the other side, unless that side reads it directly.</summary>
    void OnOwnContactChanged()
    {
    }
}
