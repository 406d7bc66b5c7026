using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Network;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Peers;

/// <summary>
/// Connects a simulated peer to the network: it transmits the peer's frames and manages its links. Links open on request or on first
/// use, close if there are too many, and break in a partition or when the other side restarts.
/// </summary>
/// <remarks>This is a mutable struct, to avoid a cache miss for every frame: keep it in a field and never copy it.</remarks>
internal struct NetworkAdapter(SimulationWorld world, Worker worker, int index)
{
    private LocalPeer? _peer;
    private Contact[] _oldLinks = [];
    private AccessLine? _line;

    /// <summary>The machine keeps its own table, because the protocol learns of a link only after its current step.</summary>
    private LinkTable<TrackedLink>? _links;

    /// <summary>The new links whose first frame is still on the line.</summary>
    private HashSet<int>? _unannounced;

    /// <summary>The frames that wait for a dial which nobody answers. A null frame only wants the link.</summary>
    private Dictionary<PeerId, List<Frame?>>? _blockedDials;

    // Numbers the events that this peer causes.
    private uint _sent;

    /// <summary>The time at which <see cref="Depart"/> has to be called next.</summary>
    public readonly Instant NextSendAt => _line?.NextSendAt ?? Instant.Never;

    /// <summary>How far the peer's clock is behind the simulation's: by a sleep that it has not noticed.</summary>
    public TimeSpan ClockLag { get; set; }

    public readonly bool AreMostLinksFull => _line?.AreMostLinksFull == true;

    private readonly SenderMode Mode => _peer?.Peer.Self switch
    {
        { IsDialable: false } => SenderMode.LeafWithoutAddress,
        { Mode: ContactMode.Leaf } => SenderMode.Leaf,
        _ => SenderMode.Server,
    };

    /// <summary>Returns the number of open links as counted by the simulated machine, or null if it does not track them.</summary>
    public readonly int? OpenLinkCount(Instant now) => _links?.All.Count(link => link.OpenAt < now);

    /// <summary>Converts a time of the simulation to the peer's clock.</summary>
    public readonly Instant OwnTime(Instant time) => time - ClockLag;

    /// <summary>Connects a peer that has just started. It has no links yet.</summary>
    public void Attach(LocalPeer peer)
    {
        _peer = peer;
        ClockLag = TimeSpan.Zero;
        _links = world.TracksLinks ? new(peer.Peer.Self.Id, new Dictionary<PeerId, TrackedLink>()) : null;
        _line ??= world.Links.BandwidthOf(index) is { } bandwidth ? new AccessLine(bandwidth) : null;
        ShowQueuesToPeer();
    }

    /// <summary>
    /// Disconnects a peer that has crashed. Its neighbours notice when it restarts, or, if the crash is permanent, when their keep-alive
    /// times out.
    /// </summary>
    public void Detach(Instant now)
    {
        Contact[] links = [.. _peer?.Peer.Neighbours.Linked ?? []];
        if (world.HasCrashedPermanently(index, now))
            PostToSelf(now + LinkBreak.KeepAliveTimeout, index, new PeerCommand.EndLinks(links));
        else
            _oldLinks = links;

        _line?.Abort();
        TakeDropped();
        _peer = null;
        _line = null;
        _unannounced = null;
        foreach (var id in _blockedDials?.Keys.ToArray() ?? [])
            TakeBlockedFrames(id);
    }

    /// <summary>Loses the frames that wait for the line, because the machine is suspended.</summary>
    public void Suspend(bool outlastsKeepAlive, Instant now)
    {
        if (outlastsKeepAlive)
            PostToSelf(now + LinkBreak.KeepAliveTimeout, index, new PeerCommand.EndLinks([.. _peer!.Peer.Neighbours.Linked]));

        _line?.Abort();
        TakeDropped();
        _line = _line is null ? null : new AccessLine(world.Links.BandwidthOf(index)!.Value);
        ShowQueuesToPeer();
        _unannounced = null;
    }

