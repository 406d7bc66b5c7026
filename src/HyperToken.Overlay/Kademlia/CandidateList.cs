using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>The contacts that a lookup knows, closest to its target first. No two contacts are equally far from a target.</summary>
internal sealed class CandidateList(PeerId target, int capacity)
{
    private readonly PeerId _target = target;
    private LookupCandidate[] _candidates = new LookupCandidate[Math.Max(1, capacity)];
    private int _lastPosition;

    public PeerId Target => _target;

    public int Count { get; private set; }

    public ReadOnlySpan<LookupCandidate> All => _candidates.AsSpan(0, Count);

    public ref LookupCandidate this[int index] => ref _candidates[index];

    /// <summary>Returns the index of a contact, or -1.</summary>
    public int IndexOf(in PeerId id) => Math.Max(-1, Search(id));

    public IEnumerable<Contact> ContactsIn(CandidateState state) =>
        _candidates.Take(Count).Where(candidate => candidate.State == state).Select(candidate => candidate.Contact);

    /// <summary>
    /// Inserts a contact unless it is known. At the limit, it replaces the farthest unqueried contact, if that contact is farther.
    /// </summary>
    public void Add(Contact contact, byte depth, int limit)
    {
        var position = ~Search(contact.Id);
        var isKnown = position < 0;
        if (isKnown || (Count >= limit && !TryEvictFrom(position)))
            return;

        if (Count == _candidates.Length)
            Array.Resize(ref _candidates, 2 * Count);

        All[position..].CopyTo(_candidates.AsSpan(position + 1));
        _candidates[position] = new LookupCandidate(contact, DistanceOf(contact.Id), depth);
        Count++;
    }

    private bool TryEvictFrom(int position)
    {
        for (var i = Count - 1; i >= position; i--)
        {
            if (_candidates[i].State != CandidateState.Unqueried)
                continue;

            All[(i + 1)..].CopyTo(_candidates.AsSpan(i));
            Count--;
            return true;
        }

        return false;
    }

    /// <summary>Returns a contact's index, or the complement of the index at which to insert it.</summary>
    private int Search(in PeerId id)
    {
        var candidates = All;
        var distance = DistanceOf(id);

        // Responses are sorted, so resuming at the previous index merges a response in a single pass.
        var position = _lastPosition < candidates.Length && candidates[_lastPosition].Distance < distance ? _lastPosition : 0;
        while (position < candidates.Length && candidates[position].Distance < distance)
            position++;

        _lastPosition = position;
        for (; position < candidates.Length && candidates[position].Distance == distance; position++)
        {
            var known = candidates[position].Contact;
            if (known.Id == id)
                return position;
            if (_target.CompareDistance(id, known.Id) < 0)
                break;
        }

        return ~position;
    }

    private ulong DistanceOf(in PeerId id) => id.Prefix ^ _target.Prefix;
}

/// <summary>A contact that a lookup knows. This is a mutable struct: modify it in place in its <see cref="CandidateList"/>.</summary>
internal struct LookupCandidate(Contact contact, ulong distance, byte depth)
{
    public Contact Contact { get; } = contact;

    /// <summary>The first 64 bits of the distance from the target, cached so that searches need not read the contact.</summary>
    public ulong Distance { get; } = distance;

    /// <summary>The number of responses that led to the contact, or 0 for a contact known at the start.</summary>
    public byte Depth { get; } = depth;

    public CandidateState State { get; set; }

    /// <summary>Whether the contact is queried even if the lookup knows enough closer ones; see <see cref="LookupPaths"/>.</summary>
    public bool IsOnPath { get; set; }

    public bool WasRetried { get; set; }

    /// <summary>The time of the query.</summary>
    public Instant QueriedAt { get; set; }

    /// <summary>The time at which the query timed out.</summary>
    public Instant LateSince { get; set; }
}

/// <summary>The progress of a lookup with one contact.</summary>
internal enum CandidateState : byte
{
    /// <summary>Known, but not queried yet.</summary>
    Unqueried,

    /// <summary>Queried, and still within the time-out.</summary>
    InFlight,

    /// <summary>Queried and timed out. Another query has taken its slot, but a response still counts.</summary>
    Late,

    /// <summary>Answered.</summary>
    Answered,

    /// <summary>Refused the connection, or never answered.</summary>
    Failed,
}
