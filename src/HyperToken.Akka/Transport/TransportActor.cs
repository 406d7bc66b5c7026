using Akka.Actor;
using Akka.Event;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport.ByteStreams;
using HyperToken.Transport.Sockets;

namespace HyperToken.Transport;

/// <summary>
/// Opens, accepts and supervises a peer's byte-stream links, over a network or within the process. After the other side's hello (its first
/// frame), a link communicates directly with its peer, and <see cref="PeerLinks"/> decides whether to use it.
/// </summary>
internal sealed class TransportActor : UntypedActor, IWithTimers
{
    /// <summary>
    /// The maximum number of frames tracked until the other side's hello. Further frames fail unreported, as on an open link.
    /// </summary>
    private const int MaxSentBeforeHello = 256;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly InProcessNetwork _network;
    private readonly InProcessEndpoint _self;
    private readonly HyperTokenSettings _settings;
    private readonly PeerMemory _memory;
    private readonly PeerAuthentication? _authentication;
    private readonly PeerClock _clock;
    private readonly LinkBook _book;
    private readonly HashSet<StreamLink> _streams = [];

    // The few streams that may not be in the link book yet. A supernode has too many streams to search all of them for each frame.
    private readonly HashSet<StreamLink> _opening = [];
    private readonly Connector _connector;
    private readonly DialledLinks _dialled;
    private IActorRef? _closeRequester;
    private int _nameSuffix;

    public TransportActor(TransportSetup setup, InProcessEndpoint self, LinkBook book)
    {
        _network = setup.Network;
        _settings = setup.Settings;
        _memory = setup.Memory;
        _authentication = setup.Authentication;
        _clock = PeerRuntime.For(Context.System).Clock;
        _self = self;
        _book = book;
        var dials = new Dials(_settings.Link.MaxDials, _settings.Link.MaxWaitingDials, new RandomSource(setup.RandomSeed).Fork());
        _connector = new Connector(setup.Diallers, dials, Self, PeerRuntime.For(Context.System).LimitLog);
        _dialled = new DialledLinks(dials, id => FindOpenLink(id) is not null);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(CloseIdle), new CloseIdle(), _settings.Link.IdleTimeout / 4);

    /// <summary>Stops a link that crashes. The next frame opens a new one.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    /// <summary>Closes all links. The peer stays reachable: incoming connections during the restart queue in the mailbox.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        _log.Warning("The transport has crashed and closes {Count} links; they are opened again as they are needed", _streams.Count);
        _connector.Stop();

        // The neighbours are not to blame, so the peer must not count these links as lost.
        foreach (var each in _streams)
            each.Close(LinkCloseReason.Gone, reported: LinkCloseReason.Normal);

