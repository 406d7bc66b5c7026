using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Anti-entropy between keepers, so that claims outlive their authors and first keepers, and conflicts are found after a partition. Once a
/// minute, a keeper that has claims invites one neighbour to pull them, least recently invited first. New neighbours need not wait.
/// </summary>
internal sealed class KeeperRounds(PeerId self, StoreQueue store, KeeperStanding standing, Func<Instant, DateTimeOffset> dateOf)
{
    /// <summary>The time between two rounds, and between two sweeps of expired claims.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The delay before new neighbours are invited. Most have pulled by then, because they catch up.</summary>
    private static readonly TimeSpan NewcomerDelay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// When each neighbour has last pulled or was invited, and its contact's sequence number then, which a restart raises.
    /// </summary>
    private readonly Dictionary<PeerId, (Instant At, ulong Sequence)> _invited = [];
    private Instant _roundAt = Instant.Never;
    private Instant _newcomersAt = Instant.Never;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => store.Keys == 0 ? Instant.Never
        : _roundAt == Instant.Never ? Instant.Zero
        : Instant.Min(_roundAt, _newcomersAt);

    public static void Invite(Contact keeper, PeerId self, Turn turn) => turn.Send(keeper, new FindClaimsFrame(RequestNumbers.Offer, self));

    public void OnNeighboursChanged(Instant now) => _newcomersAt = Instant.Min(_newcomersAt, now + NewcomerDelay);

    /// <summary>A neighbour that was cut off, or has restarted, may lack claims.</summary>
    public void OnNeighbourSeen(Contact neighbour, bool wasCutOff, Instant now)
    {
        if (_invited.TryGetValue(neighbour.Id, out var last) && (wasCutOff || last.Sequence < neighbour.Sequence))
        {
            _invited.Remove(neighbour.Id);
            OnNeighboursChanged(now);
        }
    }

    public void OnPulledBy(Contact neighbour, Turn turn)
    {
        if (turn.Neighbours.Table.Contains(neighbour.Id))
            _invited[neighbour.Id] = (turn.Now, neighbour.Sequence);
    }

    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        // A supernode restarts as a leaf, whose file may have the last copies.
        var isLeaf = turn.Neighbours.IsLeaf;
        Contact[] nearby = isLeaf ? [.. turn.Neighbours.Role!.Supernodes] : standing.ViewOf(turn.Neighbours).Nearby;
        foreach (var gone in _invited.Keys.Except(nearby.Select(contact => contact.Id)).ToArray())
            _invited.Remove(gone);

        if (_roundAt == Instant.Never && !isLeaf)
        {
            // The first claim has come, and its author has brought it to the neighbours too.
            Array.ForEach(nearby, neighbour => _invited.TryAdd(neighbour.Id, (Instant.Zero, neighbour.Sequence)));
            _newcomersAt = Instant.Never;
        }
        else if (_newcomersAt <= turn.Now || _roundAt <= turn.Now)
        {
            _newcomersAt = Instant.Never;
            foreach (var newcomer in nearby.Where(contact => !_invited.ContainsKey(contact.Id)))
                Invite(newcomer, turn);
        }

        if (_roundAt <= turn.Now && nearby.MinBy(contact => _invited[contact.Id].At.Micros) is { } next)
            Invite(next, turn);
        if (_roundAt <= turn.Now || _roundAt == Instant.Never)
            _roundAt = NextRoundAfter(turn.Now);
    }

    private void Invite(Contact neighbour, Turn turn)
    {
        _invited[neighbour.Id] = (turn.Now, neighbour.Sequence);
        Invite(neighbour, self, turn);
    }

    /// <summary>
    /// All keepers sweep at the full minute, and rounds lie between its seconds 20 and 40. So equal stores look equal although
    /// clocks differ.
    /// </summary>
    private Instant NextRoundAfter(Instant now)
    {
        var offset = (Interval / 3) + TimeSpan.FromTicks((long)(self.Prefix % (ulong)(Interval / 3).Ticks));
        var wait = offset - TimeSpan.FromTicks(dateOf(now).UtcTicks % Interval.Ticks);
        return now + (wait > NewcomerDelay ? wait : wait + Interval);
    }
}
