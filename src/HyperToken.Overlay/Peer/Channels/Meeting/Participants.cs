using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Meeting;

/// <summary>
/// The routing table of one channel. It holds <em>participants</em>: the servers that are members, or carry the channel for leaves. A
/// peer enters it only by a frame of its own. Nobody is pinged: a participant is greeted again only when it seems to be gone.
/// </summary>
internal sealed class Participants(PeerId self, ChannelContext context)
{
    private const int MaxTries = 3;
    private const int MaxIgnored = 64;

    /// <summary>A new participant among the nearest few is asked for the messages that this peer has missed.</summary>
    private const int RepairPartners = 2;

    /// <summary>All tries together outlast a dial that times out, and the routed greeting after it.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan IgnoreFor = TimeSpan.FromMinutes(5);

    private readonly RoutingTable _table = new(self, context.Settings.Kademlia) { OwnAddress = context.Self().Address };
    private readonly Greetings _greetings = new(self);

    /// <summary>Those that have left, or that the table refuses. Keepers and participants go on naming them for a while.</summary>
    private readonly OrderedDictionary<PeerId, Instant> _ignoredUntil = [];

    public Instant NextDeadline => _greetings.NextDeadline;

    /// <inheritdoc cref="Greetings.IsIdle"/>
    public bool IsIdle => _greetings.IsIdle;

    public NeighbourSnapshot Table => _table.Snapshot();

    /// <summary>The participants that have not failed to respond.</summary>
    public IEnumerable<Contact> Responsive => Table.Entries.Where(entry => !entry.IsSuspect).Select(entry => entry.Contact);

    private IEnumerable<Contact> All => Table.Entries.Select(entry => entry.Contact);

    /// <summary>Describes the participants that nobody needs to name to this peer.</summary>
    public ParticipantFilter Filter(Instant now)
    {
        var saturated = Saturation();
        var ignored = _ignoredUntil.Where(entry => now < entry.Value).Select(entry => entry.Key);
        var known = All.Concat(_greetings.Known).Select(contact => contact.Id).Concat(ignored)
            .Where(id => !ParticipantSample.IsSaturated(saturated, self, id));
        var fingerprints = known.Select(id => ParticipantFilter.FingerprintOf(id)).Take(ParticipantFilter.MaxKnown);
        return new ParticipantFilter([.. fingerprints], saturated);
    }

    /// <summary>Greets those of some named participants that this peer needs.</summary>
    public void Consider(IEnumerable<Contact> named, Turn turn)
    {
        foreach (var contact in named)
        {
            if (contact.Id != self && contact.Mode == ContactMode.Server && !_table.Contains(contact.Id)
                && turn.Now >= _ignoredUntil.GetValueOrDefault(contact.Id) && !turn.Neighbours.ShutsOut(contact, turn.Now))
                _greetings.AddCandidate(contact);
        }

        GreetCandidates(turn);
    }

    /// <summary>Records a frame of a participant. Returns whether that has entered the table.</summary>
    public bool OnHeard(Contact from, Turn turn)
    {
        var outcome = _table.Seen(from, turn.Now);
        if (outcome == SeenOutcome.Crowded)
            Ignore(from.Id, turn.Now);

        if (outcome == SeenOutcome.Added)
        {
            _ignoredUntil.Remove(from.Id);
            if (context.Links.RoundTripTo(from.Id) is { } roundTrip)
                _table.Measured(from.Id, roundTrip);

            turn.Signal(new ContactAdded(from));
        }

        turn.Neighbours.Table = Table;
        return outcome == SeenOutcome.Added;
    }

    public void OnGreeting(Contact from, GreetingFrame greeting, bool isNew, Turn turn)
    {
        turn.Send(from, new GreetingReplyFrame(ParticipantSample.Choose(Responsive, from.Id, greeting.Filter, context.Random)));
        if (greeting.IsReunion)
            GreetNearest(Table.K, turn);
        else if (isNew && IsAmongNearest(from, Table.K) && NamesStrangers(greeting.Filter))
            Greet(from, turn);
    }

    public void OnReply(Contact from, GreetingReplyFrame reply, bool isNew, Turn turn)
    {
        if (_greetings.Take(from.Id) is not { } greeting)
            return;

        if (greeting.SentAt is { } sentAt)
            OnMeasured(from.Id, turn.Now - sentAt);
        if (greeting.IsReunion || greeting.Tries > 1 || (isNew && IsAmongNearest(from, RepairPartners)))
            turn.Signal(new ContactReturned(from));

        Consider(reply.Participants, turn);
    }

