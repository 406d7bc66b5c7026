using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Log;

/// <summary>
/// A peer's log: the broadcasts that it keeps, the named subscriptions that read them, and replay between peers. It runs beside
/// <see cref="PeerComponent"/>, so that no broadcast waits for a disk.
/// </summary>
internal sealed class LogComponent : INodeComponent
{
    /// <summary>A reader yields after this many entries, so that a long replay does not block other work.</summary>
    public const int EntriesPerTurn = 64;

    /// <summary>Each <see cref="ILogOutput.OnInputRead"/> wakes the peer, and its bound on the mailbox is far higher.</summary>
    private const int MaxUnreportedBytes = 256 << 10;

    /// <summary>The interval of housekeeping, which expires old state and polls the partners (see <see cref="LogPartners"/>).</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly LogContext _context;
    private readonly LogPartners _partners;
    private readonly LogStorage _storage;
    private readonly LogExchange _exchange;
    private readonly BroadcastIntake _intake;
    private readonly FileBackfill? _backfill;
    private readonly DurableTopics _durable;
    private readonly Dictionary<string, ProxyClient> _proxyClients = [];
    private readonly CursorKeepers _keepers;
    private readonly LogDrain _drain;
    private readonly SubscriptionSurvey _survey;
    private readonly SubscriptionSteering _steering;
    private readonly UnattendedSubscriptionMonitor _unattended;
    private Instant _tickedAt;
    private long _bytesRead;

    /// <exception cref="IOException">The store cannot be read.</exception>
    public LogComponent(LogContext context, ILogStore? store, IDurableStore durable)
    {
        _context = context;
        _partners = new LogPartners(context);
        _storage = new LogStorage(context, store, durable, _partners);
        _exchange = new LogExchange(context, _storage, _partners);

        var catalog = _storage.Catalog;
        var cursors = _storage.Cursors;
        var requests = _exchange.Requests;
        _durable = new DurableTopics(
            context, catalog, _storage.Entries, _storage.Durable, cursors, _partners, requests, _exchange.Fetcher);
        _keepers = new CursorKeepers(context, _storage.File, cursors, _partners, requests, _durable);
        _drain = new LogDrain(
            context, cursors, _partners, _durable, hasFile: store is not null,
            newSender: () => new HandOverSender(context, catalog, cursors, _keepers, _partners, requests, hasFile: store is not null));

        var readers = new LogReaders(context, catalog, _storage.Entries, _partners, _exchange.Fetcher, _storage.Chunks, _durable.Fetcher);
        _intake = new BroadcastIntake(context, _storage, _exchange, readers, _drain);
        _backfill = _storage.File is { } file ? new FileBackfill(context, file, readers) : null;
        Subscriptions = new SubscriptionTable(context, catalog, _storage.Entries, _keepers, readers, _durable);

        var local = new LocalSubscriptions(context, catalog, _storage.Entries, Subscriptions, cursors);
        _survey = new SubscriptionSurvey(context, local, _partners, requests);
        _steering = new SubscriptionSteering(context, _survey, local, _keepers, _partners, requests, _durable.Purges);
        _unattended = new UnattendedSubscriptionMonitor(context, _survey, local, _partners);
    }

    public SubscriptionTable Subscriptions { get; }

    public Instant NextDeadline { get; private set; }

    /// <summary>Whether this log has to query other logs, and does not only respond to them.</summary>
    private bool NeedsPartners =>
        _storage.File is not null || Subscriptions.All.Count > 0 || _storage.Cursors.InMemory.Count > 0
        || _exchange.DiskWaits.NextDeadline != Instant.Never || _durable.IsInUse;

    /// <summary>Returns what the log holds. Changes go to <see cref="ILogHost.OnHoldingsChanged"/>.</summary>
    public Holding[] Measure() => _drain.Measure();

    /// <inheritdoc cref="LocalLog.ReadOwnRecent"/>
    public IReadOnlyCollection<LogEntry> ReadOwnRecent() => _storage.Entries.ReadOwnRecent();

    public void BeginInput(Instant now)
    {
        _context.Now = now + _context.ClockOffset;
        NextDeadline = Instant.Zero;
    }

    public void Flush() => _context.Output.Flush();

    /// <summary>Notes the size of an input that the <see cref="LogGateway"/> has counted against the bound of the mailbox.</summary>
    public void CountInput(long bytes) => _bytesRead += bytes;

    /// <summary>Takes the broadcasts of one turn of the peer, and the publishers that wait until their messages are on disk.</summary>
    public void OnBroadcasts(LogUpdate update, IReadOnlyList<DiskWait> waits)
    {
        foreach (var wait in waits)
            _exchange.DiskWaits.Add(wait);

        _intake.OnUpdate(update);
    }

    public void OnFrame(PeerId sender, LogFrame frame)
    {
        if (_partners.Find(sender) is not { IsLinked: true } from)
            return;

        switch (frame.Message)
        {
            case { MemberGreeting: not null } or { Inventory: not null } or { Append: not null }:
                _durable.OnRequest(from, frame.Message);
                break;
            case { ProxyCalls: not null }:
                _durable.OnProxyCalls(from, frame.Message);
                break;
            case { FindCursor: not null } or { KeepCursor: not null }:
                _keepers.OnRequest(from, frame.Message);
                break;
            case { ListSubscriptions: not null } or { Steer: not null }:
                _steering.OnRequest(from, frame.Message);
                break;
            default:
                _exchange.OnMessage(from, frame.Message);
                break;
        }
    }

    public void Publish(IDurableCall call)
    {
        if (_context.IsClusterMember)
            _durable.Publish(call);
        else
            ProxyClientOf(call.Declaration.Name).Add(call);
    }