        foreach (var child in Context.GetChildren())
            Context.Stop(child);
    }

    /// <summary>
    /// Makes the peer unreachable before its neighbours learn that their links are closed, because they redial immediately.
    /// </summary>
    protected override void PostStop()
    {
        _connector.Stop();
        _self.OwnerStopped();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SendOverNewLink send:
                Send(send.To, send.Frame);
                break;
            case InboundStream inbound when _closeRequester is not null:
                inbound.Stream.Close(LinkCloseReason.Leaving);
                _self.Detach(inbound.Stream);
                break;
            case InboundStream inbound:
                // A stream within the process has no proven id, and its dialler has already attached it to this peer's endpoint.
                if (inbound.Proven is not null)
                    _self.TryAttach(inbound.Stream);
                TryStart(inbound.Stream, dialled: null, inbound.Proven, frames: []);
                break;
            case MoveLink move:
                Move(move.Stream, move.Proven);
                break;
            case HangUp hangUp:
                SendGoodbye(hangUp.Stream);
                break;
            case Revoke revoke:
                _streams.FirstOrDefault(each => each.Uses(revoke.Stream))?.Close(LinkCloseReason.Normal);
                break;
            case Introduce { Address: var address } when _dialled.UpdateAndCheckBackoff(address, _clock.Now):
                Sender.Tell(new Status.Failure(new DialException($"{address} has closed the last links at once, so dialling pauses.")));
                break;
            case Introduce introduce:
                _ = _connector.ConnectAsync(introduce.Address, Sender);
                break;
            case Connector.Dialled dialled:
                OnDialled(dialled);
                break;
            case Connector.DialFailed failed:
                _log.Debug("{Peer} could not be dialled: {Cause}", failed.Contact, failed.Cause);
                Fail(failed.Contact, _connector.CompleteDial(failed.Contact, isReached: false, _clock.Now) ?? []);
                break;
            case LinkEnded ended:
                OnLinkEnded(ended.Link);
                break;
            case CloseIdle:
                CloseUnused();
                break;
            case CloseForGood close:
                CloseAll(close.ReplyTo);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static void Fail(Contact contact, IReadOnlyList<Frame?> frames)
    {
        foreach (var frame in frames)
            Context.Parent.Tell(new SignalMessage(new SendFailed(contact, frame)));
    }

    private void Send(Contact contact, Frame? frame)
    {
        if (!TrySend(FindOpenLink(contact.Id), frame) && !TryConnect(contact, frame))
            Fail(contact, [frame]);
    }

    /// <summary>
    /// Returns the link in use, or else an open link that the peer has not registered yet. The search drops registered links from
    /// <see cref="_opening"/>.
    /// </summary>
    private ILink? FindOpenLink(in PeerId id)
    {
        if (_book.Find(id) is { IsOpen: true } link)
            return link;

        foreach (var each in _opening)
        {
            if (!each.IsRemoteKnown)
                continue;
            if (each.IsOpen && each.Remote.Id == id)
                return each;
            if (_book.Find(each.Remote.Id) == each)
                _opening.Remove(each);
        }

        return null;
    }

    private bool TrySend(ILink? link, Frame? frame)
    {
        if (link is null)
            return false;

        // The peer may have replaced the link just now.
        if (frame is not null && !link.TrySend(FrameCodec.Encode(frame), _clock.Now))
            return !link.IsOpen && TrySend(FindOpenLink(link.Remote.Id), frame);

        if (link is StreamLink { SentBeforeHello: { Count: < MaxSentBeforeHello } sentBeforeHello })
            sentBeforeHello.Add(frame);

        return true;
    }

    /// <summary>Opens a link for a frame: synchronously within the process, asynchronously over the network.</summary>
    private bool TryConnect(Contact contact, Frame? frame)
    {
        if (_closeRequester is not null)
            return false;

        _dialled.ReportIfClosed(contact.Id, _clock.Now);
        if (PeerAddress.IsNetworkAddress(contact.Address))
            return _connector.TryConnect(contact, frame, _clock.Now);

        return _network.TryConnect(_self, contact.Id, _settings.Link, out var stream) && TryStart(stream, contact, proven: null, [frame]);
    }

    /// <summary>Starts a link once the other side has proven that it is the peer that was dialled.</summary>
    private void OnDialled(Connector.Dialled dialled)
    {
        var (contact, stream, replyTo) = dialled;

        // A dial for Introduce has a replyTo and no queued frames. The null frame only opens the link.
        var frames = replyTo is null ? _connector.CompleteDial(contact, isReached: true, _clock.Now) : [null];
        if (frames is null)
        {
            // The dial began before this actor restarted.
            stream.Close(LinkCloseReason.Normal);
            return;
        }

        if (_closeRequester is not null || !_self.TryAttach(stream))
        {
            stream.Close(LinkCloseReason.Leaving);
            Fail(contact, frames);
            replyTo?.Tell(new Status.Failure(new DialException("The peer is about to leave.")));
            return;
        }

        if (FindOpenLink(contact.Id) is { } other
            && !DuplicateLink.Outranks(new(contact, IsOutbound: true, stream.Trust == LinkTrust.Cluster), other.Candidate))
        {
            // Both peers have dialled, and the other was faster.
            _self.Detach(stream);
            stream.Close(LinkCloseReason.DuplicateLink);
            contact = other.Remote;
            foreach (var frame in frames)
                Send(contact, frame);
        }
        else if (!TryStart(stream, contact, contact.Id, frames))
        {
            Fail(contact, frames);
        }

        replyTo?.Tell(contact);
    }

    /// <summary>
    /// Starts a second link to a peer. It replaces the first when the other side's hello arrives, and the first closes without loss.
    /// </summary>
    private void Move(IByteStream stream, PeerId proven)
    {
        if (_closeRequester is null && FindOpenLink(proven) is { } current && _self.TryAttach(stream))
            TryStart(stream, current.Remote, proven, frames: []);
        else
            stream.Close(LinkCloseReason.DuplicateLink);
    }

    /// <summary>
    /// Starts a link on a byte stream, and queues the frames after its hello. Returns false if the stream was revoked or has closed.
    /// </summary>
    private bool TryStart(IByteStream stream, Contact? dialled, PeerId? proven, IReadOnlyList<Frame?> frames)
    {
        // The admission rules may have been reloaded after the handshake, when there was no link to close yet.
        if (_authentication?.Admission.IsRevoked(stream) == true)
        {
            _self.Detach(stream);
            stream.Close(LinkCloseReason.Normal);
            return false;
        }

        var link = new StreamLink(stream, _self, _settings.Link, _settings.MaxFrameBytes, dialled, proven)
        {
            HandshakeRoundTrip = _authentication?.RoundTripOf(stream),
        };
        if (!_self.TryReplace(stream, link))
        {
            stream.Close(LinkCloseReason.Gone);
            return false;
        }

        // This peer's contact may have changed since the link put it into its first frame.
        link.OnOwnContactChanged();
        if (dialled is not null && !link.IsInProcess)
            _dialled.Add(link, dialled, _clock.Now);

        _streams.Add(link);
        _opening.Add(link);
        foreach (var frame in frames)
        {
            if (!TrySend(link, frame))
                Fail(link.Remote, [frame]);
        }

        // If both peers have dialled, there are two links for a moment.
        var name = LinkActor.NameOf(stream);
        Context.ActorOf(
            LinkActor.Props(link, _settings.Link, Context.Parent), Context.Child(name).IsNobody() ? name : $"{name}-{++_nameSuffix}");
        return true;
    }

    /// <summary>Closes idle byte streams. Direct in-process links cost nothing, so they stay open.</summary>
    private void CloseUnused()
    {
        if (_streams.Count == 0)
            return;

        foreach (var contact in IdleLinks.Due(_book.LastUses, _settings.Link.IdleTimeout, _clock.Now, _memory.Strategy, _memory.Role))
            (_book.Find(contact.Id) as StreamLink)?.Close(LinkCloseReason.Normal);
    }

    /// <summary>Sends a goodbye and closes the link. Its server is stopping, so the neighbour must forget this peer's address.</summary>
    private void SendGoodbye(IByteStream stream)
    {
        if (_streams.FirstOrDefault(each => each.Uses(stream)) is not { } link)
            return;

        link.TrySend(FrameCodec.Encode(GoodbyeFrame.Instance), _clock.Now);
        link.Close(LinkCloseReason.Leaving);
    }

    /// <summary>
    /// Forgets a link. If the other side's hello never arrived, the frames sent so far are resent over another link, or fail.
    /// </summary>
    private void OnLinkEnded(StreamLink link)
    {
        _streams.Remove(link);
        _opening.Remove(link);
        if (link.IsOutbound)
            _dialled.ReportIfClosed(link.Remote.Id, _clock.Now);

        foreach (var frame in link.SentBeforeHello ?? [])
        {
            if (!TrySend(FindOpenLink(link.Remote.Id), frame))
                Fail(link.Remote, [frame]);
        }

        ReplyIfDrained();
    }

    private void CloseAll(IActorRef replyTo)
    {
        _closeRequester = replyTo;
        _connector.Stop();
        foreach (var each in _streams)
            each.Close(LinkCloseReason.Leaving);

        ReplyIfDrained();
    }

    private void ReplyIfDrained()
    {
        if (_closeRequester is null || _streams.Count > 0)
            return;

        // Keep the field non-null, so that no new links open while the peer stops.
        _closeRequester.Tell(PeerRequests.Done.Instance);
        _closeRequester = ActorRefs.Nobody;
    }

    /// <summary>Open a link and send this frame over it. A null frame only opens the link.</summary>
    internal sealed record SendOverNewLink(Contact To, Frame? Frame) : IInternalMessage;

    /// <summary>Open a link to the peer at an address. The reply is its <see cref="Contact"/>, or a <see cref="DialException"/>.</summary>
    internal sealed record Introduce(string Address) : IInternalMessage;

    /// <summary>Another peer has connected, and will identify itself in its hello.</summary>
    /// <param name="Stream">The stream.</param>
    /// <param name="Proven">The id it has proven; null on a stream within the process.</param>
    internal sealed record InboundStream(IByteStream Stream, PeerId? Proven = null) : IInternalMessage;

    /// <summary>Move the link to a peer onto this connection, which this peer has dialled.</summary>
    internal sealed record MoveLink(IByteStream Stream, PeerId Proven) : IInternalMessage;

    /// <summary>Send a goodbye over this connection and close it, because its server is about to stop.</summary>
    internal sealed record HangUp(IByteStream Stream) : IInternalMessage;

    /// <summary>
    /// Close this connection gracefully, because new admission rules reject its handshake. A peer that is still allowed can redial.
    /// </summary>
    internal sealed record Revoke(IByteStream Stream) : IInternalMessage;

    /// <summary>Both directions of a link have ended.</summary>
    internal sealed record LinkEnded(StreamLink Link) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>
    /// Close all links once they have sent what is queued. Then <paramref name="ReplyTo"/> gets <see cref="PeerRequests.Done"/>.
    /// </summary>
    internal sealed record CloseForGood(IActorRef ReplyTo) : IInternalMessage;

    /// <summary>Look for idle links now.</summary>
    private sealed record CloseIdle : IInternalMessage;
}
