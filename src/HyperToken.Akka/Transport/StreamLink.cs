using System.Net;
using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport;

/// <summary>
/// One side of a link over a byte stream. Senders add frames to its queue, and a <see cref="LinkActor"/> runs the reading and writing. Each
/// side identifies itself in its first frame, the hello. The link sends <see cref="LinkUp"/> and <see cref="LinkDown"/>
/// directly to its peer.
/// </summary>
internal sealed class StreamLink : ILink, IThreadPoolWorkItem
{
    // The values of _closeState.
    private const int Open = 0, ClosedAsUnneeded = 1, ClosedOtherwise = 2;

    private readonly IByteStream _stream;
    private readonly CapacityWaiters _waiters = new();
    private readonly LinkQueue _queue;
    private readonly FrameWriter _writer;
    private readonly LinkReader _reader;
    private readonly InProcessEndpoint _self;
    private readonly int _maxFrameBytes;
    private readonly PeerId? _proven;
    private readonly AckDelay _ackDelay;
    private readonly KeepAlive? _keepAlive;
    private IActorRef _actor = ActorRefs.Nobody;
    private Contact? _remote;
    private Contact _announcedContact;
    private long _lastUsed;
    private int _closeState;
    private volatile bool _isEnded;
    private volatile bool _isFaulty;
    private volatile List<Frame?>? _sentBeforeHello = [];

    /// <param name="stream">The stream. The link owns it from now on.</param>
    /// <param name="self">The peer on this side.</param>
    /// <param name="settings">The limits of the link.</param>
    /// <param name="maxFrameBytes">The maximum frame size. The link closes if the other side sends a larger frame.</param>
    /// <param name="dialled">The peer that was dialled; null if the other side has dialled.</param>
    /// <param name="proven">The id that the other side has proven; null on a stream within the process.</param>
    public StreamLink(
        IByteStream stream, InProcessEndpoint self, LinkSettings settings, int maxFrameBytes, Contact? dialled, PeerId? proven = null)
    {
        _stream = stream;
        _proven = proven;
        _queue = new LinkQueue(settings, dropped => self.Observer.ReportLost(dropped))
        {
            OnOverrun = () => _actor.Tell(new LinkActor.Overrun(), ActorRefs.NoSender),
            Window = stream.Medium is null || stream.Trust == LinkTrust.Cluster ? null : new SendWindow(Random.Shared.NextInt64()),
        };
        _writer = new FrameWriter(stream.Output, settings.BatchBytes);
        _reader = new LinkReader(this, self, new FrameReader(stream.Input, maxFrameBytes), settings);
        _self = self;
        _maxFrameBytes = maxFrameBytes;
        _remote = dialled;
        IsOutbound = dialled is not null;
        _announcedContact = self.Contact;
        _ackDelay = new AckDelay(WakeWriter, TimeProvider.System);
        _keepAlive = stream.BytesReceived is null ? null : new KeepAlive(isConfigured: settings.IsKeepAliveSet);
        var abilities = LinkAbilities.All | (settings.IsInClosedCluster ? LinkAbilities.ClosedCluster : LinkAbilities.None)
            | settings.ProtocolAbilities;
        var seenAt = RemoteIp is { } ip ? new IPEndPoint(ip, IsOutbound ? stream.RemoteEndPoint!.Port : 0) : null;
        var hello = new HelloFrame(_announcedContact) { Abilities = abilities, SeenAt = seenAt, Announcements = settings.Announce() };
        _queue.Add(FrameCodec.Encode(hello));
    }

    public bool IsOutbound { get; }

    /// <inheritdoc cref="LinkOpened.RoundTrip"/>
    public TimeSpan? HandshakeRoundTrip { get; init; }

    /// <summary>Whether the other side is a peer of the same actor system.</summary>
    public bool IsInProcess => _stream is PipeByteStream;

    /// <inheritdoc cref="IByteStream.RemoteName"/>
    public string RemoteName => _stream.RemoteName;

    public bool IsRemoteKnown => Volatile.Read(ref _remote) is not null;

    /// <summary>Whether the other side's hello has arrived.</summary>
    public bool HasReceivedHello => _sentBeforeHello is null;

    /// <summary>
    /// The frames to resend or to fail if the other side's hello never arrives; null once it has. Only the transport uses the list.
    /// A null entry stands for a request that only opened the link.
    /// </summary>
    public List<Frame?>? SentBeforeHello => _sentBeforeHello;