    /// <inheritdoc cref="LocalLog.PayloadOf"/>
    public ReadOnlyMemory<byte> PayloadOf(StreamId stream, ulong sequence) => _storage.Entries.PayloadOf(stream, sequence);

    public void Steer(SteeringRequest request) => _steering.Handle(request);

    public void OnLinkChanged(MemberTable members, PeerId id)
    {
        _context.Members = members;
        _durable.Members.IsStale = true;
        if (members.Find(id) is { } neighbour)
        {
            _partners.OnLinkOpened(neighbour);
            _durable.Members.OnLinkOpened(id);
            return;
        }

        // If the peer's own goodbye has closed the link, a publisher behind it has not crashed, and may publish more.
        if (!_drain.HasPeerLeft)
            _partners.OnLinkClosed(id);
    }

    public void OnClusterChanged(MemberTable members)
    {
        _context.Members = members;
        _durable.Members.IsStale = true;
        _partners.OnClusterChanged();
    }

    public void OnMemberHasNoPeer(string node)
    {
        _durable.Members.IsStale = true;
        _partners.OnMemberHasNoPeer(node);
    }

    public void OnDirectoryFound(IReadOnlyList<Contact> closest) => _partners.OnDirectoryFound(closest);

    /// <summary>The peer has lost the messages that it had not sent yet, so their publishers must not wait any longer.</summary>
    public void OnPeerCrashed(Exception cause)
    {
        _exchange.DiskWaits.FailAll(cause);
        _drain.SetStopping(false);
    }

    /// <summary>Begins or undoes a drain; see <see cref="NodeLifeCycle"/>.</summary>
    public void SetDraining(bool isDraining) => _drain.SetDraining(isDraining);

    /// <summary>The peer leaves, and has given the log its last broadcast. <see cref="ILogOutput.OnHandedOver"/> follows.</summary>
    public void HandOver()
    {
        _exchange.Ends.CloseOwn();
        _drain.SetStopping(true);
    }

    /// <summary>The peer says goodbye, and its links are about to close.</summary>
    public void OnPeerLeft() => _drain.OnPeerLeft();

    public void Advance(Instant now)
    {
        _context.Now = now + _context.ClockOffset;
        _exchange.AnswerQueries();
        var isTick = _context.Now >= _tickedAt + TickInterval;
        _tickedAt = isTick ? _context.Now : _tickedAt;
        if (isTick || (_partners.IsStale && NeedsPartners))
            Tick();
        _durable.Advance(isTick);
        foreach (var client in _proxyClients.Values)
            client.Advance();

        _survey.Advance();
        var hasMore = _backfill?.Advance() == true;
        _exchange.HandOvers.Advance(_drain.IsDraining, _drain.IsStopping);
        _storage.File?.Advance();
        Subscriptions.Advance();
        _durable.Fetcher.Replicate();
        _drain.Advance(isTick);
        _exchange.DiskWaits.Advance();
        _exchange.Sender.Advance();
        _storage.Memory.Evict();
        _context.Disk?.Failure = _storage.Failure?.Message;
        if (_bytesRead > (isTick ? 0 : MaxUnreportedBytes))
        {
            _context.Output.OnInputRead(_bytesRead);
            _bytesRead = 0;
        }

        NextDeadline = _context.ToPeerTime(Instant.EarliestOf(
            hasMore ? _context.Now : Instant.Never,
            _context.TakeDeadline(),
            _tickedAt + TickInterval,
            Instant.EarliestOf(Subscriptions.All, static each => each.NextDeadline),
            _storage.File?.NextDeadline ?? Instant.Never,
            _exchange.NextDeadline));
    }

    /// <summary>Commits the pending changes to the file, and ends every subscription.</summary>
    /// <returns>The holdings that leave with the log.</returns>
    public Holding[] Close()
    {
        _durable.Close();
        foreach (var client in _proxyClients.Values)
            client.Close();
        foreach (var subscription in Subscriptions.All)
            subscription.SaveBeforeClose();

        _storage.File?.CommitBeforeClose();
        _storage.File?.Advance();
        foreach (var subscription in Subscriptions.All)
            subscription.Close();
        return _drain.MeasureAtClose();
    }

    public LogReport Report() => new(
        _exchange.Heads.HasDuplicateName, _storage.File?.Bytes, _storage.File?.Failure?.Message, _context.Counters with { },
        [.. Subscriptions.All.Where(each => !each.Key.IsTransient).Select(each => each.Report())
            .OrderByDescending(each => (each.Delay, each.Gaps))])
    {
        DurableTopics = _durable.Reports,

        // The monitor may not have noticed yet that a subscription is running here again.
        Unattended = [.. _unattended.Reports.ExceptBy(Subscriptions.All.Select(each => (each.Key.DisplayTopic, each.Key.DisplayName)),
            each => (each.Topic, each.Name))],
    };

    private ProxyClient ProxyClientOf(string topic) =>
        _proxyClients.GetValueOrDefault(topic) ?? (_proxyClients[topic] = new ProxyClient(_context, topic, _partners, _exchange.Requests));

    private void Tick()
    {
        _exchange.Requests.Expire();
        _exchange.DiskWaits.Expire();
        _storage.Expire();
        _partners.Expire();
        if (_exchange.Ends.OwnOpenStream is { } own && _durable.BroadcastsNone)
            _storage.Catalog.SetWithoutTopics(own, _context.DurableTopicsId);
        if (!NeedsPartners)
            return;

        _partners.Choose();
        _exchange.Heads.Advance();
        _exchange.Ends.Advance();
        _keepers.HandOverOrphans();
        _unattended.Advance();
    }
}
