using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Signals <see cref="AbsenceNoticed"/> if this peer was away for too long to fetch what it has missed. The <see cref="LossDetector"/>
/// cannot see that, because nobody lists an expired message.
/// </summary>
/// <remarks>
/// A peer knows that it was away if it has slept, or if it is a leaf and has heard no supernode. Other silence proves nothing: the
/// network may be quiet, or the others may have been away. And a peer in a partition hears no silence at all. So contacts that reconnect
/// name the newest message that has expired at each, and whoever lacks it was away.
/// </remarks>
/// <param name="memory">The peer's memory.</param>
/// <param name="heartbeatInterval">The interval at which a leaf hears from its supernodes.</param>
internal sealed class AbsenceDetector(MessageMemory memory, TimeSpan heartbeatInterval)
{
    /// <summary>The error of a message's age, which is rounded and omits the time in flight.</summary>
    private static readonly TimeSpan AgeTolerance = TimeSpan.FromSeconds(2);

    /// <summary>The routing table learns of frames in batches, so its times are late: by default for up to half of this.</summary>
    private static readonly TimeSpan LastSeenTolerance = TimeSpan.FromSeconds(10);

    private Instant _firstHeardAt = Instant.Never;
    private bool _wasLeaf;

    // Allocated on first use: most peers never lose contact.
    private Outages? _outages;

    /// <summary>When the peer last heard from the network, or <see cref="Instant.Never"/> if it never has.</summary>
    public Instant LastHeardAt { get; private set; } = Instant.Never;

    /// <summary>A peer that wakes needs the rest of the retention to find its contacts, and to fetch what it has missed.</summary>
    public static TimeSpan LongestHarmlessSleep(TimeSpan retention) => retention * 11 / 12;

    /// <summary>
    /// Returns the newest expired message, which this peer reports to a contact that reconnects. Messages that it published before it met
    /// any peer do not count, because nobody could miss them.
    /// </summary>
    public ExpiredMessage NewestExpired(Instant now)
    {
        memory.Expire(now);
        return memory.Expiry?.NewestSince(_firstHeardAt, now) ?? ExpiredMessage.None;
    }

    /// <summary>Records a frame. After a sleep or a long silence, its sender counts as returned, so the two compare digests.</summary>
    public void OnHeard(Contact from, in Turn turn)
    {
        // Without a supernode, a leaf gets no broadcasts, whoever else it hears.
        var isLeaf = turn.Neighbours.IsLeaf;
        if (isLeaf && turn.Neighbours.Role!.Supernodes.Count == 0)
            return;

        if (LastHeardAt == Instant.Never)
            _firstHeardAt = turn.Now;
        else if (turn.Now - LastHeardAt > memory.Keeps || _outages?.Slept > TimeSpan.Zero)
            EndSilence(from, isLeaf && _wasLeaf, turn);

        LastHeardAt = turn.Now;
        _wasLeaf = isLeaf;
    }

    /// <summary>Records a sleep, unless the peer had nobody to miss.</summary>
    public void OnWoke(TimeSpan slept, Turn turn)
    {
        if (turn.Neighbours.Table.Count + turn.Neighbours.Linked.Count == 0)
            return;

        // A peer may have started with contacts, and have heard none of them yet.
        if (LastHeardAt == Instant.Never)
            LastHeardAt = _firstHeardAt = memory.StartedAt ?? turn.Now - slept;

        (_outages ??= new Outages()).Slept += slept;
    }

    /// <summary>Call this while the contact is still in the snapshot of the table.</summary>
    public void OnEvicted(Contact contact, PeerNeighbours neighbours)
    {
        if (neighbours.Table.EntryOf(contact.Id) is { } entry)
            (_outages ??= new Outages()).Lost.Add(contact.Id, entry.LastSeen - LastSeenTolerance);
    }

    public void OnDigest(Contact from, DigestFrame digest, Turn turn)
    {
        if (digest.Expired is not { } expired)
            return;

        // A paused virtual machine does not count the pause, so a message that it has missed may seem to belong to an earlier absence.
        // But a contact that reconnects for the second time has lost this peer again.
        var wasLostAgain = digest.WantsReply && _outages?.Witnesses?.HasNamedAnother(from.Id, expired) == true;
        OnExpired(from, expired, wasLostAgain, turn);
        _outages?.Witnesses?.Add(from.Id, expired);
    }

