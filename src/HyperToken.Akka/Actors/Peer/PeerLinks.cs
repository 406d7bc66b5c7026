using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// Decides which links a peer uses, records them in its <see cref="LinkBook"/>, and enforces the link limit. It opens direct links within
/// the process synchronously, because a lookup queries many peers without a link. The transport opens all other links.
/// </summary>
/// <param name="settings">The peer's settings.</param>
/// <param name="network">Connects the peers of this actor system.</param>
/// <param name="protocols">Are notified of every change of a link.</param>
/// <param name="reachability">Dials back, and reports the peer's address.</param>
/// <param name="book">The links in use.</param>
/// <param name="peer">Knows which links are needed, and which addresses may be dialled.</param>
/// <param name="self">The peer's side of direct links.</param>
/// <param name="transport">The transport's actor.</param>
/// <param name="output">Is notified of opened and closed links, and of frames that could not be sent.</param>
/// <param name="limitLog">Warns of two peers with one key, and of links without encryption.</param>
/// <param name="log">The peer's logger.</param>
internal sealed class PeerLinks(
    HyperTokenSettings settings,
    InProcessNetwork network,
    PeerProtocols protocols,
    ReachabilityHost reachability,
    LinkBook book,
    PeerComponent peer,
    InProcessEndpoint self,
    IActorRef transport,
    IPeerOutput output,
    LimitLog limitLog,
    ILoggingAdapter log)
{
    /// <summary>The links that were open during a long sleep. Their last frames may come after they have closed.</summary>
    private ConditionalWeakTable<ILink, object?>? _sleptThrough;

    /// <summary>Whether the peer has left: it opens no more links.</summary>
    public bool HasLeft { get; set; }

    /// <summary>Sends a frame, over a new link if there is none.</summary>
    public void Send(Contact to, Frame frame, Instant now)
    {
        // A direct message that is alone has nothing to share a write with.
        var isAlone = frame is RouteFrame && peer.Features.DirectRouter.Count == 1;
        if (!(isAlone ? book.TrySendInline(to.Id, frame, now) : book.TrySendReusingEncoding(to.Id, frame, now)))
            Open(to, frame, now);
    }

    public void Handle(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case LinkWanted { Contact: var contact } when book.Find(contact.Id) is not { IsOpen: true }:
                Open(contact, frame: null, now);
                break;
            case LinkUnwanted { Contact: var contact } when book.Find(contact.Id) is { } link:
                Close(link, LinkCloseReason.Normal);
                break;
            case DialBackWanted wanted:
                reachability.DialBack(wanted, book.Find(wanted.Asker.Id));
                break;
            case AddressFound found:
                reachability.OnAddressFound(found);
                break;
            case LocalAddressLost:
                Array.ForEach(NetworkLinks(), link => Close(link, LinkCloseReason.Gone));
                break;
            case ReachabilityMeasured measured:
                reachability.OnMeasured(measured);
                break;
            case SendQueuesWanted request:
                // Skip in-process links: their queues indicate a busy receiver, not low bandwidth.
                var queues = book.Report()
                    .Where(report => report.Medium is not null)
                    .Select(report => (request.ForBroadcasts ? SampleLeafQueue(report.Contact) : null)
                        ?? new SendQueue(report.Contact.Id, report.Traffic.BytesOut, report.QueuedBytes));
                output.Signal(new SendQueuesSampled([.. queues], now) { ForBroadcasts = request.ForBroadcasts });
                break;
        }
    }

    /// <summary>
    /// Adopts a new link, unless the existing link takes precedence. No <see cref="LinkOpened"/> is signalled when one link replaces
    /// another.
    /// </summary>
    public void OnLinkUp(ILink link, Instant now)
    {
        link.MarkUsed(now);
        if (link.IsOpen || book.Find(link.Remote.Id) is null)
        {
            if (book.Adopt(link) is var (rival, verdict))
                CloseOneOf(rival, link, verdict);
            else
                OnFirstLink(link, now);
        }

        protocols.OnLinkChanged(link.Remote.Id);
    }

    /// <summary>Removes a closed link and signals <see cref="LinkClosed"/>, unless the link was replaced or never in use.</summary>
    public void OnLinkDown(ILink link, LinkCloseReason reason)
    {
        if (link is StreamLink { IsRemoteKnown: false } || !book.Remove(link))
            return;

        if (link is StreamLink)
            log.Debug("The link to {Peer} has closed: {Reason}", link.Remote, reason);

        protocols.OnLinkChanged(link.Remote.Id);
        output.Signal(new LinkClosed(link.Remote, Lost: reason is LinkCloseReason.Gone or LinkCloseReason.Overflow));
    }

    /// <summary>Closes all network links after a long sleep. A frame may have waited in their sockets all that time.</summary>
    public void CloseAfterSleep()
    {
        foreach (var link in NetworkLinks())
        {
            (_sleptThrough ??= []).AddOrUpdate(link, null);
            Close(link, LinkCloseReason.Normal);
        }
    }

    /// <summary>Whether the broadcasts from a link may be far older than their headers say.</summary>
    public bool HasSleptThrough(ILink link) => _sleptThrough?.TryGetValue(link, out _) == true;

    /// <summary>Closes a link and forgets it at once.</summary>
    public void Close(ILink link, LinkCloseReason reason)
    {
        link.Close(reason);
        OnLinkDown(link, reason);
    }

    private StreamLink[] NetworkLinks() => [.. book.All.OfType<StreamLink>().Where(link => !link.IsInProcess)];

    /// <summary>Counts what waits in buffers too. Only leaves need that, because other peers acknowledge payloads.</summary>
    private SendQueue? SampleLeafQueue(Contact contact) =>
        contact.Mode == ContactMode.Leaf && book.Find(contact.Id) is StreamLink link ? link.SampleQueue() : null;

    private void Open(Contact to, Frame? frame, Instant now)
    {
        if (!peer.MayDial(to) || peer.Neighbours.ShutsOut(to, now) || IsRefusedInProcess(to))
        {
            output.Signal(new SendFailed(to, frame));
            return;
        }

        if (settings.Link.Kind != LinkKind.Direct || PeerAddress.IsNetworkAddress(to.Address))
        {
            transport.Tell(new TransportActor.SendOverNewLink(to, frame));
            return;
        }

        EncodedFrame? first = frame is null ? null : FrameCodec.Encode(frame) with { Decoded = frame };
        if (!HasLeft && network.TryDial(self, to.Id, settings.Link, first, now, out var link))
            OnLinkUp(link, now);
        else
            output.Signal(new SendFailed(to, frame));
    }

    /// <summary>Checks the names and the other side's bans, because a link within a process has no handshake.</summary>
    private bool IsRefusedInProcess(Contact to)
    {
        if (PeerAddress.IsNetworkAddress(to.Address) || !network.TryFind(to.Id, out var remote))
            return false;
        if (remote.Names == self.Names || remote.Names.LinksWith(self.Names))
            return remote.IsBanned(self.Contact.Id);

        var why = Admission.DescribeOtherName($"peer {to.Id.ShortId}", remote.Names, self.Names);
        limitLog.WarnOf(nameof(IsRefusedInProcess), $"Peer {self.Contact.Id.ShortId}: {why}");
        return true;
    }

    private void OnFirstLink(ILink link, Instant now)
    {
        var stream = link as StreamLink;
        output.Signal(new LinkOpened(link.Remote) { RoundTrip = stream?.HandshakeRoundTrip, Ends = stream?.Ends });
        LogOpening(link);

        // A link that is already closed stays registered until the peer has read its frames. Send LinkDown again, because the first one may
        // have arrived before the link was registered.
        if (!link.IsOpen)
        {
            self.Peer.Tell(new LinkDown(link, LinkCloseReason.Normal));
            return;
        }

        foreach (var contact in book.ExcessBeside(link.Remote.Id, settings.MaxLinks, peer.Neighbours))
            Handle(new LinkUnwanted(contact), now);
    }

    private void LogOpening(ILink link)
    {
        if (link is not StreamLink stream)
            return;

        log.Debug("The link to {Peer} is open: {Medium}", link.Remote, stream.Medium?.ToString() ?? "pipe");
        if (link.Remote.SignsMessages != self.Contact.SignsMessages)
        {
            var (silent, checking) = self.Contact.SignsMessages ? (link.Remote, self.Contact) : (self.Contact, link.Remote);
            limitLog.WarnOf(
                nameof(Contact.SignsMessages),
                $"Peer {checking} refuses the messages of {silent}, which has hypertoken.signatures = off. "
                + "Remove that setting, or set it on all peers.");
        }
    }

    private void CloseOneOf(ILink current, ILink next, DuplicateLink.Verdict verdict)
    {
        switch (verdict)
        {
            case DuplicateLink.Verdict.Replaces:
                LogOpening(next);
                current.Close(LinkCloseReason.DuplicateLink);
                break;
            case DuplicateLink.Verdict.Redundant:
                next.Close(LinkCloseReason.DuplicateLink);
                break;
            case DuplicateLink.Verdict.DuplicateIdentity:
                limitLog.WarnOfDuplicateKey(
                    $"{current.Remote} and {next.Remote} run with the same key. The second is refused; "
                    + "give each peer a key file of its own.");
                next.Close(LinkCloseReason.Twin);
                break;
        }

        // Check the old link now. Otherwise a peer that restarted after a crash would be rejected until the keep-alive times out.
        var isOtherProcess = next.Remote.Address != current.Remote.Address || next.Remote.Sequence > current.Remote.Sequence;
        if (verdict != DuplicateLink.Verdict.Replaces && isOtherProcess)
            (current as StreamLink)?.CheckLiveness();
    }
}
