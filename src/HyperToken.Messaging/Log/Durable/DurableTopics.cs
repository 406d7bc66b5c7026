using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The part of a log that keeps durable topics. Their streams are read like all others, but they go only to a few replicas, and stay there
/// until they are confirmed. docs/explanation/durable-topics.md explains the protocol.
/// </summary>
internal sealed class DurableTopics
{
    /// <summary>A node that stops has only seconds, so it asks for receipts this often while it has messages to hand over.</summary>
    private static readonly TimeSpan HandOverInterval = TimeSpan.FromMilliseconds(50);

    private readonly LogContext _context;
    private readonly StreamCatalog _catalog;
    private readonly LocalLog _local;
    private readonly KeptCursors _cursors;
    private readonly LogPartners _partners;
    private readonly LogRequests _requests;
    private readonly DurableStorage _storage;
    private readonly DurablePlacement _placement;
    private readonly InventoryExchange _inventories;
    private readonly AppendExchange _appends;
    private readonly CursorSpreader _spreader;
    private readonly DurableFigures _figures;
    private readonly DurableHolding _holding;
    private readonly Dictionary<string, DurablePublisher> _publishers;
    private readonly Dictionary<DurableTopic, DurableRetention> _retentions = [];
    private string[] _subscribedTopics = [];
    private Instant _handOverAt = Instant.Never;
    private bool _isDraining;
    private bool _isLeaving;

    public DurableTopics(
        LogContext context, StreamCatalog catalog, LocalLog local, DurableStorage storage, KeptCursors cursors, LogPartners partners,
        LogRequests requests, PageFetcher pages)
    {
        _context = context;
        _catalog = catalog;
        _local = local;
        _storage = storage;
        _cursors = cursors;
        _partners = partners;
        _requests = requests;
        Members = new DurableMembers(context, partners, requests);
        Fetcher = new DurableFetcher(context, Members, pages);
        Purges = new DurablePurges(context, catalog, partners, Members, storage);
        pages.Lacking = Fetcher.OnLacking;
        storage.TryMakeSpace = TryMakeSpace;
        _placement = new DurablePlacement(context, catalog, Members, storage);
        _holding = new DurableHolding(context, catalog, Members, storage);
        _inventories = new InventoryExchange(context, catalog, Members, storage, _holding, requests);
        _appends = new AppendExchange(context, catalog, local, Members, storage, requests);
        _spreader = new CursorSpreader(context, Members);
        _figures = new DurableFigures(context, Members, storage);
        _publishers = catalog.DurableTopics.Where(topic => topic.IsDeclared).ToDictionary(topic => topic.Name, NewPublisher);
    }

    public DurableMembers Members { get; }

    public DurableFetcher Fetcher { get; }

    public DurablePurges Purges { get; }

    /// <summary>Whether this node or another member knows a durable topic.</summary>
    public bool IsInUse => _context.IsClusterMember && _catalog.DurableTopics.Count + Members.All.Count > 0;

    /// <summary>The state at the last tick.</summary>
    public IReadOnlyList<DurableTopicReport> Reports { get; private set; } = [];

    /// <summary>Whether a node that leaves has nothing more to wait for.</summary>
    public bool IsHandedOver => _publishers.Values.All(each => !each.HasOpenCalls)
        && _retentions.All(each => each.Key.OtherReplicas.Length == 0 || each.Value.IsHandedOver);

    /// <summary>Whether this process has never broadcast a topic that it declares, and never will.</summary>
    public bool BroadcastsNone =>
        _publishers.Values.All(each => each is { Topic.IsDeclared: false } or { Topic.IsActive: true, HasDeclined: false });

    public void Publish(IDurableCall request)
    {
        var name = request.Declaration.Name;
        if (!_publishers.TryGetValue(name, out var publisher))
        {
            _publishers[name] = publisher = NewPublisher(_catalog.GetTopic(name));
            Members.IsStale = true;
        }

        publisher.Add(request);
    }

