using System.IO.Pipelines;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Links.Channels;

/// <summary>
/// One side of a connection that carries bytes in both directions, in order. It is bounded: a writer waits when the other side reads too slowly.
/// Its user reads and writes one operation at a time, and completes both pipes at the end.
/// </summary>
internal interface IByteChannel : IAttachment
{
    /// <summary>A name for the other side before its id is known, such as its address. For actors and logs.</summary>
    string RemoteName { get; }

    LinkTrust Trust => LinkTrust.None;

    /// <summary>The kind of the connection; null within a process.</summary>
    Carrier? Carrier => null;

    /// <summary>The bytes received so far, if the link has to find out by them whether the other side is still there; otherwise null.</summary>
    long? SignsOfLife => null;

    /// <summary>Brings what the other side writes.</summary>
    PipeReader Input { get; }

    /// <summary>Accepts what the other side is to read.</summary>
    PipeWriter Output { get; }

    /// <summary>The other side has said hello, so this peer has the link.</summary>
    void OnGreeted()
    {
    }

    /// <summary>Lets go of the connection after both pipes were completed.</summary>
    void Finish();
}