    /// <summary>Breaks all links, because the machine has woken.</summary>
    public void Resume(bool haveOthersGivenUp, Instant now)
    {
        Contact[] links = [.. _peer!.Peer.Neighbours.Linked];
        if (!haveOthersGivenUp)
            ResetLinks(links, now);

        foreach (var contact in links)
            OnClosed(contact, isLost: true);
    }

    /// <summary>After a restart, resets the links from before the crash.</summary>
    public void ResetOldLinks(Instant now)
    {
        ResetLinks(_oldLinks, now);
        _oldLinks = [];
    }

    /// <summary>Notifies the other ends that their links to this peer are lost.</summary>
    public void ResetLinks(IReadOnlyList<Contact> links, Instant now)
    {
        foreach (var contact in links)
            Notify(contact, LinkNotice.Reset, now);
    }

    /// <summary>Schedules an event for this peer.</summary>
    public void PostToSelf(Instant at, int sender, object content) => worker.Post(new SimulatedEvent(at, index, sender, ++_sent, content));

    public void Send(Contact to, int receiver, Frame frame)
    {
        var now = worker.Now;
        var opensLink = !HasLink(to);
        worker.CountInFlight(frame, 1);
        if (opensLink && !CanDial(to, receiver))
        {
            DialInVain(to, frame);
            return;
        }

        if (opensLink)
            Dial(to, receiver, now);

        _links?.Find(to.Id)?.LastUsed = now;
        world.Wire?.OnFrame(index, receiver, frame, now);
        if (_line is null)
        {
            Transmit(to, receiver, frame, opensLink);
            return;
        }

        if (opensLink)
            (_unannounced ??= []).Add(receiver);

        var hasOverflowed = !_line.TrySend(to, frame, isOfLeaf: to.Mode == ContactMode.Leaf || Mode != SenderMode.Server, now);
        worker.Traffic.DroppedFrames += _line.Dropped.Count;
        TakeDropped();
        if (hasOverflowed)
        {
            Notify(to, LinkNotice.Reset, now);
            OnClosed(to, isLost: true);
        }
    }

    /// <summary>Returns whether a frame is the answer to a link's mark, which the peer itself never sees.</summary>
    public readonly bool TryTakeAnswer(Contact from, Frame frame)
    {
        if (_line is null || SendWindow.RequestOf(frame) is not { } request)
            return false;

        _line.OnAnswered(from.Id, request, worker.Now);
        return true;
    }

    /// <summary>Puts the frame that has just left the line on its way, if one has.</summary>
    public void Depart()
    {
        if (_line!.Advance() is not var (to, frame))
            return;

        var receiver = world.Directory.IndexOf(to.Id);
        Transmit(to, receiver, frame, opensLink: _unannounced?.Remove(receiver) == true && HasLink(to));
    }

    /// <summary>Queues a frame on the access line, and returns the time at which the peer has received all of it.</summary>
    public readonly Instant Receive(Instant arrival, Frame frame) => _line?.Receive(arrival, frame) ?? arrival;

    /// <summary>Updates the link over which a frame has arrived.</summary>
    public void OnFrame(Contact from, in SimulatedEvent item)
    {
        _links?.Find(from.Id)?.LastUsed = item.Time;
        if (item.OpensLink && !HasJustOpened(from, item.Time))
            OnOpened(LinkedContactOf(item), item.Time);
        else if (item.Content is HelloFrame && _peer!.Peer.Neighbours.HasLink(from.Id))
            _peer.Peer.Neighbours.OnLinkOpened(from);

        // After a restart or a partition, only the sender may have the link. TCP tells it so, which matters if nobody can dial it.
        var losesLinks = world.Options is not { Churn: null, Partition: null };
        if (losesLinks && world.Firewalls?.CanDial(index, item.Sender) == false && !HasLink(from))
            Notify(from, LinkNotice.Reset, item.Time);
    }

