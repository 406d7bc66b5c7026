using HyperToken.Overlay.Wire;

namespace HyperToken.Transport.ByteStreams;

/// <summary>The result of a read: a frame, or the end of the stream.</summary>
/// <param name="Frame">The frame; empty at the end.</param>
/// <param name="End">How the stream ended; null if there is a frame.</param>
internal readonly record struct FrameReadResult(EncodedFrame Frame, StreamEnd? End);

/// <summary>How a byte stream ended.</summary>
/// <param name="Reason">
/// The reason that the other side gave; <see cref="LinkCloseReason.Gone"/> if it gave none, or <see cref="LinkCloseReason.Faulty"/> if it
/// sent invalid bytes.
/// </param>
/// <param name="Error">The error in the received bytes, if any.</param>
/// <param name="IsAborted">Whether this side ended the stream.</param>
internal sealed record StreamEnd(LinkCloseReason Reason, FrameError Error = FrameError.None, bool IsAborted = false)
{
    public static readonly StreamEnd Aborted = new(LinkCloseReason.Gone, IsAborted: true);

    public static readonly StreamEnd Gone = new(LinkCloseReason.Gone);

    /// <summary>The other side's hello lacks a required ability.</summary>
    public static readonly StreamEnd Outdated = Faulty(FrameError.UnknownVersion);

    public static StreamEnd Faulty(FrameError error) => new(LinkCloseReason.Faulty, error);
}
