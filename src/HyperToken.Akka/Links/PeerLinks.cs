using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Seeds;

namespace HyperToken.Links;

/// <summary>
/// Sends the frames of a peer's actor, and keeps the number of links within the budget. Direct links, to peers of the same process, are opened
/// and closed here at once: a lookup asks many peers that it has no link to. The transport opens and closes all others.
/// </summary>
/// <param name="blueprint">What the peer is made from.</param>
/// <param name="book">The links in use.</param>
/// <param name="self">The peer's side of direct links.</param>
/// <param name="transport">The transport's actor.</param>
/// <param name="output">Hears of links that open or close, and of frames that could not be sent.</param>
internal sealed class PeerLinks(PeerBlueprint blueprint, LinkBook book, InProcessEndpoint self, IActorRef transport, IPeerOutput output)
{
    /// <summary>Whether the peer has left: it opens no more links.</summary>
    public bool HasLeft { get; set; }

    /// <summary>Sends a frame, over a new link if there is none.</summary>
    public void Send(Contact to, Frame frame, Instant now)
    {
        if (book.Send(to.Id, frame, now))
            return;

        if (IsDirect(to))
            Open(to, frame, now);
        else
            transport.Tell(new TransportActor.SendOverNewLink(to, frame));
    }

    /// <summary>Does what a signal to the links asks for.</summary>
    public void Handle(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case LinkWanted { Contact: var contact } when IsDirect(contact):
                if (book.Find(contact.Id) is not { IsOpen: true })
                    Open(contact, frame: null, now);
                break;
            case LinkUnwanted { Contact: var contact } when book.Find(contact.Id) is InProcessLink link:
                Close(link, LinkCloseReason.Excess);
                break;
            default:
                transport.Tell(new SignalMessage(signal));
                break;
        }
    }

    /// <summary>Uses a link that this peer or its transport has opened.</summary>
    public void Adopt(ILink link, Instant now)
    {
        if (book.Adopt(link))
            Opened(link, now);
    }

    /// <summary>Uses a link over which a frame has arrived, unless another one to the same peer is in use.</summary>
    public void AdoptIfNeeded(ILink link, Instant now)
    {
        if (book.AdoptIfNeeded(link))
            Opened(link, now);
    }

    /// <summary>Closes a link because the other side sent something that this peer cannot understand.</summary>
    public void CloseFaulty(ILink link)
    {
        if (link is InProcessLink)
            Close(link, LinkCloseReason.Faulty);
        else
            transport.Tell(new TransportActor.CloseFaulty((StreamLink)link));
    }

    /// <summary>The other side has closed a direct link, or it has overflowed.</summary>
    public void Closed(ILink link, LinkCloseReason reason) =>
        output.Signal(new LinkClosed(link.Remote, Lost: reason is LinkCloseReason.Gone or LinkCloseReason.Overflow));

    private bool IsDirect(Contact contact) =>
        blueprint.Settings.Link.Kind == LinkKind.Direct && !PeerAddress.IsOfNetwork(contact.Address);

    private void Open(Contact to, Frame? frame, Instant now)
    {
        EncodedFrame? first = frame is null ? null : FrameCodec.Encode(frame) with { Decoded = frame };
        if (!HasLeft && blueprint.Network.TryDial(self, to.Id, blueprint.Settings.Link, first, now, out var link))
            Adopt(link, now);
        else
            output.Signal(new SendFailed(to, frame));
    }

    private void Opened(ILink link, Instant now)
    {
        link.Used(now);
        output.Signal(new LinkOpened(link.Remote));
        if (book.Count <= blueprint.Settings.MaxLinks)
            return;

        var memory = blueprint.Memory;
        foreach (var contact in LinkBudget.ExcessBeside(link.Remote.Id, book.LastUses, blueprint.Settings.MaxLinks, memory.Table, memory.Role))
            Handle(new LinkUnwanted(contact), now);
    }

    private void Close(ILink link, LinkCloseReason reason)
    {
        link.Close(reason);
        output.Signal(new LinkClosed(link.Remote, Lost: false));
    }
}
