using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A page in a <see cref="ForwardingRoom"/>. Its fault outlasts its connections.</summary>
internal sealed class VirtualVisitor
{
    public VirtualVisitor(ForwardingRoom room, RelayMachine relay, RoomJoinOptions wish, ForwardingRole offer) => Page = new VirtualPage(
        room.Network, relay, wish, new ClientTraits { Forwarding = offer }, page => Socket = new VirtualForwarder(room, this, page));

    public VirtualPage Page { get; }

    public VirtualForwarder Socket { get; private set; } = null!;

    public PageFault Fault { get; set; }

    /// <summary>The number of signals received from other pages.</summary>
    public int Signals { get; set; }

    public VirtualVisitor? Parent => Socket.Uplink?.Parent?.Visitor;

    public bool IsForwarder => Socket.Children.Any();
}

public enum PageFault
{
    None,
    Stalls,
    Corrupts,
    Unreachable,

    /// <summary>The page reports that each parent has changed a payload.</summary>
    Accuses,
    NeverConfirms,
}
