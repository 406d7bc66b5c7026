using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Joining;

/// <summary>
/// Follows an <see cref="Introduction"/>: looks up the peer's own id through the stranger alone, because its own contacts would only lead
/// back to the neighbours that it has. If that finds many new ones, the peer passes the introduction on. So it spreads through all peers
/// that lack neighbours, and a needless or false one ends at its receiver.
/// </summary>
internal sealed class NetworkMerge(int k, RandomSource random, LookupStarter lookups)
{
    /// <summary>One in this many of the peers found must be new. Churn alone brings fewer.</summary>
    private const int NewRatio = 4;

    /// <summary>The number of contacts in each bucket that are told, besides the closest ones.</summary>
    private const int ToldPerBucket = 2;

    private const int Burst = 4;

    /// <summary>Spreads the lookups of a whole network over time, and lets one serve all introductions that arrive meanwhile.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    /// <summary>Anybody can send introductions. In the long run, they cost no more lookups than churn does.</summary>
    private TokenBucket _allowance = new(Burst, TimeSpan.FromSeconds(30));
    private Contact? _stranger;
    private (uint Number, NeighbourSnapshot TableBefore)? _running;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Only the latest stranger is kept, because any peer of the other network will do.</summary>
    public void OnIntroduced(Contact stranger, Instant now)
    {
        _stranger = stranger;
        Schedule(now);
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline || _stranger is not { } stranger)
            return;

        NextDeadline = Instant.Never;
        _stranger = null;
        if (turn.Neighbours.IsLeaf)
            return;

        _allowance.Take(1, turn.Now);
        _running = (lookups.NextNumber, turn.Neighbours.Table);
        lookups.StartThrough(stranger, turn.Neighbours.Table.Self, k, turn.Output);
    }

    /// <returns>Whether the lookup has found another network.</returns>
    public bool OnLookupCompleted(LookupCompleted completed, Turn turn)
    {
        if (_running is not var (number, before) || number != completed.Number)
            return false;

        _running = null;
        Schedule(turn.Now);

        // A full bucket shows that the peer has no need of further contacts there.
        var found = completed.Result.Closest;
        var servers = found.Where(contact => contact.Mode == ContactMode.Server);
        Contact[] strangers = [.. servers.Where(contact => !before.Contains(contact.Id) && before.HasRoomFor(contact.Id))];
        if (strangers.Length == 0 || strangers.Length * NewRatio < found.Count)
            return false;

        foreach (var contact in WhomToTell(before, turn.Neighbours).DistinctBy(contact => contact.Id))
            turn.Send(contact, Introduction.Of(strangers[random.Next(strangers.Length)]));

        return true;
    }

    private void Schedule(Instant now)
    {
        if (_stranger is not null && _running is null && NextDeadline == Instant.Never)
            NextDeadline = Instant.Max(now, _allowance.NextTokenAt) + (random.Next(256) * (MaxDelay / 256));
    }

    /// <summary>The buckets carry the news everywhere in few steps, and the closest contacts see to it that nobody is left out.</summary>
    private List<Contact> WhomToTell(NeighbourSnapshot table, PeerNeighbours neighbours)
    {
        List<Contact> contacts = [.. table.Closest(table.Self, k, skipSuspects: true)];
        for (var bucket = table.LowestBucket; bucket < PeerId.Bits; bucket++)
        {
            var entries = table.Bucket(bucket);
            for (var i = 0; i < ToldPerBucket && entries.Length > 0; i++)
                contacts.Add(entries[random.Next(entries.Length)].Contact);
        }

        // The keepers of their locate records are about to change.
        if (neighbours.Role is { } role)
            contacts.AddRange(role.PrimaryLeaves.Concat(role.StandbyLeaves));

        return contacts;
    }
}
