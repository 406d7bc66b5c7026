using System.IO.Pipelines;
using System.Net;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Transport.ByteStreams;

/// <summary>
/// One side of a connection that carries bytes in both directions, in order. It is bounded: a writer waits when the other side reads too
/// slowly. Its user reads and writes one operation at a time, and completes both pipes at the end.
/// </summary>
internal interface IByteStream : IPeerConnection
{
    /// <summary>A name for the other side before its id is known, such as its address. For actors and logs.</summary>
    string RemoteName { get; }

    /// <summary>The IP address and port of the other side, if they are known.</summary>
    IPEndPoint? RemoteEndPoint => null;

    LinkTrust Trust => LinkTrust.None;

    /// <summary>The kind of the connection; null within a process.</summary>
    Medium? Medium => null;

    /// <summary>The number of bytes received so far, for the link's keep-alive; null if the stream needs none.</summary>
    long? BytesReceived => null;

    /// <summary>The bytes from the other side.</summary>
    PipeReader Input { get; }

    /// <summary>The bytes for the other side.</summary>
    PipeWriter Output { get; }

    /// <summary>Called when the other side's hello (its first frame) has arrived and the link is up.</summary>
    void OnHelloReceived()
    {
    }

    /// <summary>Releases the connection after both pipes were completed.</summary>
    void ReleaseConnection();
}