    /// <summary>Publishes the messages of a peer outside the cluster. A node that drains leaves them to one that stays.</summary>
    public void OnProxyCalls(LogPeer from, LogMessage request)
    {
        var isKnown = _catalog.FindTopic(request.ProxyCalls.Topic) is not null;
        if (!_context.IsClusterMember || !_context.IsPrivateNetwork
            || (!isKnown && _catalog.DurableTopics.Count >= 2 * LogFrame.MaxDurableTopics))
            _context.Counters.Refused++;
        else if (_isDraining)
            Answer(new ProxyResults());
        else
            Array.ForEach(ProxiedCall.Read(request.ProxyCalls, _context.PeerSettings.Broadcast.MaxPayloadBytes, Answer), Publish);

        void Answer(ProxyResults results) => _requests.Answer(from, request, new LogMessage { ProxyResults = results });
    }

    /// <param name="isDraining">Whether this node hands its messages to the members that stay.</param>
    /// <param name="isStopping">Whether it does so for the last time, and is no replica even if publishers need one.</param>
    public void SetDraining(bool isDraining, bool isStopping)
    {
        _isDraining = isDraining;
        _isLeaving = isStopping;
        _handOverAt = isDraining ? _context.Now : Instant.Never;
        Members.IsStale = true;
        foreach (var stream in _catalog.DurableTopics.SelectMany(topic => topic.Streams))
            stream.LastAtDrain = stream.Last;
    }

    public Holding Measure() => _isDraining ? _holding.OfDrainingNode(_isLeaving)
        : IsInUse ? _holding.OfStayingNode()
        : new Holding(KeptKind.DurableMessages);

    public Holding MeasureAtClose()
    {
        foreach (var topic in _catalog.DurableTopics)
        {
            UpdateCursors(topic);
            RetentionOf(topic).FollowCursors();
        }

        return _isDraining ? _holding.OfDrainingNode(isStopping: true) : _holding.OfAbruptEnd();
    }

    /// <summary>Sets the topics and patterns of the subscriptions that this node runs.</summary>
    public void OnSubscriptionsChanged(IEnumerable<string> topics)
    {
        _subscribedTopics = [.. topics.Distinct()];
        foreach (var topic in _catalog.DurableTopics)
            UpdateReading(topic);
        _context.WakeAt(_context.Now);
    }

    /// <summary>Returns the other replicas of the topics that a subscription reads. They keep its cursor.</summary>
    public IEnumerable<LogPeer> ReplicasFor(CursorName name) =>
        ReadBy(name).SelectMany(topic => topic.OtherReplicas).Select(member => member.Peer);

    /// <summary>Whether a subscription may begin, because this node knows the replicas of its topics and their streams.</summary>
    public bool IsReadyFor(CursorName name) => !IsInUse
        || ReadBy(name).All(topic => Members.IsKnown && topic.OtherReplicas.All(member => member.CopyOf(topic).HasListedAll));

    public void OnRequest(LogPeer from, LogMessage request)
    {
        if (from.ClusterAddress is null)
        {
            _context.Counters.Refused++;
            return;
        }

        if (request.MemberGreeting is not null)
        {
            Members.OnGreeting(from, request);
            return;
        }

        var name = request.Append?.Topic ?? request.Inventory.Topic;
        if (Members.IsStale && _catalog.FindTopic(name) is not { IsActive: true })
            _placement.Update(_isDraining, _isLeaving);
        if (Members.Find(from) is not { Profile: not null } member || _catalog.FindTopic(name) is not { } topic)
        {
            _requests.Answer(from, request, new LogMessage());
        }
        else if (request.Append is not null)
        {
            _appends.OnAppend(member, topic, request);
        }
        else
        {
            var isUrgent = !member.IsStaying || !member.CopyOf(topic).HasListedToReplica;
            _inventories.OnInventory(member, topic, request);
            if (isUrgent)
                Fetcher.Review(topic);
        }
    }

