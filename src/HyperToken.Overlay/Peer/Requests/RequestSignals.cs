using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Peer;

/// <summary>A direct message with a <see cref="RequestHeader"/> has arrived.</summary>
internal sealed record RequestPartArrived(EnvelopeBody Message) : PeerSignal;

/// <summary>Another peer asks this one. The host has to call <see cref="RequestExchange.Respond"/> once, however late.</summary>
internal sealed record RequestReceived(EnvelopeBody Request) : PeerSignal
{
    /// <summary>How long the other peer waits.</summary>
    public TimeSpan Timeout => RequestExchange.TimeoutOf(Request);
}

/// <summary>A request of this peer has ended.</summary>
/// <param name="Id">The request.</param>
/// <param name="Failure">Null if it was answered.</param>
/// <param name="Payload">The answer, or the other peer's reason for <see cref="RequestFailure.Failed"/>.</param>
internal sealed record RequestCompleted(MessageId Id, RequestFailure? Failure, ReadOnlyMemory<byte> Payload = default) : PeerSignal;
