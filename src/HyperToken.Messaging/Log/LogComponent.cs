using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Status;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Log;

/// <summary>
/// A peer's log: the broadcasts that it keeps, the named subscriptions that read them, and replay between peers. It runs beside
/// <see cref="PeerComponent"/>, so that no broadcast waits for a disk.
/// </summary>
internal sealed class LogComponent : INodeComponent
{
    /// <summary>A reader yields after this many entries, so that a long replay does not block other work.</summary>
    public const int EntriesPerTurn = 64;

    /// <summary>Each <see cref="LogInputRead"/> wakes the peer, and its bound on the mailbox is far higher.</summary>
    private const int MaxUnreportedBytes = 256 << 10;

    /// <summary>The interval of housekeeping, which expires old state and polls the partners (see <see cref="LogPartners"/>).</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly LogContext _context;
    private readonly StreamCatalog _catalog;
    private readonly LogFile? _file;
    private readonly KeptCursors _cursors;
    private readonly BacklogGuard _backlogs;
    private readonly LogMemory _memory;
    private readonly LocalLog _local;
    private readonly ChunkCollector _chunks;
    private readonly SignatureChecks? _signatures;
    private readonly LogRequests _requests;
    private readonly HeadExchange _heads;
    private readonly PageSender _sender;
    private readonly PageFetcher _fetcher;
    private readonly DurableTopics _durable;
    private readonly CursorKeepers _keepers;
    private readonly LogReader? _backfillReader;
    private readonly LogReaders _readers;
    private readonly SubscriptionTable _subscriptions;
    private readonly LogPartners _partners;
    private readonly DiskWaitTracker _diskWaits;
    private readonly StreamEnds _ends;
    private readonly LogDrain _drain;
    private readonly HandOverReceiver _handOverReceiver;
    private readonly SubscriptionSurvey _survey;
    private readonly SubscriptionSteering _steering;
    private readonly UnattendedSubscriptionMonitor _unattended;

    /// <summary>The latest query of each kind from each peer. Each response costs a search, so a flood of queries is coalesced.</summary>
    private readonly OrderedDictionary<(LogPeer From, LogMessage.SaysOneofCase Kind), LogMessage> _pendingQueries = [];
    private Instant _tickedAt;
    private long _bytesRead;

    /// <exception cref="IOException">The store cannot be read.</exception>
    public LogComponent(LogContext context, ILogStore? store)
    {
        _context = context;
        _catalog = new StreamCatalog(context);
        _file = store is null ? null : new LogFile(context, store, _catalog);
        _partners = new LogPartners(context);
        _cursors = new KeptCursors(context, _catalog, _file);
        _backlogs = new BacklogGuard(context, _catalog, _cursors, _file);
        _catalog.HasBacklog = stream => _backlogs.HasUnread(stream.Id, first: 1, stream.Last);
        store?.EvictionPolicy = _backlogs;
        var storage = new DurableStorage(context, _catalog, store?.Durable ?? context.DurableMemory, isFile: store is not null);
        _memory = new LogMemory(context, _catalog, _backlogs, _partners, _file);
        _local = new LocalLog(context, _catalog, _memory, _file, storage);
        _chunks = new ChunkCollector(context);
        _requests = new LogRequests(context);
        if (context.ChecksSignatures)
            _signatures = new SignatureChecks(new ContactVerifier(new PeerCounters()), context.PeerSettings.Signatures, new PeerCounters());

        _ends = new StreamEnds(context, _catalog, _partners);
        _diskWaits = new DiskWaitTracker(context, _catalog, _file, _partners, _requests);
        _heads = new HeadExchange(context, _catalog, _ends, _partners, _requests, hasFile: store is not null);
        _sender = new PageSender(context, _catalog, _local, _partners, _requests, TrySignOrVerify);
        _fetcher = new PageFetcher(context, _local, _partners, _requests, _signatures);
        _durable = new DurableTopics(context, _catalog, _local, storage, _cursors, _partners, _requests, _fetcher);
        _keepers = new CursorKeepers(context, _file, _cursors, _partners, _requests, _durable);
        _drain = new LogDrain(
            context, _cursors, _partners, _durable, hasFile: store is not null,
            newSender: () => new HandOverSender(context, _catalog, _cursors, _keepers, _partners, _requests, hasFile: store is not null));
        _handOverReceiver = new HandOverReceiver(context, _catalog, _local, _file, _heads, _fetcher, _requests);
        _readers = new LogReaders(context, _catalog, _local, _partners, _fetcher, _chunks, _durable.Fetcher);
        _subscriptions = new SubscriptionTable(context, _catalog, _keepers, _readers, _durable);
        var localSubscriptions = new LocalSubscriptions(context, _catalog, _subscriptions, _cursors);
        _survey = new SubscriptionSurvey(context, localSubscriptions, _partners, _requests);
        _steering = new SubscriptionSteering(context, _survey, localSubscriptions, _keepers, _partners, _requests);
        _unattended = new UnattendedSubscriptionMonitor(context, _survey, localSubscriptions, _partners);
        if (store is null)
            return;

        _backfillReader = _readers.Open(
            topic: null,
            new ReaderStart(Instant.Max(Instant.Zero, context.Now + -context.Settings.KeepFor), context.Now), onGap: static _ => { });
        foreach (var track in _backfillReader.Tracks)
            track.MarkRead(track.Stream.FileCompleteUpTo);
    }