    private void EndSilence(Contact from, bool isLeaf, Turn turn)
    {
        var outages = _outages ??= new Outages();
        var silence = turn.Now - LastHeardAt;
        if (outages.Slept > LongestHarmlessSleep(memory.Keeps) || (isLeaf && silence > memory.Keeps && silence > 2 * heartbeatInterval))
            Report(LastHeardAt, isWitnessed: false, turn);

        outages.Slept = TimeSpan.Zero;
        outages.SilentSince = LastHeardAt;
        outages.SilentUntil = turn.Now;
        turn.Signal(new ContactReturned(from));
    }

    private void OnExpired(Contact witness, ExpiredMessage expired, bool wasLostAgain, Turn turn)
    {
        // A younger message has expired early, at a peer with a shorter window. Others may still have it.
        var age = TimeSpan.FromMilliseconds(expired.AgeMillis);
        if (expired.Sequence == 0 || age + AgeTolerance < memory.Keeps || !memory.HasMissed(expired.Stream, expired.Sequence))
            return;

        // The position needs no clock, so it also holds for a virtual machine that was paused.
        var publishedAt = turn.Now - age;
        var wasOwed = publishedAt >= _firstHeardAt + AgeTolerance || memory.HasSkipped(expired.Stream, expired.Sequence);
        if (!wasOwed)
            return;

        var outages = _outages ??= new Outages();
        var seemsReported = publishedAt <= outages.ReportedUntil;
        if (seemsReported && (!wasLostAgain || turn.Now < outages.NextPauseReportAt))
            return;

        var since = seemsReported ? null : outages.StartOf(publishedAt, witness.Id);
        var hasNoSecondSource = turn.Neighbours.IsLeaf || turn.Neighbours.Table.Count <= 1;
        if (since is null && !hasNoSecondSource && !outages.Corroborate(witness.Id))
            return;

        Report(since, isWitnessed: true, turn);
        if (seemsReported)
            outages.NextPauseReportAt = turn.Now + memory.Keeps;
        else
            PassOn(expired, turn);
    }

    /// <summary>
    /// Names the message to neighbours that may have been cut off together with this peer. One that has lost no contact reconnects with
    /// nobody. A peer passes on at most one absence in a window, which bounds these frames.
    /// </summary>
    private void PassOn(ExpiredMessage expired, Turn turn)
    {
        var table = turn.Neighbours.Table;
        var digest = new DigestFrame([], WantsReply: false) { Expired = expired };
        foreach (var neighbour in table.Closest(table.Self, table.K, skipSuspects: true).Concat(turn.Neighbours.Role?.PrimaryLeaves ?? []))
        {
            memory.Counters.DigestsSent++;
            turn.Send(neighbour, digest);
        }
    }

    private void Report(Instant? since, bool isWitnessed, Turn turn)
    {
        var outages = _outages!;
        turn.Signal(new AbsenceNoticed(since < outages.ReportedUntil ? outages.ReportedUntil : since, turn.Now, isWitnessed));
        outages.ReportedUntil = turn.Now;
        outages.FirstWitness = null;
        outages.Witnesses = new Witnesses();
    }

    private sealed class Outages
    {
        public LostContacts Lost => field ??= new LostContacts();

        /// <summary>How long the peer has slept since it last heard a frame.</summary>
        public TimeSpan Slept { get; set; }

        /// <summary>The start of the latest long silence.</summary>
        public Instant SilentSince { get; set; }

        public Instant SilentUntil { get; set; }

        public Instant? ReportedUntil { get; set; }

        /// <summary>Bounds the alarms that lying contacts can cause.</summary>
        public Instant NextPauseReportAt { get; set; }

        public PeerId? FirstWitness { get; set; }

        public Witnesses? Witnesses { get; set; }

        /// <summary>Returns the start of the outage in which a message was published, if this peer has noticed that outage.</summary>
        public Instant? StartOf(Instant publishedAt, in PeerId witness)
        {
            if (SilentSince <= publishedAt && publishedAt < SilentUntil)
                return SilentSince;

            return Lost.LastSeen(witness) is { } lastSeen && lastSeen <= publishedAt ? lastSeen : null;
        }

        /// <summary>Whether another contact has named a missed message too. Digests are unsigned, so one may be a lie.</summary>
        public bool Corroborate(in PeerId witness) => (FirstWitness ??= witness) != witness;
    }
}