    /// <summary>On an incoming link, null until the other side's hello arrives.</summary>
    public Contact? KnownRemote => Volatile.Read(ref _remote);

    public Contact Remote => KnownRemote ?? throw new InvalidOperationException("The other side has not identified itself.");

    public bool IsOpen => Volatile.Read(ref _closeState) == Open;

    /// <summary>Whether this side closed the link gracefully because it did not need it.</summary>
    public bool IsClosedAsUnneeded => Volatile.Read(ref _closeState) == ClosedAsUnneeded;

    public bool IsEnded => _isEnded;

    public bool IsFaulty => _isFaulty;

    public LinkTrust Trust => _stream.Trust;

    public Medium? Medium => _stream.Medium;

    /// <summary>Whether <see cref="CheckKeepAlive"/> has to be called periodically.</summary>
    public bool NeedsKeepAlive => _keepAlive is not null;

    public LinkAbilities Abilities { get; private set; }

    public IReadOnlyList<string> Announcements { get; private set; } = [];

    /// <summary>Null within a process, and until the other side's hello arrives.</summary>
    public LinkEnds? Ends { get; private set; }

    public Instant LastUsed => new(Volatile.Read(ref _lastUsed));

    /// <summary>Completes when the last byte has been written.</summary>
    public Task WriteCompleted => _writer.Ended;

    /// <summary>Completes when reading and writing have both ended.</summary>
    public Task Stopped { get; private set; } = Task.CompletedTask;

    /// <summary>How many frames of this link wait in the mailbox of its peer.</summary>
    public int InFlight => _reader.InFlight;

    /// <inheritdoc cref="LinkQueue.OwnPayloads"/>
    public (long PendingBytes, long ConfirmedBytes) OwnPayloads => _queue.OwnPayloads;

    private IPAddress? RemoteIp => _stream.RemoteEndPoint is { } endPoint ? AddressNetwork.Unmapped(endPoint.Address) : null;

    public bool TrySend(in EncodedFrame frame, Instant now)
    {
        if (!IsOpen)
            return false;

        MarkUsed(now);
        return TryQueue(frame, now);
    }

    /// <remarks>Outside a cluster, broadcasts are queued, or a supernode would write to hundreds of leaves sequentially.</remarks>
    public bool TrySendInline(in EncodedFrame frame, Instant now)
    {
        if (!IsOpen || (Trust != LinkTrust.Cluster && frame.Decoded is not RouteFrame))
            return TrySend(frame, now);

        MarkUsed(now);

        var result = _queue.Add(frame);
        if (result == LinkQueue.AddResult.Overflow)
            Close(LinkCloseReason.Overflow);
        else if (result == LinkQueue.AddResult.Wake || _ackDelay.TryEndDelay())
            _ = WriteAsync(isInline: true);

        return result != LinkQueue.AddResult.Closed;
    }

    /// <summary>Probes the other side if it is silent. Returns false if a probe has timed out.</summary>
    public bool CheckKeepAlive()
    {
        var verdict = _keepAlive!.Check(_stream.BytesReceived!.Value);
        if (verdict == KeepAlive.Verdict.Probe)
            TryQueue(KeepAlive.Probe, LastUsed);

        return verdict != KeepAlive.Verdict.Gone;
    }

    /// <inheritdoc cref="LinkQueue.Sample"/>
    public SendQueue? SampleQueue() => _queue.Sample(Remote.Id);

    /// <summary>Writes queued payloads as fast as the connection takes them, because the peer is about to stop.</summary>
    public void EndPacing()
    {
        if (_queue.EndPacing())
            WakeWriter();
    }

    /// <summary>Pings the other side, and closes the link unless a frame arrives in time.</summary>
    public void CheckLiveness() => _actor.Tell(LinkActor.CheckLiveness.Instance, ActorRefs.NoSender);

    /// <summary>Sends this peer's contact record again if it has changed since it was last sent.</summary>
    public void OnOwnContactChanged()
    {
        var contact = _self.Contact;
        if (!ReferenceEquals(Interlocked.Exchange(ref _announcedContact, contact), contact))
            TrySend(FrameCodec.Encode(new HelloFrame(contact)), LastUsed);

        UpdateEnds();
    }

    public void OnRemoteContactChanged(Contact contact)
    {
        if (contact.Sequence >= Remote.Sequence)
            Volatile.Write(ref _remote, Ends?.WithSite(contact) ?? contact);

        UpdateEnds();
    }

