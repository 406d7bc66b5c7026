using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Status;

/// <summary>The channels in a <see cref="NodeStatus"/>. Any peer may ask for it, so it has no names.</summary>
/// <param name="Joined">Those that the peer is a member of, for its application or for a relay's pages.</param>
/// <param name="Carried">Those that it carries for leaves.</param>
/// <param name="Kept">Those whose keeper it is.</param>
/// <param name="Bytes">The memory that their messages take.</param>
internal sealed record ChannelCounts(int Joined, int Carried, int Kept, long Bytes)
{
    public static ChannelCounts? Read(StatusChannels? wire) => wire is null
        ? null
        : new ChannelCounts(
            int.CreateSaturating(wire.Joined),
            int.CreateSaturating(wire.Carried),
            int.CreateSaturating(wire.Kept),
            long.CreateSaturating(wire.Bytes));

    public StatusChannels ToWire() => new() { Joined = (uint)Joined, Carried = (uint)Carried, Kept = (uint)Kept, Bytes = (ulong)Bytes };
}
