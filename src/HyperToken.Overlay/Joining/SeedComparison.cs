using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Joining;

/// <summary>
/// Finds out whether a peer's bootstrap peers belong to different networks, and then introduces these to each other. It looks up one
/// random id through each bootstrap peer alone. Within one network, all these lookups end at the same peers.
/// </summary>
internal sealed class SeedComparison(PeerId self, RandomSource random, LookupStarter lookups)
{
    /// <summary>The results still overlap if a peer joins or fails meanwhile, and each side gets several introductions.</summary>
    private const int Width = 3;

    private const int MaxRunning = 4;

    /// <summary>A lookup through one contact finds nothing if a single frame is lost or late.</summary>
    private const int MaxAttempts = 3;

    private readonly Queue<(Contact Entry, int Attempt)> _waiting = [];
    private readonly Dictionary<uint, (Contact Entry, int Attempt)> _running = [];
    private PeerId _target;

    /// <summary>The first result, with which the others are compared.</summary>
    private Contact[] _first = [];

    /// <summary>Compares the bootstrap peers that are new with each other, and with the network that the peer is in already.</summary>
    public void OnJoin(IReadOnlyList<Contact> seeds, IReadOnlyList<Contact> earlierSeeds, Turn turn)
    {
        var added = seeds.ExceptBy(earlierSeeds.Select(seed => seed.Id).Append(self), seed => seed.Id).ToList();
        if (added.Count == 0)
            return;

        // The earlier bootstrap peer may be gone by now, and the table is still empty if the earlier join has only just begun.
        var contacts = turn.Neighbours.Role is { IsLeaf: true } leaf
            ? leaf.Supernodes
            : turn.Neighbours.Table.Closest(self, added.Count + 1, skipSuspects: true);
        var known = contacts.ExceptBy(added.Select(seed => seed.Id), contact => contact.Id).Take(1).Concat(earlierSeeds.Take(1));
        var all = known.Concat(added).Concat(_waiting.Select(waiting => waiting.Entry));
        Contact[] entries = [.. all.Where(entry => entry.Id != self).DistinctBy(entry => entry.Id)];
        if (entries.Length < 2)
            return;

        // Not this peer's own id: the peers around it are the first to hear of both networks.
        if (_running.Count == 0)
        {
            _target = Distance.InBucket(PeerId.Bits - 1, subPrefix: 0, subPrefixBits: 0, random).From(self);
            _first = [];
        }

        _waiting.Clear();
        foreach (var entry in entries)
            _waiting.Enqueue((entry, Attempt: 1));

        StartWaiting(turn);
    }

    public void OnLookupCompleted(LookupCompleted completed, Turn turn)
    {
        if (!_running.Remove(completed.Number, out var ended))
            return;

        // A bootstrap peer may be a leaf, which only leads to its network's servers.
        Contact[] found = [.. completed.Result.Closest.Where(contact => contact.Mode == ContactMode.Server)];
        if (found.Length == 0)
        {
            if (ended.Attempt < MaxAttempts)
                _waiting.Enqueue((ended.Entry, ended.Attempt + 1));
        }
        else if (_first.Length == 0)
        {
            _first = found;
        }
        else if (!found.IntersectBy(_first.Select(contact => contact.Id), contact => contact.Id).Any())
        {
            Introduce(found, to: _first, turn);
            Introduce(_first, to: found, turn);
        }

        StartWaiting(turn);
    }

    private static void Introduce(Contact[] strangers, Contact[] to, Turn turn)
    {
        for (var i = 0; i < to.Length; i++)
            turn.Send(to[i], Introduction.Of(strangers[i % strangers.Length]));
    }

    private void StartWaiting(Turn turn)
    {
        while (_running.Count < MaxRunning && _waiting.TryDequeue(out var next))
        {
            _running.Add(lookups.NextNumber, next);
            lookups.StartThrough(next.Entry, _target, Width, turn.Output);
        }
    }
}