    public void OnLinkEvent(in SimulatedEvent item)
    {
        if (item.Content is LinkBreak broken)
            OnBroken(broken, item.Time);
        else if (item.Content is LinkDialled dialled)
            OnDialled(dialled, item.Time);
        else if (item.Content is DialTimedOut timedOut)
            OnDialTimedOut(timedOut.Contact, item.Time);
        else if (item.Content is DialBackEnded ended)
            _peer!.Handle(ended, item.Time);
        else if (ReferenceEquals(item.Content, LinkNotice.Opened))
            OnOpened(LinkedContactOf(item), item.Time);
        else
            OnClosed(world.Contacts[item.Sender], isLost: ReferenceEquals(item.Content, LinkNotice.Reset));
    }

    /// <summary>
    /// Sends a new hello over every link, as a live peer does. Without firewalls that would only cost time, because each frame tells its
    /// receiver whether it comes from a leaf.
    /// </summary>
    public void OnOwnContactChanged(Contact self)
    {
        if (world.Firewalls is null)
            return;

        foreach (var contact in _peer!.Peer.Neighbours.Linked.ToArray())
            Send(contact, world.Directory.IndexOf(contact.Id), new HelloFrame(self));
    }

    /// <summary>Reports the send queues to the peer.</summary>
    public readonly void SampleQueues(bool forBroadcasts) =>
        _peer!.Handle(_line!.Sample(OwnTime(worker.Now)) with { ForBroadcasts = forBroadcasts }, OwnTime(worker.Now));

    public void OpenWanted(Contact contact)
    {
        if (HasLink(contact))
            return;

        var now = worker.Now;
        var receiver = world.Directory.IndexOf(contact.Id);
        if (!CanDial(contact, receiver))
        {
            DialInVain(contact, frame: null);
            return;
        }

        Dial(contact, receiver, now);
        if (world.HasCrashedPermanently(receiver, now))
            BreakLater(receiver, isNew: true, now);
        else
            NotifyOpenedOrBreak(contact, receiver, isNew: true, now);
    }

    /// <summary>Tries a second connection to a neighbour. A failure always takes the whole time-out, which is the worst case.</summary>
    public void DialBack(DialBackWanted wanted)
    {
        var asker = world.Directory.IndexOf(wanted.Asker.Id);
        var isReached = world.Firewalls!.CanDial(index, asker);
        var ended = new DialBackEnded(wanted, isReached ? DialBackOutcome.Reached : DialBackOutcome.Unreachable);
        PostToSelf(worker.Now + (isReached ? world.Links.RoundTrip(index, asker) : LinkBreak.Timeout), index, ended);
    }

    public void CloseUnwanted(Contact contact)
    {
        if (!HasLink(contact))
            return;

        OnClosed(contact, isLost: false);
        Notify(contact, LinkNotice.Closed, worker.Now);
    }

    public void OnOpened(Contact contact, Instant now)
    {
        // The other side has dialled just before the ban.
        if (_peer!.Peer.Neighbours.ShutsOut(contact, OwnTime(now)))
        {
            Notify(contact, LinkNotice.Reset, now);
            return;
        }

        _peer.Handle(Opened(contact), OwnTime(now));
        if (_links is not null)
            TrackLink(contact, now, openAt: now);
    }

    /// <summary>
    /// Each frame that has waited for a dial says that it opens the link. A peer that answers a new link with many frames would multiply
    /// them without end, if it heard of the link that often.
    /// </summary>
    private readonly bool HasJustOpened(Contact contact, Instant now) =>
        world.Options.DialCost && _links!.Find(contact.Id) is { } link && now - link.OpenAt < TimeSpan.FromSeconds(1)
        && _peer!.Peer.Neighbours.HasLink(contact.Id);

