using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Keeps a link open to the best delegate of each subtree, so that no broadcast waits for a handshake. A regular ping opens the link,
/// keeps it from idling, and asks the other side to keep it too. Of two peers that have chosen each other, only one pings.
/// </summary>
/// <param name="maxLinks">The peer's limit. Half is for its own delegates, and three eighths for the peers whose delegate it is.</param>
/// <param name="settings">How subtrees are divided, and delegates chosen.</param>
/// <param name="timeouts">The round trips and loads of the contacts.</param>
/// <param name="scores">Records the neighbours' faults.</param>
/// <param name="split">Working memory.</param>
/// <param name="random">The peer's source of randomness.</param>
internal sealed class TreeLinks(
    int maxLinks, TreeSettings settings, ResponseTimeouts timeouts, NeighbourScores scores, SubtreeSplit split, RandomSource random)
    : IPeerFeature
{
    /// <summary>A delegate is replaced only by a clearly better one, because its link is open already.</summary>
    private const double UnlinkedFactor = 1.25;

    /// <summary>Its number tells the answer apart from that of any other ping.</summary>
    public static readonly PingFrame Ping = new(ulong.MaxValue - 1);

    /// <summary>New contacts are worth a choice out of turn when one in this many is new.</summary>
    private const int NewContactsRatio = 8;

    /// <summary>Just short of the time after which a silent link's keep-alive would send a probe as well.</summary>
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(39);

    /// <summary>The wait after the routing table has changed. Changes come in bursts, and round trips are measured meanwhile.</summary>
    private static readonly TimeSpan ChoiceDelay = TimeSpan.FromSeconds(2);

    /// <summary>How long a delegate that has closed its link is passed over. It is probably the delegate of too many peers.</summary>
    private static readonly TimeSpan RefusalTime = TimeSpan.FromMinutes(2);

    private readonly Dictionary<PeerId, Instant> _refusedUntil = [];
    private readonly Dictionary<PeerId, Instant> _askedUntil = [];

    /// <summary>The chosen contacts that have pinged this peer since its last regular pings, and whose job that is.</summary>
    private readonly HashSet<PeerId> _pingers = [];
    private HashSet<PeerId> _chosen = [];
    private int _newContacts;
    private Instant _pingsDueAt;
    private bool _isUndialable;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Whether the trees of this peer or of its neighbour need their link.</summary>
    public bool Contains(in PeerId neighbour) => _chosen.Contains(neighbour) || _askedUntil.ContainsKey(neighbour);

    public void OnPing(Contact from, in PeerId self, Instant now)
    {
        if (_chosen.Contains(from.Id) && from.Id.CompareTo(self) < 0)
            _pingers.Add(from.Id);

        if (_askedUntil.ContainsKey(from.Id) || (!_chosen.Contains(from.Id) && _askedUntil.Count < maxLinks * 3 / 8))
            _askedUntil[from.Id] = now + (2 * PingInterval);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case ContactAdded when !turn.Neighbours.IsLeaf:
                OnContactAdded(turn);
                break;
            case JoinCompleted when !turn.Neighbours.IsLeaf:
            case RolePublished when !turn.Neighbours.IsLeaf && _chosen.Count == 0:
            case ContactEvicted evicted when _chosen.Contains(evicted.Contact.Id):
                NextDeadline = Instant.Min(NextDeadline, turn.Now + ChoiceDelay);
                break;
            case ReachabilityMeasured { Reachability: var reachability }
                when _isUndialable != (reachability is OwnReachability.UndialableServer or OwnReachability.PartlyDialable):
                _isUndialable = !_isUndialable;
                NextDeadline = turn.Now;
                break;
            case LinkClosed closed:
                OnLinkClosed(closed.Contact.Id, turn.Now);
                break;
        }
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        Expire(_askedUntil, turn.Now);
        Expire(_refusedUntil, turn.Now);
        var chosen = turn.Neighbours.IsLeaf ? [] : Choose(turn);
        var arePingsDue = turn.Now >= _pingsDueAt;
        foreach (var contact in chosen)
        {
            if ((arePingsDue && !_pingers.Contains(contact.Id)) || !_chosen.Contains(contact.Id) || !turn.Neighbours.HasLink(contact.Id))
                turn.Send(contact, Ping);
        }

        _chosen = [.. chosen.Select(contact => contact.Id)];
        _newContacts = 0;
        if (arePingsDue)
        {
            _pingsDueAt = turn.Now + PingInterval;
            _pingers.Clear();
        }

        NextDeadline = chosen is [] ? Instant.Never : _pingsDueAt;
    }

    private static void Expire(Dictionary<PeerId, Instant> entries, Instant now)
    {
        foreach (var (id, until) in entries)
        {
            if (until <= now)
                entries.Remove(id);
        }
    }

    /// <summary>While the table grows quickly, the choice waits: links to the best of the first contacts would be opened in vain.</summary>
    private void OnContactAdded(Turn turn)
    {
        if (NewContactsRatio * ++_newContacts < turn.Neighbours.Table.Count && NextDeadline != Instant.Never)
            return;

        _newContacts = 0;
        NextDeadline = turn.Now + ChoiceDelay;
    }

    private void OnLinkClosed(in PeerId neighbour, Instant now)
    {
        _askedUntil.Remove(neighbour);
        if (_chosen.Contains(neighbour) && _refusedUntil.TryAdd(neighbour, now + RefusalTime))
            NextDeadline = Instant.Min(NextDeadline, now + ChoiceDelay);
    }

    private Contact? ChooseAmong(ReadOnlySpan<Candidate> candidates, Turn turn)
    {
        Candidate[] willing = [.. candidates.ToArray().Where(candidate => !_refusedUntil.ContainsKey(candidate.Contact.Id))];
        return DelegateSelector.Choose(
            willing is [] ? candidates : willing, settings.DelegateSample, UnlinkedFactor, turn, random, scores, isCongested: false);
    }

    private Contact[] Choose(Turn turn)
    {
        // The close neighbours of a peer send it broadcasts and direct messages themselves, and cannot dial this one.
        var table = turn.Neighbours.Table;
        List<Contact> chosen = _isUndialable ? [.. table.Closest(table.Self, maxLinks * 3 / 8)] : [];

        // These subtrees are at least as small as those of any broadcast, so each of those contains a delegate from here.
        split.Divide(table, timeouts, from: 0, below: PeerId.Bits, settings, fanOut: maxLinks / 2, new ReceiverFilter(default));
        foreach (ref readonly var part in split.Parts)
        {
            if (ChooseAmong(split.CandidatesOf(part), turn) is { } best)
                chosen.Add(best);
        }

        split.Clear();
        return [.. chosen.DistinctBy(contact => contact.Id)];
    }
}
