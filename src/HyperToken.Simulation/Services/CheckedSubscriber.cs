using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;

namespace HyperToken.Simulation.Services;

/// <summary>A node's named subscription over all its lives. It confirms messages in order, and checks the promises of the log.</summary>
internal sealed class CheckedSubscriber(Service service, ServiceNode node, TimeSpan ago) : ILogSubscriber
{
    public const string Name = "checked";

    /// <summary>The time in which two running peers find each other. Marks may cover as much.</summary>
    private static readonly TimeSpan FewSeconds = TimeSpan.FromSeconds(6);

    private readonly Dictionary<NodeLife, Progress> _streams = [];
    private readonly HashSet<Publication> _received = [];
    private ((Instant Life, ulong Version) Order, List<NodeLife> Keepers) _lastSave = (default, []);
    private NodeLife[] _earlierKeepers = [];
    private Instant _subscribedAt;
    private Instant _owedSince = Instant.Never;
    private Instant _busyUntil;

    /// <summary>The time that it needs for each message.</summary>
    public TimeSpan Work { get; set; }

    public List<(Publication Message, bool IsMarked)> Deliveries { get; } = [];

    public List<LogGap> Gaps { get; } = [];

    /// <summary>Whether the subscription has begun in the node's latest life.</summary>
    public bool HasBegun { get; private set; }

    public bool MayLoseMessages => false;

    /// <summary>The messages that it has neither got nor been told to be lost, although a file or a live peer has had them.</summary>
    public IEnumerable<Publication> Missing => Owed.Where(message =>
        (message.IsOnDisk || message.Receivers.Any(life => !life.HasEnded)) && !Gaps.Any(gap => Names(gap, message)));

    private IEnumerable<Publication> Owed =>
        service.Lives.Values.SelectMany(life => life.Published).Where(message => message.At > _owedSince && !_received.Contains(message));

    public void Subscribe()
    {
        var (life, now) = (node.Life, node.Life.Log.Now);
        (_subscribedAt, _busyUntil, _earlierKeepers, HasBegun) = (service.Now, service.Now, [.. _lastSave.Keepers], false);
        life.Do(() => life.Log.Post(log => log.TrySubscribe(new SubscriptionKey(Topic: "", Name), new ReaderStart(Instant.Max(Instant.Zero, now + -ago), now), this)));
    }

    public void OnCursorKept(NodeLife owner, ulong version, NodeLife keeper)
    {
        var order = (owner.StartedAt, version);
        if (order.CompareTo(_lastSave.Order) > 0)
            _lastSave = (order, []);
        if (order == _lastSave.Order)
            _lastSave.Keepers.Add(keeper);
    }

    public void OnLifeEnding(bool isOrderly)
    {
        if (!HasBegun)
            ExcuseLostCursor();

        var isSaved = isOrderly && HasBegun && CouldReachCursor(_lastSave.Keepers, service.Now + (-2 * FewSeconds));
        foreach (var stream in _streams.Values)
            (stream.Final, stream.Confirmed, stream.Latest, stream.Marks) = (Math.Max(stream.Final, isSaved ? stream.Confirmed : 0), 0, 0, 0);
    }

    public bool Wants(EnvelopeBody message) => true;

    public void OnBegun(bool isNew)
    {
        ExcuseLostCursor();
        if (isNew && _owedSince != Instant.Never)
            service.Violate("a cursor that is kept is found", $"{node} begins anew");

        (HasBegun, _owedSince) = (true, Instant.Min(_owedSince, _subscribedAt));
    }

    public bool TryDeliver(Delivery delivery, bool mayBeRepeated)
    {
        var message = service.Lives[delivery.Message.Origin].Published[(int)delivery.Message.Sequence - 1];
        var stream = _streams.GetValueOrDefault(message.Publisher) ?? (_streams[message.Publisher] = new Progress());
        Require(delivery.Message.Payload.Length == message.Bytes, "a subscriber gets whole messages");
        Require(message.Number > stream.Latest, "a subscriber gets each publisher's messages in order");
        Require(message.Number > stream.Final, "an orderly stop repeats nothing");
        Require(_received.Add(message) || mayBeRepeated, "every repetition is marked");
        Require(!mayBeRepeated || ++stream.Marks <= stream.PeakPace + (2 * service.Log.MaxUnconfirmed), "marks cover a few seconds");
        if (!mayBeRepeated)
            stream.CountNew(service.Now);

        stream.Latest = message.Number;
        Deliveries.Add((message, mayBeRepeated));
        _busyUntil = Instant.Max(_busyUntil, service.Now) + Work;
        node.Life.DoAfter(_busyUntil - service.Now, () =>
        {
            if (service.Now < node.Life.Log.StoppedAt + NamedSubscription.DrainLimit)
                stream.Confirmed = message.Number;

            delivery.Confirm();
            node.Life.Log.Wake();
        });
        return true;

        void Require(bool isKept, string invariant)
        {
            if (!isKept)
                service.Violate(invariant, $"{node} gets {message}");
        }
    }

    public void OnGap(LogGap gap)
    {
        Gaps.Add(gap);
        if (gap.Publisher is not null && Owed.FirstOrDefault(message => Names(gap, message) && IsInReach(message)) is { } kept)
            service.Violate("no gap names a message that is kept in reach", $"{node} gives up {kept}");
    }

    public void OnStopping()
    {
    }

    public void OnEnded()
    {
    }

    private static bool Names(LogGap gap, Publication message) =>
        (gap.Publisher is null || gap.Publisher == message.Publisher.Contact.Id) && gap.First <= message.Number && message.Number <= gap.Last;

    private bool IsInReach(Publication message)
    {
        var since = service.Now + -FewSeconds;
        var isInMemory = service.Now - message.At < service.Peer.Broadcast.Repair.Window;
        return service.Lives.Values
            .Where(life => life == node.Life || (life.StartedAt < since && life.IsUntroubledSince(since) && node.Life.IsUntroubledSince(since)))
            .Any(life => (isInMemory && message.Receivers.Contains(life)) || life.Node.Store?.Has(message.Publisher.Stream, message.Number) == true);
    }

    private bool CouldReachCursor(IEnumerable<NodeLife> keepers, Instant since) =>
        node.Store is not null || (node.Life.IsUntroubledSince(since) && keepers.Any(keeper => keeper.IsUntroubledSince(since)));

    /// <summary>Without a file or a keeper of the last save, a life may find an older cursor or none. The promises then begin again.</summary>
    private void ExcuseLostCursor()
    {
        if (CouldReachCursor(_earlierKeepers, _subscribedAt))
            return;

        _owedSince = Instant.Never;
        _received.Clear();
        foreach (var stream in _streams.Values)
            stream.Final = 0;
    }

    /// <summary>The subscriber's progress in one life of a publisher.</summary>
    private sealed class Progress
    {
        private readonly Queue<Instant> _recent = [];

        /// <summary>The last message that this life of the subscriber has got.</summary>
        public ulong Latest { get; set; }

        public ulong Confirmed { get; set; }

        /// <summary>The last message that was confirmed before an orderly stop.</summary>
        public ulong Final { get; set; }

        public int Marks { get; set; }

        /// <summary>The most unmarked messages that have come within a few seconds.</summary>
        public int PeakPace { get; private set; }

        public void CountNew(Instant now)
        {
            _recent.Enqueue(now);
            while (now - _recent.Peek() > FewSeconds)
                _recent.Dequeue();

            PeakPace = Math.Max(PeakPace, _recent.Count);
        }
    }
}
