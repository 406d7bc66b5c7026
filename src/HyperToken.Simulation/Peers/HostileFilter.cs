using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Peers;

/// <summary>
/// Makes one peer hostile by altering the frames that its honest protocol receives and sends. Unless the peer misbehaves only in lookups,
/// the protocol receives each arriving broadcast with an empty subtree, so it forwards nothing. It still lists the message in digests, but
/// other peers request it in vain.
/// </summary>
internal sealed class HostileFilter
{
    /// <summary>The time by which hostile peers delay broadcasts.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private readonly HostilePeers _all;
    private readonly Contact _self;
    private readonly HostileConduct _withBroadcasts;
    private readonly bool _lies;

    // Remembered from the last incoming frames, to forge the replies to them.
    private PeerId _lookupTarget;
    private int _contactsWanted;
    private ushort _requestedHeight;

    public HostileFilter(HostilePeers all, Contact self, (HostileConduct WithBroadcasts, bool Lies) conduct)
    {
        _all = all;
        _self = self;
        (_withBroadcasts, _lies) = conduct;
    }

    private bool ForwardsHonestly => _withBroadcasts == 0;

    /// <summary>Whether this peer forwards a frame after <see cref="Delay"/>.</summary>
    public bool Delays(Frame frame) =>
        _withBroadcasts == HostileConduct.Delay && frame.Payload is { Header: { Plan: not BroadcastPlan.Repair, Height: > 0 } };

    /// <summary>Returns the frame that the honest protocol receives instead.</summary>
    public Frame FilterIncoming(Frame frame)
    {
        switch (frame)
        {
            case ChannelFrame channel:
                return channel with { Content = FilterIncoming(channel.Content) };
            case FindNodeFrame find:
                _lookupTarget = find.Target;
                _contactsWanted = find.Count;
                return frame;
            case ServeFrame serve:
                _requestedHeight = (ushort)(PeerId.Bits - serve.Length);
                return frame;
            case BroadcastFrame broadcast when !ForwardsHonestly:
                _requestedHeight = broadcast.Header.Height;
                return broadcast with { Header = broadcast.Header with { Height = 0 } };
            default:
                return frame;
        }
    }

    /// <summary>Returns what the peer sends in place of a frame, or null if it sends nothing.</summary>
    public Frame? FilterOutgoing(Frame frame) => frame switch
    {
        FindNodeReplyFrame reply when _lies => reply with { Contacts = _all.ClosestTo(_lookupTarget, _contactsWanted, _self.Id) },
        ChannelFrame channel => FilterOutgoing(channel.Content) is { } content ? channel with { Content = content } : null,
        VisitFrame { Path.Count: > 0 } when _lies => null,
        VisitReplyFrame reply when _lies => reply with { Participants = [] },
        GreetingReplyFrame when _lies => new GreetingReplyFrame([]),
        _ when ForwardsHonestly => frame,
        AckFrame or HaveFrame or WantFrame when _withBroadcasts == HostileConduct.Drop => null,
        AckFrame ack => ack with { Height = _requestedHeight },
        HaveFrame have => have with { Served = PeerId.Bits },
        BroadcastFrame { Header.Plan: BroadcastPlan.Repair } => null,
        BroadcastFrame or OfferFrame or ServeFrame when _withBroadcasts != HostileConduct.Delay => null,
        _ => frame,
    };
}

/// <summary>Reminds a hostile peer to forward a broadcast that it has delayed.</summary>
/// <param name="Frame">The frame as it arrived.</param>
internal sealed record DelayedBroadcast(Frame Frame);