    public Instant NextDeadline { get; private set; }

    /// <summary>Whether this log has to query other logs, and does not only respond to them.</summary>
    private bool NeedsPartners =>
        _file is not null || _subscriptions.All.Count > 0 || _cursors.InMemory.Count > 0 || _diskWaits.NextDeadline != Instant.Never
        || _durable.IsInUse;

    /// <summary>Returns what the log holds. Changes are signalled with <see cref="HoldingsChanged"/>.</summary>
    public Holding[] Measure() => _drain.Measure();

    /// <inheritdoc cref="LocalLog.ReadOwnRecent"/>
    public IReadOnlyCollection<LogEntry> ReadOwnRecent() => _local.ReadOwnRecent();

    public void Handle(NodeSignal signal, Instant now)
    {
        (_context.Now, NextDeadline) = (now + _context.ClockOffset, Instant.Zero);
        _bytesRead += (signal as LogInput)?.Bytes ?? 0;
        _durable.Members.IsStale |= signal is NeighbourUnlinked or ClusterMembersChanged or MemberHasNoPeer;
        switch (signal)
        {
            case BroadcastsKept kept:
                foreach (var wait in kept.Waits)
                    _diskWaits.Add(wait);

                OnUpdate(kept.Update);
                break;
            case PublishDurably request:
                _durable.Publish(request);
                break;
            case ReadPayload read:
                _context.Signal(new PayloadRead(read.For, _local.PayloadOf(read.Stream, read.Sequence)));
                break;
            case LogFrameArrived arrived:
                OnFrame(arrived.From, arrived.Frame);
                break;
            case NeighbourLinked linked:
                _partners.OnLinkOpened(linked.Contact, linked.ClusterAddress, linked.Abilities);
                _durable.Members.OnLinkOpened(linked.Contact.Id);
                break;
            case NeighbourUnlinked when _drain.HasPeerLeft:
                // The peer's own goodbye has closed the link. A publisher behind it has not crashed, and may publish more.
                break;
            case NeighbourUnlinked unlinked:
                _partners.OnLinkClosed(unlinked.Id);
                break;
            case ClusterMembersChanged members:
                _partners.OnMembers(members.Others);
                break;
            case MemberHasNoPeer vacant:
                _partners.OnMemberHasNoPeer(vacant.Node);
                break;
            case DirectoryFound found:
                _partners.OnDirectoryFound(found.Closest);
                break;
            case PeerCrashed crashed:
                _diskWaits.FailAll(crashed.Cause);
                _drain.SetLeaving(false);
                break;
            case DrainingChanged changed:
                _drain.SetDraining(changed.IsDraining);
                break;
            case HandOverLog:
                _ends.CloseOwn();
                _drain.SetLeaving(true);
                break;
            case PeerLeft:
                _drain.OnPeerLeft();
                break;
            case SteeringRequest request:
                _steering.Handle(request);
                break;
            default:
                _subscriptions.Handle(signal);
                break;
        }
    }