    private readonly LinkOpened Opened(Contact contact) =>
        new(contact) { RoundTrip = world.Options.DialCost ? world.Links.RoundTrip(index, world.Directory.IndexOf(contact.Id)) : null };

    private readonly Contact LinkedContactOf(in SimulatedEvent item) =>
        item.SenderMode == SenderMode.LeafWithoutAddress ? world.SenderOf(item) : world.Contacts[item.Sender];

    private readonly bool CanDial(Contact contact, int receiver)
    {
        if ((world.Options.DialCost && world.HasCrashedPermanently(receiver, worker.Now)) || IsBannedEitherWay(receiver))
            return false;

        return world.Firewalls is not { } firewalls || (contact.IsDialable && firewalls.CanDial(index, receiver));
    }

    private readonly bool IsBannedEitherWay(int other) =>
        world.Bans is { } bans && (bans.Holds(index, other, worker.Now) || bans.Holds(other, index, worker.Now));

    /// <summary>
    /// A firewall or a dead machine does not answer, so the dial times out. Without an address, or at a ban, it fails at once.
    /// </summary>
    private void DialInVain(Contact contact, Frame? frame)
    {
        if (!(_blockedDials ??= []).TryGetValue(contact.Id, out var frames))
        {
            frames = [];
            _blockedDials.Add(contact.Id, frames);
            var isSilent = contact.IsDialable && !IsBannedEitherWay(world.Directory.IndexOf(contact.Id));
            var wait = isSilent ? LinkBreak.Timeout : TimeSpan.FromMicroseconds(world.Links.MinMicros);
            PostToSelf(worker.Now + wait, index, new DialTimedOut(contact));
        }

        frames.Add(frame);
    }

    private readonly void OnDialTimedOut(Contact contact, Instant now)
    {
        foreach (var frame in TakeBlockedFrames(contact.Id))
            _peer!.Handle(new SendFailed(contact, frame), OwnTime(now));
    }

    private readonly List<Frame?> TakeBlockedFrames(in PeerId id)
    {
        if (_blockedDials is null || !_blockedDials.Remove(id, out var frames))
            return [];

        foreach (var frame in frames.OfType<Frame>())
            Lose(world.Directory.IndexOf(id), frame);

        return frames;
    }

    private void Transmit(Contact to, int receiver, Frame frame, bool opensLink)
    {
        var now = worker.Now;
        var departure = world.Options.DialCost ? DepartureTo(to, now) : now;
        var sequence = ++_sent;
        if (!world.Links.TryTransmit(index, receiver, sequence, departure, out var micros))
        {
            Lose(receiver, frame);
            NotifyOpenedOrBreak(to, receiver, opensLink, now);
            return;
        }

        // Several frames may wait for the link to open, and any of them may arrive first.
        var mayBeFirst = opensLink || departure > now;
        worker.Post(new SimulatedEvent(new Instant(departure.Micros + micros), receiver, index, sequence, frame, mayBeFirst, Mode));
    }

    private readonly void TakeDropped()
    {
        while (_line?.Dropped.TryDequeue(out var dropped) == true)
            Lose(world.Directory.IndexOf(dropped.To.Id), dropped.Frame);
    }

    private readonly void ShowQueuesToPeer() => _peer?.Peer.Neighbours.QueuedBytesTo = _line is null ? null : _line.QueuedBytesTo;

    private readonly void Lose(int receiver, Frame frame)
    {
        worker.CountInFlight(frame, -1);
        if (frame is BroadcastFrame lost)
            world.Observer?.Lost(receiver, lost);
    }

    private readonly bool HasLink(Contact contact) =>
        _links is null ? _peer!.Peer.Neighbours.HasLink(contact.Id) : _links.Find(contact.Id) is not null;

    /// <summary>Returns the time at which a frame for this contact can leave.</summary>
    private readonly Instant DepartureTo(Contact contact, Instant now) => Instant.Max(now, _links!.Find(contact.Id)?.OpenAt ?? now);

