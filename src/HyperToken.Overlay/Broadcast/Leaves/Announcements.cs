using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Leaves;

/// <summary>
/// Tracks messages that a leaf's standby supernodes have announced but that have not arrived. A standby sends only message ids, and the
/// primary supernode sends the messages. The leaf first gives the primary some time, and then asks the standbys one after another.
/// </summary>
internal sealed class Announcements
{
    /// <summary>The maximum number of messages to track. Repair fetches further ones.</summary>
    private const int MaxWaiting = 4096;

    /// <summary>The maximum number of requests for one message.</summary>
    private const int MaxRequests = 6;

    /// <summary>The time after which another supernode is asked. It doubles after each full round.</summary>
    private static readonly TimeSpan MinResponseTimeout = TimeSpan.FromMilliseconds(400);

    private readonly PrimaryPatience _patience;
    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly PeerCounters _counters;
    private readonly Dictionary<MessageId, AnnouncedMessage> _waiting = [];
    private readonly PriorityQueue<MessageId, long> _due = new();

    public Announcements(SupernodeSettings settings, MessageMemory memory, Congestion congestion, PeerCounters counters)
    {
        _congestion = congestion;
        _patience = new PrimaryPatience(settings);
        _memory = memory;
        _counters = counters;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _due.TryPeek(out _, out var micros) ? new Instant(micros) : Instant.Never;

    /// <summary>The number of messages being tracked.</summary>
    public int Count => _waiting.Count;

    /// <summary>Records that a supernode has announced a missing message.</summary>
    public void OnHave(Contact from, MessageId id, Turn turn)
    {
        if (_waiting.TryGetValue(id, out var known))
        {
            known.Add(from);
            return;
        }

        if (_waiting.Count == MaxWaiting)
        {
            _counters.AnnouncementsDropped++;
            return;
        }

        // With regions, an early request would often go to another one.
        var wait = turn.Neighbours.Region.IsSet ? _patience.DeliveryTimeout : _patience.Current;
        _waiting.Add(id, new AnnouncedMessage(from, turn.Now));
        _due.Enqueue(id, (turn.Now + wait).Micros);
    }

    /// <summary>Records that a message has arrived.</summary>
    public void OnPayload(Contact from, MessageId id, int length, Instant now)
    {
        _patience.OnMessage(length);
        if (_waiting.Remove(id, out var announced))
            _patience.OnDelivery(now - announced.WaitStartFor(from));
    }

    /// <summary>Requests messages that are overdue.</summary>
    public void Advance(Turn turn)
    {
        while (_due.TryPeek(out var id, out var micros) && micros <= turn.Now.Micros)
        {
            _due.Dequeue();
            if (!_waiting.TryGetValue(id, out var announced))
                continue;
            if (Congestion.NextLook(announced.WaitingSince + PatienceFor(announced, turn), turn.Now) is { } later)
            {
                _due.Enqueue(id, later.Micros);
                continue;
            }

            if (announced.Requests == MaxRequests)
            {
                _waiting.Remove(id);
                continue;
            }

            var shortest = _patience.DeliveryTimeout > MinResponseTimeout ? _patience.DeliveryTimeout : MinResponseTimeout;
            var responseTimeout = shortest * (1 << announced.Rounds);
            _patience.OnRequested();
            turn.Send(announced.StartNextRequest(turn.Now), new WantFrame(id));
            _due.Enqueue(id, (turn.Now + responseTimeout).Micros);
        }
    }

    /// <summary>
    /// On full lines, a message may cross many queues before the primary has it. That wait is over once the leaf has requested it, or if
    /// the primary has announced it while it was a standby. Only a supernode's queue for this leaf can still hold the message then.
    /// </summary>
    private TimeSpan PatienceFor(AnnouncedMessage announced, Turn turn) =>
        announced.Requests > 0 || (turn.Neighbours.Role?.Primary is { } primary && announced.IsAnnouncedBy(primary))
            ? Durations.Shorter(_congestion.LongestWait, _congestion.RepairPatience)
            : _congestion.RepairPatience;

    private sealed class AnnouncedMessage(Contact first, Instant announcedAt)
    {
        private const int MaxContacts = 4;
        private readonly List<Contact> _contacts = [first];
        private Instant _firstRequestAt;
        private Instant _lastRequestAt;

        /// <summary>The time of the announcement, or of the latest request.</summary>
        public Instant WaitingSince => Requests == 0 ? announcedAt : _lastRequestAt;

        public int Requests { get; private set; }

        /// <summary>The number of times that every supernode was asked.</summary>
        public int Rounds => Requests / _contacts.Count;

        public void Add(Contact contact)
        {
            if (_contacts.Count < MaxContacts && !IsAnnouncedBy(contact))
                _contacts.Add(contact);
        }

        public bool IsAnnouncedBy(Contact contact) => _contacts.Exists(known => known.Id == contact.Id);

        /// <summary>Counts a request and returns the supernode to send it to.</summary>
        public Contact StartNextRequest(Instant now)
        {
            if (Requests == 0)
                _firstRequestAt = now;

            _lastRequestAt = now;
            return _contacts[Requests++ % _contacts.Count];
        }

        /// <summary>
        /// The time from which this contact could have sent the message: the first request if it was asked, otherwise the first
        /// announcement.
        /// </summary>
        public Instant WaitStartFor(Contact contact) =>
            _contacts.FindIndex(known => known.Id == contact.Id) is >= 0 and var index && index < Requests ? _firstRequestAt : announcedAt;
    }
}