    public void Advance(Instant now)
    {
        _context.Now = now + _context.ClockOffset;
        AnswerQueries();
        var isTick = _context.Now >= _tickedAt + TickInterval;
        _tickedAt = isTick ? _context.Now : _tickedAt;
        if (isTick || (_partners.IsStale && NeedsPartners))
            Tick();
        _durable.Advance(isTick);

        _survey.Advance();
        var hasMore = BackfillFile();
        _handOverReceiver.Advance(_drain.IsDraining, _drain.IsLeaving);
        _file?.Advance();
        _subscriptions.Advance();
        _durable.Fetcher.Replicate();
        _drain.Advance(isTick);
        _diskWaits.Advance();
        _sender.Advance();
        _memory.Evict();
        if (_bytesRead > (isTick ? 0 : MaxUnreportedBytes))
        {
            _context.Signal(new LogInputRead(_bytesRead));
            _bytesRead = 0;
        }

        NextDeadline = Instant.EarliestOf(
            hasMore ? _context.Now : Instant.Never,
            _context.TakeDeadline(),
            _tickedAt + TickInterval,
            Instant.EarliestOf(_subscriptions.All, static each => each.NextDeadline),
            _file?.NextDeadline ?? Instant.Never,
            _diskWaits.NextDeadline,
            _sender.NextDeadline) + -_context.ClockOffset;
    }

    /// <summary>Commits the pending changes to the file, and ends every subscription.</summary>
    /// <returns>What the log takes with it.</returns>
    public Holding[] Close()
    {
        _durable.Close();
        foreach (var subscription in _subscriptions.All)
            subscription.SaveBeforeClose();

        _file?.CommitBeforeClose();
        _file?.Advance();
        foreach (var subscription in _subscriptions.All)
            subscription.Close();
        return _drain.MeasureAtClose();
    }

    public LogReport Report() => new(
        _heads.HasDuplicateName, _file?.Bytes, _file?.Failure?.Message, _context.Counters with { },
        [.. _subscriptions.All.Where(each => !each.Key.IsTransient).Select(each => each.Report())
            .OrderByDescending(each => (each.Delay, each.Gaps))])
    {
        DurableTopics = _durable.Reports,

        // The monitor may not have noticed yet that a subscription is running here again.
        Unattended = [.. _unattended.Reports.ExceptBy(_subscriptions.All.Select(each => (each.Key.DisplayTopic, each.Key.DisplayName)),
            each => (each.Topic, each.Name))],
    };

    private void OnUpdate(LogUpdate update)
    {
        foreach (var (id, last) in update.Evicted)
        {
            _catalog.Get(id).LastEvicted = last;
            _catalog.Extend(_catalog.Get(id), last, last.At + _context.Settings.RememberStreamsFor);
        }

        foreach (var (entry, form) in update.Envelopes)
        {
            (entry.IsUnverified, entry.IsOwnUnsigned) = (form == MessageForm.Unchecked, form == MessageForm.OwnUnsigned);
            entry.IsVouchedFor = form is MessageForm.Unsigned or MessageForm.OwnUnsigned;
            var isWholeMessage = entry.IsVouchedFor || form is MessageForm.Whole or MessageForm.Unchecked;

            // With a file, every entry is written, so its signature cannot be deferred until another peer asks for the entry.
            if (isWholeMessage && (_file is null || TrySignOrVerify(entry)))
                OnBroadcast(entry);
            else if (form == MessageForm.Chunk && _chunks.Add(entry) is { } whole)
                OnBroadcast(whole);
        }
    }