    public void OnMeasured(in PeerId id, TimeSpan roundTrip) => _table.Measured(id, roundTrip);

    /// <summary>Passes a participant over until it has answered a greeting.</summary>
    public void Suspect(Contact contact, Turn turn)
    {
        if (_table.Suspect(contact.Id))
            Greet(contact, turn);
    }

    /// <summary>Forgets a peer that has said that it takes no part, or whose faults are too many.</summary>
    public void Remove(Contact contact, Turn turn)
    {
        var wasGreeted = _greetings.Take(contact.Id) is not null;
        if (!wasGreeted && !_table.Contains(contact.Id) && !_table.Dormant.Contains(contact.Id))
            return;

        Evict(contact, hasLeft: true, turn);
        _table.Dormant.Remove(contact.Id);
        Ignore(contact.Id, turn.Now);
        GreetCandidates(turn);
    }

    /// <summary>Keeps this peer from greeting another one for some minutes, whoever names it.</summary>
    public void Ignore(in PeerId id, Instant now)
    {
        _ignoredUntil.Remove(id);
        if (_ignoredUntil.Count == MaxIgnored)
            _ignoredUntil.RemoveAt(0);

        _ignoredUntil.Add(id, now + IgnoreFor);
    }

    public void Greet(Contact contact, Turn turn, int tries = 1)
    {
        if (_greetings.IsOpen(contact.Id))
            return;

        var isReunion = _table.Dormant.Contains(contact.Id);
        Instant? sentAt = tries == 1 && turn.Neighbours.HasLink(contact.Id) ? turn.Now : null;
        _greetings.Add(new OpenGreeting(contact, turn.Now + ReplyTimeout, tries, isReunion, sentAt));
        turn.Send(contact, new GreetingFrame(Filter(turn.Now), isReunion));
    }

    public void GreetNearest(int count, Turn turn) => Array.ForEach(Table.Closest(self, count), contact => Greet(contact, turn));

    /// <summary>Greets one participant that was given up, which may have been cut off and know nothing of it.</summary>
    public void GreetDormant(Turn turn)
    {
        if (_table.Dormant.Next() is { } contact)
            Greet(contact, turn);
    }

    /// <summary>Tells the participants that this peer takes no more part. Those without a link hear it with their next frame.</summary>
    public void SayGoodbye(Turn turn)
    {
        foreach (var contact in All.Concat(_greetings.Expected).Where(contact => turn.Neighbours.HasLink(contact.Id)))
            turn.Send(contact, GoodbyeFrame.Instance);
    }

    public void Advance(Turn turn)
    {
        while (_greetings.TakeOverdue(turn.Now) is { } overdue)
        {
            if (overdue.Tries < MaxTries && !overdue.IsReunion)
                Greet(overdue.Contact, turn, overdue.Tries + 1);
            else
                Evict(overdue.Contact, hasLeft: false, turn);
        }

        GreetCandidates(turn);
    }

    private byte[] Saturation() =>
        ParticipantSample.SaturationOf(self, All.Concat(_greetings.Expected.Where(contact => !_table.Contains(contact.Id))), Table.K);

    private bool IsAmongNearest(Contact contact, int count) => Array.Exists(Table.Closest(self, count), near => near.Id == contact.Id);

    /// <summary>A greeter that knows strangers may belong to a group that began apart.</summary>
    private bool NamesStrangers(ParticipantFilter filter) =>
        filter.Known.Except(All.Select(contact => contact.Id).Append(self).Select(id => ParticipantFilter.FingerprintOf(id))).Any();

    private void GreetCandidates(Turn turn)
    {
        byte[]? saturated = null;
        while (_greetings.TakeCandidate() is { } candidate)
        {
            saturated ??= Saturation();
            if (_table.Contains(candidate.Id) || ParticipantSample.IsSaturated(saturated, self, candidate.Id))
                continue;

            Greet(candidate, turn);
            saturated = null;
        }
    }

    private void Evict(Contact contact, bool hasLeft, Turn turn)
    {
        // Other frames may have come in place of the reply.
        if (!hasLeft && Table.Trusts(contact.Id))
            return;

        var wasLarge = !Table.IsComplete;
        if (_table.Failed(contact.Id, refused: true, turn.Now).Evicted is null)
            return;

        turn.Signal(new ContactEvicted(contact) { HasLeft = hasLeft });

        // The table has a gap now, which the nearest other participant can fill.
        if (wasLarge && Table.Closest(contact.Id, count: 1, skipSuspects: true) is [var neighbour])
            Greet(neighbour, turn);
    }
}