    /// <summary>Opens a link. The machine accepts frames for it at once, but notifies the protocol only when the link is open.</summary>
    private void Dial(Contact contact, int receiver, Instant now)
    {
        if (!world.Options.DialCost)
        {
            // Nobody answers at the address of a dead peer.
            if (!world.HasCrashedPermanently(receiver, now))
                OnOpened(world.Contacts[receiver], now);

            return;
        }

        world.Wire?.OnDial(index, receiver, now);

        // Opening a link takes 1.5 round trips.
        var openAt = now + TimeSpan.FromMicroseconds(3 * world.Links.LatencyMicros(index, receiver, _sent));
        TrackLink(contact, now, openAt);
        PostToSelf(openAt, index, new LinkDialled(receiver));
    }

    private void OnDialled(LinkDialled dialled, Instant now)
    {
        // The link may have been closed meanwhile, and another one to the same peer may still be opening.
        var contact = world.Contacts[dialled.Other];
        if (HasLink(contact) && DepartureTo(contact, now) == now && !_peer!.Peer.Neighbours.HasLink(contact.Id))
            _peer.Handle(Opened(contact), OwnTime(now));
    }

    /// <summary>Tracks a new link, and closes others if there are too many.</summary>
    private void TrackLink(Contact contact, Instant now, Instant openAt)
    {
        _links!.Adopt(new TrackedLink(contact, openAt) { LastUsed = now });
        if (world.Options.MaxLinks is not { } maxLinks)
            return;

        foreach (var evicted in _links.ExcessBeside(contact.Id, maxLinks, _peer!.Peer.Neighbours))
        {
            OnClosed(evicted, isLost: false);
            Notify(evicted, LinkNotice.Closed, now);
        }
    }

    private void OnClosed(Contact contact, bool isLost)
    {
        var hadLink = _links?.Remove(_links.Find(contact.Id)) ?? _peer!.Peer.Neighbours.HasLink(contact.Id);
        if (!hadLink)
            return;

        world.Wire?.OnClosed(index, world.Directory.IndexOf(contact.Id), worker.Now);
        _peer!.Handle(new LinkClosed(contact, isLost), OwnTime(worker.Now));
    }

    /// <summary>Notifies the other side if the link is new. Across a partition, any link times out on this side instead.</summary>
    private void NotifyOpenedOrBreak(Contact contact, int receiver, bool isNew, Instant now)
    {
        if (IsPartitionedFrom(receiver, now))
            BreakLater(receiver, isNew, now);
        else if (isNew)
            Notify(contact, LinkNotice.Opened, now);
    }

    private readonly bool IsPartitionedFrom(int other, Instant at) => world.Links.IsCutOff(index, other, at);

    private void BreakLater(int other, bool isNew, Instant departure) =>
        PostToSelf(departure + LinkBreak.Timeout, index, new LinkBreak(other, IsLost: !isNew));

    private void OnBroken(LinkBreak broken, Instant now)
    {
        var contact = world.Contacts[broken.Other];

        // The link never opened or has closed meanwhile, but the protocol may still be waiting for it.
        if (!HasLink(contact))
            _peer!.Handle(new LinkClosed(contact, Lost: false), OwnTime(now));

        // If the partition has healed meanwhile, retransmissions have succeeded and the link stays open.
        else if (IsPartitionedFrom(broken.Other, now))
            OnClosed(contact, broken.IsLost);
    }

    private void Notify(Contact contact, LinkNotice notice, Instant now)
    {
        var receiver = world.Directory.IndexOf(contact.Id);
        if (IsPartitionedFrom(receiver, now))
            return;

        var sequence = ++_sent;
        var micros = world.Links.LatencyMicros(index, receiver, sequence);
        worker.Post(new SimulatedEvent(new Instant(now.Micros + micros), receiver, index, sequence, notice, SenderMode: Mode));
    }
}