    /// <summary>Commits and sends new messages. Call it before the readers have their turn.</summary>
    public void Advance(bool isTick)
    {
        if (!IsInUse)
            return;
        if (isTick || Members.IsStale)
            _placement.Update(_isDraining, _isLeaving);

        AdvancePublishers(isTick);
        var isHandOverDue = _context.IsDueElseSchedule(_handOverAt);
        if (isHandOverDue)
        {
            var goesOn = _isLeaving || Measure() is { IsSettled: false, Successors: not Successors.None };
            _handOverAt = goesOn ? _context.Now + HandOverInterval : Instant.Never;
            _context.WakeAt(_handOverAt);
        }

        foreach (var topic in _catalog.DurableTopics)
        {
            if (topic.IsActive && Members.IsKnown && (isTick || isHandOverDue || topic.NeedsReview))
                Review(topic, isTick || isHandOverDue);
        }

        Purges.Advance();
        if (isTick)
            Reports = [.. _catalog.DurableTopics.Where(_placement.IsInUse).Select(ReportOf)];
    }

    public void Close()
    {
        foreach (var publisher in _publishers.Values)
            publisher.Close();
    }

    private DurablePublisher NewPublisher(DurableTopic topic) => new(_context, topic, _catalog, _local, Members, _storage, _appends);

    private void AdvancePublishers(bool isTick)
    {
        foreach (var publisher in _publishers.Values.Where(static each => each.HasOpenCalls))
        {
            if (_placement.IsBroadcast(publisher.Topic))
                publisher.Decline();
            else if (_isLeaving && !_storage.IsFile && publisher.Topic.OtherReplicas.Length == 0)
                publisher.Close();
            publisher.Number();
            if (isTick)
                publisher.Expire();
        }

        _storage.Commit();
        foreach (var publisher in _publishers.Values)
            publisher.Send();
    }

    private void Review(DurableTopic topic, bool isTick)
    {
        UpdateReading(topic);
        topic.NeedsReview = false;
        UpdateCursors(topic);
        if (_cursors.AreAllKnown)
            RetentionOf(topic).Review(_isDraining, _isLeaving);
        if (isTick)
        {
            RetentionOf(topic).ExpireStreams();
            Fetcher.Review(topic);
        }

        // Cursors go first, so that a new replica knows the subscriptions before it has anything to delete.
        _spreader.Spread(topic);
        _inventories.Send(topic, isTick);
    }

    private bool TryMakeSpace()
    {
        foreach (var topic in _catalog.DurableTopics.OrderByDescending(each => each.Bytes))
        {
            UpdateCursors(topic);
            if (_cursors.AreAllKnown && RetentionOf(topic).TryMakeSpace())
                return true;
        }

        return false;
    }

    private void UpdateCursors(DurableTopic topic) =>
        topic.Cursors = [.. _cursors.Known.Where(copy => topic.Declaration.IsReadBy(copy.Cursor.Name.Topic))];

    private void UpdateReading(DurableTopic topic)
    {
        if (topic.IsRead == (_subscribedTopics.Any(topic.Declaration.IsReadBy) || Purges.IsRunning(topic)))
            return;
        topic.IsRead = !topic.IsRead;
        topic.NeedsReview = true;

        // A member that has not heard of a short break has never stopped listing.
        foreach (var copy in Members.All.Select(member => member.CopyOf(topic)).Where(each => each.Sent.Role is { IsReading: false }))
            copy.HasListedAll = false;
    }

    private DurableTopicReport ReportOf(DurableTopic topic)
    {
        var isDurable = topic.IsActive && Members.IsKnown && Members.IsDeclaredByAny(topic);
        var lack = isDurable ? _publishers.GetValueOrDefault(topic.Name)?.FindLackOfMembers() : null;
        return _figures.Complete(topic, _placement.ReportOf(topic)) with { RefusesBecause = lack ?? "" };
    }

    private IEnumerable<DurableTopic> ReadBy(CursorName name) =>
        _catalog.DurableTopics.Where(topic => topic.Declaration.IsReadBy(name.Topic));

    private DurableRetention RetentionOf(DurableTopic topic) => _retentions.GetValueOrDefault(topic)
        ?? (_retentions[topic] = new DurableRetention(_context, topic, _catalog, _partners, Members, _storage));
}