    public bool CheckCapacityOrRegister(Action onCapacity)
    {
        if (_queue.CheckCapacityOrRegister())
            return true;

        // Check again: the link may have freed capacity or closed before the callback was set.
        _waiters.Add(onCapacity);
        return !IsOpen || _queue.CheckCapacityOrRegister();
    }

    public bool HasRoomForMessage(int bytes) => _queue.HasRoomForMessage(bytes);

    public void MarkUsed(Instant now) => Volatile.Write(ref _lastUsed, now.Micros);

    public void OnConsumed(in EncodedFrame frame, Instant now)
    {
        MarkUsed(now);
        _reader.OnConsumed(frame);
    }

    public LinkReport Report() => new(
        Remote, new LinkTraffic(_reader.Frames, _writer.Frames, _reader.Bytes, _writer.Bytes, _queue.Dropped), _queue.Frames, _queue.Bytes)
    {
        Medium = Medium,
    };

    /// <summary>
    /// Closes the link without losing a frame: it rejects new frames, sends the queued ones, and reads until the other side has closed too.
    /// After an invalid frame, it stops reading. After an overflow or the loss of a peer, it aborts immediately.
    /// </summary>
    public void Close(LinkCloseReason reason) => Close(reason, reported: null);

    /// <summary>Closes the link, and optionally reports a different reason to the local peer than to the other side.</summary>
    public void Close(LinkCloseReason reason, LinkCloseReason? reported)
    {
        var isUnneeded = reported is null && reason is LinkCloseReason.Normal or LinkCloseReason.DuplicateLink or LinkCloseReason.Leaving;
        if (Interlocked.CompareExchange(ref _closeState, isUnneeded ? ClosedAsUnneeded : ClosedOtherwise, Open) != Open)
        {
            if (reason is LinkCloseReason.Gone)
                Abort();
            return;
        }

        _self.Peer.Tell(new LinkDown(this, reported ?? reason), ActorRefs.NoSender);
        if (reason is LinkCloseReason.Gone or LinkCloseReason.Overflow)
        {
            Abort();
        }
        else
        {
            if (reason == LinkCloseReason.Faulty)
            {
                _isFaulty = true;
                _reader.Abort();
            }

            var mustWakeWriter = _queue.Complete(reason);
            if (mustWakeWriter)
                WakeWriter();

            _ackDelay.Release();
            SignalCapacity();
        }

        _actor.Tell(new LinkActor.Closed(reason), ActorRefs.NoSender);
    }

    /// <summary>Starts reading and writing, for the actor that runs the link.</summary>
    /// <returns>How the other side ended its stream.</returns>
    public Task<StreamEnd> StartAsync(IActorRef actor)
    {
        _actor = actor;
        WakeWriter();
        var reading = _reader.ReadAsync(OnHello, frame => HandleKeepAlive(frame) || HandleMarkAnswer(frame));
        Stopped = Task.WhenAll(reading, _writer.Ended);
        return reading;
    }

    /// <summary>Whether the link runs over this connection.</summary>
    public bool Uses(IByteStream stream) => ReferenceEquals(_stream, stream);

    /// <summary>Ends the link permanently and releases its stream.</summary>
    public void End()
    {
        Close(LinkCloseReason.Gone);
        _isEnded = true;
        _ackDelay.Dispose();
        _stream.ReleaseConnection();
        _self.Detach(this);
    }

    /// <summary>The thread pool calls this after <see cref="WakeWriter"/>.</summary>
    void IThreadPoolWorkItem.Execute() => _ = WriteAsync(isInline: false);

    /// <summary>Returns false only if the queue was closed already.</summary>
    private bool TryQueue(in EncodedFrame frame, Instant now)
    {
        switch (_queue.Add(frame))
        {
            // An acknowledgement that may wait leaves the writer asleep, so that it can share a write with a later frame.
            case (LinkQueue.AddResult.Wake or LinkQueue.AddResult.Queued) and var result when MayWait(frame.Decoded):
                _ackDelay.OnQueued(isFirst: result == LinkQueue.AddResult.Wake, now);

                // Another thread may have added a frame before the delay began.
                if (result == LinkQueue.AddResult.Wake && _queue.Frames > 1)
                    _ackDelay.Release();

                return true;
            case LinkQueue.AddResult.Wake:
                WakeWriter();
                return true;
            case LinkQueue.AddResult.Overflow:
                // The frame is lost, like everything queued before it. The peer is notified that the link has failed.
                Close(LinkCloseReason.Overflow);
                return true;
            case LinkQueue.AddResult.Closed:
                return false;
            default:
                _ackDelay.Release();
                return true;
        }
    }

