using System.Numerics;
using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Status;

/// <summary>Tells how a broadcast has passed one peer.</summary>
/// <param name="Peer">The <see cref="PeerId.Prefix"/> of its id.</param>
/// <param name="Name">Its name in <c>status</c>.</param>
internal sealed record HopReport(ulong Peer, string Name)
{
    public const int MaxSent = 256;

    /// <summary>The sender of its first copy. Null at the origin.</summary>
    public TracedCopy? Arrival { get; init; }

    public bool IsRepair { get; init; }

    /// <summary>Whether the broadcast is in a channel that the peer only carries for leaves.</summary>
    public bool IsCarrier { get; init; }

    public int Hops { get; init; }

    /// <summary>The time of arrival in microseconds since 1970, by its own clock.</summary>
    public long? AtMicros { get; init; }

    public IReadOnlyList<TracedCopy> Sent { get; init; } = [];

    /// <summary>The time from the broadcast's start until the origin had this report; null if it did not travel.</summary>
    public double? AnswerMs { get; init; }

    /// <summary>Parses a response to a trace. Returns null for any other message.</summary>
    public static HopReport? TryRead(EnvelopeBody message)
    {
        if (NodeStatus.TryReadPayload(message)?.Hop is not { } wire)
            return null;

        return new HopReport(message.Origin.Prefix, NodeStatus.Truncate(wire.Name))
        {
            Arrival = wire.Arrival is null ? null : TracedCopy.Of(wire.Arrival),
            IsRepair = wire.IsRepair,
            IsCarrier = wire.IsCarrier,
            Hops = byte.CreateSaturating(wire.Hops),
            AtMicros = wire.AtMicros,
            Sent = [.. wire.Sent.Take(MaxSent).Select(TracedCopy.Of)],
        };
    }

    public byte[] ToPayload(ulong question)
    {
        var wire = new StatusHop
        {
            Number = question,
            Name = NodeStatus.Truncate(Name),
            Arrival = Arrival?.ToWire(),
            IsRepair = IsRepair,
            IsCarrier = IsCarrier,
            Hops = (uint)Hops,
            AtMicros = AtMicros ?? 0,
            Sent = { Sent.Select(copy => copy.ToWire()) },
        };
        return new StatusPayload { Hop = wire }.ToByteArray();
    }
}

/// <summary>One copy of a broadcast, as the peer at one end of its link has seen it.</summary>
/// <param name="Peer">The peer at the other end.</param>
/// <param name="Height">The height of the subtree that the receiver should serve, or 0.</param>
internal readonly record struct TracedCopy(ulong Peer, int Height)
{
    /// <summary>The number of leading bits that all ids in the subtree have in common.</summary>
    public int SubtreeBits => PeerId.Bits - Height;

    public static TracedCopy Of(StatusCopy wire) => new(wire.Peer, (int)Math.Min(wire.Height, PeerId.Bits));

    public int BitsSharedWith(ulong other) => BitOperations.LeadingZeroCount(Peer ^ other);

    public StatusCopy ToWire() => new() { Peer = Peer, Height = (uint)Height };
}
