using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Checks that delegates really forward the broadcasts that they have acknowledged. Some time after the acknowledgement, this peer offers
/// the message (sends its id) to a random other contact of the subtree, which needs it only if the delegate has not served (forwarded to)
/// the subtree. Then that contact takes over, and the delegate's score falls.
/// </summary>
internal sealed class SubtreeChecks
{
    /// <summary>The maximum number of checks in flight. Further subtrees are not checked, and repair finds what they miss.</summary>
    private const int MaxOpen = 256;

    /// <summary>How long a peer checks every subtree after a delegate has failed a check.</summary>
    private static readonly TimeSpan AlertFor = TimeSpan.FromMinutes(5);

    private readonly TreeSettings _settings;
    private readonly ResponseTimeouts _timeouts;
    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly NeighbourScores _scores;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;

    // Allocated on first use: most peers forward to few others.
    private List<SubtreeCheck>? _open;
    private Disputes? _disputes;
    private Instant _alertUntil;

    public SubtreeChecks(
        TreeSettings settings,
        ResponseTimeouts timeouts,
        MessageMemory memory,
        Congestion congestion,
        NeighbourScores scores,
        RandomSource random,
        PeerCounters counters)
    {
        _congestion = congestion;
        _settings = settings;
        _timeouts = timeouts;
        _memory = memory;
        _scores = scores;
        _random = random;
        _counters = counters;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>May schedule a check of a subtree that its delegate has just acknowledged.</summary>
    public void Schedule(SubtreeTask task, Turn turn)
    {
        if (_settings.PeersPerCheck == 0
            || task is not { Delegate: { } delegateContact, IsRepairOffer: false, Message.Held.IsChunk: false }
            || _open?.Count == MaxOpen)
            return;

        // Unless a check has failed recently, check only a sample of subtrees: each with the probability PeersIn / PeersPerCheck.
        if (turn.Now >= _alertUntil && _random.Next(1 << 16) >= PeersIn(task, turn.Neighbours) / _settings.PeersPerCheck * (1 << 16))
            return;

        // A contact asks for the last message of a pack while it lacks the rest, which a validator may have stopped before it got here.
        if (!_memory.KeepsRestOfPack(task.Message.Held))
            return;

        var wait = _settings.CheckAfter + (2 * _timeouts.Of(delegateContact, turn.Neighbours)) + (4 * _timeouts.Lateness);
        var check = new SubtreeCheck(task, delegateContact, turn.Now + wait);
        (_open ??= []).Add(check);
        NextDeadline = Instant.Min(NextDeadline, check.Deadline);
    }

    /// <summary>Processes the response of a contact that has the message.</summary>
    /// <returns>Whether the response belongs to a check.</returns>
    public bool TryMatchHave(Contact from, MessageId id, Instant now)
    {
        if (Take(from, id) is not { } check)
            return false;

        _scores.RecordSuccess(check.Delegate.Id, now);
        return true;
    }

    /// <summary>Processes the response of a contact that lacks the message.</summary>
    /// <returns>The subtree, which has to be served again, or null if the response belongs to no check.</returns>
    public SubtreeTask? TryMatchWant(Contact from, MessageId id, Instant now)
    {
        if (Take(from, id) is not { } check)
            return null;

        if (_disputes?.Excuse(check.Delegate.Id, check.Task.Message.Held.Stream, now) == true)
            return check.Task;

        _counters.RegionsNotServed++;
        _scores.RecordFault(check.Delegate.Id, now);
        _alertUntil = now + AlertFor;
        return check.Task;
    }

    /// <summary>Processes the response of a contact that has refused the message.</summary>
    /// <returns>Whether the response belongs to a check.</returns>
    public bool TryMatchDecline(Contact from, MessageId id, Instant now)
    {
        if (Take(from, id) is not { } check)
            return false;

        OnDisputed(check.Task, from, now);
        return true;
    }

    /// <summary>Records that a contact has declined a message, or needs time to validate it; see <see cref="Disputes"/>.</summary>
    public void OnDisputed(SubtreeTask task, Contact by, Instant now) =>
        (_disputes ??= new Disputes()).Add(task.Message.Held.Stream, by.Id, now);

    /// <summary>Begins the checks that are due, and ends those that nobody has answered.</summary>
    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        for (var i = _open!.Count - 1; i >= 0; i--)
        {
            var check = _open[i];
            if (check.Deadline > turn.Now)
                continue;

            if (check.Asked is null && _congestion.PostponeRepair(check.DueAt, turn.Now) is { } later)
                check.Deadline = later;
            else if (check.Asked is not null || !TryAsk(check, turn))
                _open.RemoveAt(i);
        }

        UpdateNextDeadline();
    }

    /// <summary>Estimates the number of peers in a subtree. Checks in proportion to it cost the same in networks of any size.</summary>
    private static double PeersIn(SubtreeTask task, PeerNeighbours neighbours) =>
        Math.ScaleB(neighbours.Table.K, task.Height - neighbours.Table.NearHeight);

    private bool TryAsk(SubtreeCheck check, Turn turn)
    {
        var entries = turn.Neighbours.Table.BucketOf(check.Task.Subtree.Point);
        var start = entries.IsEmpty ? 0 : _random.Next(entries.Length);
        for (var i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[(start + i) % entries.Length];
            var contact = entry.Contact;
            if (!check.Task.Covers(contact) || contact.Id == check.Delegate.Id
                || _timeouts.TrustIn(entry) != Trust.Trusted || _scores.IsDistrusted(contact.Id, turn.Now))
                continue;

            check.Asked = contact;
            check.Deadline = turn.Now + _timeouts.Of(contact, turn.Neighbours);
            _counters.OffersSent++;
            turn.Send(contact, new OfferFrame(check.Task.Message.Held.Id, check.Task.Height));
            return true;
        }

        return false;
    }

    private SubtreeCheck? Take(Contact from, MessageId id)
    {
        var index = _open?.FindIndex(check => check.Asked?.Id == from.Id && check.Task.Message.Held.Id == id) ?? -1;
        if (index < 0)
            return null;

        var check = _open![index];
        _open.RemoveAt(index);
        UpdateNextDeadline();
        return check;
    }

    private void UpdateNextDeadline()
    {
        NextDeadline = Instant.Never;
        foreach (var check in _open!)
            NextDeadline = Instant.Min(NextDeadline, check.Deadline);
    }

    /// <summary>The check of one subtree, which a contact has acknowledged.</summary>
    private sealed class SubtreeCheck(SubtreeTask task, Contact delegateContact, Instant deadline)
    {
        public SubtreeTask Task { get; } = task;

        public Contact Delegate { get; } = delegateContact;

        /// <summary>The time at which to send the offer on idle lines.</summary>
        public Instant DueAt { get; } = deadline;

        /// <summary>The time at which to send the offer or, once it is sent, the deadline for the response.</summary>
        public Instant Deadline { get; set; } = deadline;

        /// <summary>The contact that was offered the message, or null before.</summary>
        public Contact? Asked { get; set; }
    }
}