    private void OnFrame(PeerId sender, LogFrame frame)
    {
        if (_partners.Find(sender) is not { IsLinked: true } from)
            return;

        switch (frame.Message)
        {
            case { ListHeads: not null } or { CheckDisk: not null }:
                _context.Counters.Dropped += _pendingQueries.ContainsKey((from, frame.Message.SaysCase)) ? 1 : 0;
                _pendingQueries[(from, frame.Message.SaysCase)] = frame.Message;
                break;
            case { Read: not null }:
                _sender.OnReadRequest(from, frame.Message);
                break;
            case { FindCursor: not null } or { KeepCursor: not null }:
                _keepers.OnRequest(from, frame.Message);
                break;
            case { ListSubscriptions: not null } or { Steer: not null }:
                _steering.OnRequest(from, frame.Message);
                break;
            case { MemberGreeting: not null } or { Inventory: not null } or { Append: not null }:
                _durable.OnRequest(from, frame.Message);
                break;
            case { HandOver: not null }:
                _handOverReceiver.OnOffer(from, frame.Message);
                break;
            default:
                _requests.OnAnswer(from, frame.Message);
                break;
        }
    }

    private void OnBroadcast(LogEntry entry)
    {
        // The peer accepts unsigned messages in the name of publishers that it does not know, such as those from before its restart. The
        // log may remember that the stream is signed, and then rejects them as forged.
        var known = _catalog.Find(entry.Stream);
        if (known is DurableStream || (_context.ChecksSignatures && known?.IsSigned == true && !entry.IsSignedOrVouchedFor))
        {
            _context.Counters.Refused++;
            return;
        }

        var stream = _local.Add(entry);
        stream.LastAt = Instant.Max(stream.LastAt, entry.At);
        stream.Arrivals.Add(entry.Last - entry.First + 1, entry.At);
        _readers.OnBroadcast(stream, entry);
        if (stream.IsOwn)
            _diskWaits.OnOwnEntry(entry);
        if (stream.IsOwn && entry.At >= _context.StartedAt && !_drain.IsLeaving)
            _ends.OnOwnBroadcast(stream);
    }

    /// <summary>
    /// Creates or verifies an entry's signature if that step was deferred. Returns whether the file or another peer may get the entry.
    /// </summary>
    private bool TrySignOrVerify(LogEntry entry)
    {
        if (entry.IsOwnUnsigned)
            (entry.LateSignedBytes, entry.IsOwnUnsigned) = (_context.Signer!.SignLate(entry.Envelopes().Single()).Bytes, false);

        entry.IsUnverified = entry.IsUnverified && !entry.Envelopes().All(envelope => _signatures!.IsGenuine(envelope, envelope.OpenAll()));
        _context.Counters.Refused += entry.IsUnverified ? 1 : 0;
        return !entry.IsUnverified;
    }

    private void AnswerQueries()
    {
        foreach (var ((from, _), query) in _pendingQueries)
        {
            if (query.ListHeads is not null)
                _heads.OnListHeads(from, query);
            else
                _diskWaits.OnCheckRequest(from, query);
        }

        _pendingQueries.Clear();
    }

    private void Tick()
    {
        _backlogs.OnTick();
        _requests.Expire();
        _catalog.Expire();
        _chunks.Expire();
        _diskWaits.Expire();
        _memory.CheckBacklogs();
        _partners.Expire();
        if (_ends.OwnOpenStream is { } own && _durable.BroadcastsNone)
            _catalog.SetWithoutTopics(own, _context.DurableTopicsId);
        if (!NeedsPartners)
            return;

        _partners.Choose();
        _heads.Advance();
        _ends.Advance();
        _keepers.HandOverOrphans();
        _unattended.Advance();
    }

    /// <summary>Advances the file's reader, which fetches the entries that the file lacks. Returns true if more work is ready.</summary>
    private bool BackfillFile()
    {
        for (var budget = EntriesPerTurn; budget > 0; budget--)
        {
            if (_file is not { Failure: null } || _backfillReader!.Peek() is not var (track, entry))
                return false;

            // Entries are appended when they reach the log. Only those that a failing file may have dropped are appended again.
            if (entry.First <= track.Stream.LastDropped)
                _file.Append(track.Stream, entry);

            track.Stream.FileCompleteUpTo = entry.Last;
            track.MarkRead(entry.Last);
            _file.Save(track.Stream);
        }

        return true;
    }
}