    private bool MayWait(Frame? frame) =>
        frame is RouteResultFrame { MayWait: true } || (frame is AckFrame { MayWait: true } && Trust == LinkTrust.Cluster);

    /// <summary>Ends reading and writing immediately, and drops the queued frames.</summary>
    private void Abort()
    {
        _queue.Abort();
        _writer.Abort();
        _reader.Abort();
        SignalCapacity();
    }

    /// <summary>Schedules the writer. The queue ensures that only one writer runs.</summary>
    private void WakeWriter() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    /// <summary>
    /// Writes batches until the queue is empty. It waits for a slow receiver, so that the backlog stays in the bounded queue.
    /// </summary>
    private async Task WriteAsync(bool isInline)
    {
        do
        {
            var batch = _queue.Take();
            if (batch.FreesCapacity)
                SignalCapacity();

            var before = _writer.Frames;
            if (!await _writer.WriteAsync(batch.Frames, batch.CloseReason).ConfigureAwait(false))
            {
                _queue.DropUnwritten(batch.Frames, (int)(_writer.Frames - before));
                return;
            }
        }
        while (!isInline && _queue.TryStayAwake());

        // An actor writes only one batch, or other senders could keep it here.
        if (isInline && _queue.TryStayAwake())
            WakeWriter();
    }

    private void SignalCapacity() => _waiters.WakeAll();

    /// <summary>Responds to a keep-alive probe. Returns whether the frame was a probe or a response to one.</summary>
    private bool HandleKeepAlive(EncodedFrame frame)
    {
        if (_keepAlive is null)
            return false;
        if (!KeepAlive.Is(frame, KeepAlive.Probe))
            return KeepAlive.Is(frame, KeepAlive.Response);

        TryQueue(KeepAlive.Response, LastUsed);
        return true;
    }

    /// <summary>Returns whether the frame was the answer to a mark of a <see cref="SendWindow"/>.</summary>
    private bool HandleMarkAnswer(EncodedFrame frame)
    {
        if (SendWindow.RequestOf(frame) is not { } request)
            return false;
        if (_queue.OnAnswered(request))
            WakeWriter();

        return true;
    }

    private void UpdateEnds()
    {
        if (KnownRemote is { } remote && _queue.SetEnds(_self.Contact, remote))
            WakeWriter();
    }

    /// <summary>Accepts the other side's hello and returns null, or returns the reason to end the stream.</summary>
    private StreamEnd? OnHello(EncodedFrame first)
    {
        var error = FrameCodec.TryDecode(first, _maxFrameBytes, out var frame);
        if (error != FrameError.None)
            return StreamEnd.Faulty(error);

        // A witness opens such a connection only to bring the nonce, so it never becomes a link.
        if (frame is DialBackFrame dialBack && !IsOutbound && _proven is { } witness)
        {
            _self.Peer.Tell(new SignalMessage(new DialBackReceived(witness, dialBack.Nonce)), ActorRefs.NoSender);
            return new StreamEnd(LinkCloseReason.Normal);
        }

        if (frame is not HelloFrame hello
            || hello.Contact.Id == _self.Contact.Id
            || (IsOutbound && hello.Contact.Id != Remote.Id)
            || (_proven is { } proven && hello.Contact.Id != proven))
            return StreamEnd.Faulty(FrameError.Malformed);
        if (_proven is not null && !hello.Contact.Verify())
            return StreamEnd.Faulty(FrameError.Forged);

        if (!hello.Abilities.HasFlag(LinkAbilities.Required))
            return StreamEnd.Outdated;

        Abilities = hello.Abilities;
        Announcements = hello.Announcements;
        Ends = IsInProcess ? null : new LinkEnds(RemoteIp, IsInbound: !IsOutbound, hello.SeenAt);
        Volatile.Write(ref _remote, Ends?.WithSite(hello.Contact) ?? hello.Contact);
        UpdateEnds();
        _sentBeforeHello = null;
        _self.Peer.Tell(new LinkUp(this), ActorRefs.NoSender);
        _stream.OnHelloReceived();
        return null;
    }
}
