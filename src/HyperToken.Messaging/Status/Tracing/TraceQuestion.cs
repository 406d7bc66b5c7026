using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Status;

/// <summary>A status request that asks each peer how the request itself has reached it.</summary>
internal sealed record TraceQuestion(StatusQuestion Status)
{
    /// <summary>
    /// A large network is sampled by a range of ids: those that share this many bits with the request's number. A random sample would lack
    /// most parents, whereas a range is one branch of the tree.
    /// </summary>
    private int SampleBits => (int)Math.Min(64, Math.Ceiling(-Math.Log2(Status.Share)));

    public bool IsSample => Status.Share < 1;

    public static TraceQuestion? TryRead(EnvelopeBody broadcast) =>
        NodeStatus.TryReadPayload(broadcast)?.Asked is { IsTrace: true } ? new(StatusQuestion.TryRead(broadcast)!) : null;

    /// <summary>Whether a peer should respond, because it is in the sample or on the way to it.</summary>
    public bool IsFor(HopReport hop) => LeadsToSample(new TracedCopy(hop.Peer, hop.Arrival?.Height ?? 0)) || hop.Sent.Any(LeadsToSample);

    public bool LeadsToSample(TracedCopy copy) => copy.BitsSharedWith(Status.Number) >= Math.Min(SampleBits, copy.SubtreeBits);

    public byte[] ToPayload() => new StatusPayload { Asked = new StatusAsked(Status.ToWire()) { IsTrace = true } }.ToByteArray();
}
