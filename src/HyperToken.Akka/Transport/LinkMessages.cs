using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport;

/// <summary>Bytes that came over a link.</summary>
internal sealed record FrameArrived(ILink Link, EncodedFrame Bytes) : IInternalMessage;

/// <summary>The frames from one read of a byte stream.</summary>
internal sealed record FramesArrived(ILink Link, EncodedFrame[] Frames) : IInternalMessage;

/// <summary>A byte stream has delivered a malformed frame, or the wrong first frame.</summary>
internal sealed record FrameRefused(ILink Link, FrameError Error) : IInternalMessage;

/// <summary>A link is open, and its other side is known. This arrives ahead of the link's frames.</summary>
internal sealed record LinkUp(ILink Link) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <summary>A link has closed. Frames that were in flight may still follow.</summary>
internal sealed record LinkDown(ILink Link, LinkCloseReason Reason) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
