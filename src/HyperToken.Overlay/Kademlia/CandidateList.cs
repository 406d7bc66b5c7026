using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>The contacts that a lookup knows, closest to its target first. No two contacts are equally far from a target.</summary>
internal sealed class CandidateList(PeerId target, int capacity)
{
    private readonly PeerId _target = target;
    private LookupCandidate[] _candidates = new LookupCandidate[Math.Max(1, capacity)];
    private int _lastPlace;

    public PeerId Target => _target;

    public int Count { get; private set; }

    public ReadOnlySpan<LookupCandidate> All => _candidates.AsSpan(0, Count);

    public ref LookupCandidate this[int index] => ref _candidates[index];

    /// <summary>Returns the index of a contact, or -1.</summary>
    public int IndexOf(in PeerId id) => Math.Max(-1, PlaceOf(id));

    public IEnumerable<Contact> ContactsIn(CandidateState state) =>
        _candidates.Take(Count).Where(candidate => candidate.State == state).Select(candidate => candidate.Contact);

    /// <summary>
    /// Inserts a contact unless it is known. At the limit, it replaces the farthest unqueried contact, if that contact is farther.
    /// </summary>
    public void Add(Contact contact, byte depth, int limit)
    {
        var place = ~PlaceOf(contact.Id);
        if (place < 0 || (Count >= limit && !TryForgetFrom(place)))
            return;

        if (Count == _candidates.Length)
            Array.Resize(ref _candidates, 2 * Count);

        All[place..].CopyTo(_candidates.AsSpan(place + 1));
        _candidates[place] = new LookupCandidate(contact, DistanceOf(contact.Id), depth);
        Count++;
    }

    private bool TryForgetFrom(int place)
    {
        for (var i = Count - 1; i >= place; i--)
        {
            if (_candidates[i].State != CandidateState.Heard)
                continue;

            All[(i + 1)..].CopyTo(_candidates.AsSpan(i));
            Count--;
            return true;
        }

        return false;
    }

    /// <summary>Returns a contact's index, or the complement of the index at which to insert it.</summary>
    private int PlaceOf(in PeerId id)
    {
        var candidates = All;
        var distance = DistanceOf(id);

        // Responses are sorted, so resuming at the previous index merges a response in a single pass.
        var place = _lastPlace < candidates.Length && candidates[_lastPlace].Distance < distance ? _lastPlace : 0;
        while (place < candidates.Length && candidates[place].Distance < distance)
            place++;

        _lastPlace = place;
        for (; place < candidates.Length && candidates[place].Distance == distance; place++)
        {
            var known = candidates[place].Contact;
            if (known.Id == id)
                return place;
            if (_target.CompareDistance(id, known.Id) < 0)
                break;
        }

        return ~place;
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

    /// <summary>Whether the contact is queried even if the lookup knows enough closer ones.</summary>
    public bool IsOnPath { get; set; }

    /// <summary>Whether the query was sent a second time.</summary>
    public bool IsRepeated { get; set; }

    /// <summary>The time of the query.</summary>
    public Instant AskedAt { get; set; }

    /// <summary>The time at which the query timed out.</summary>
    public Instant LateSince { get; set; }
}

/// <summary>The progress of a lookup with one contact.</summary>
internal enum CandidateState : byte
{
    /// <summary>Known, but not queried yet.</summary>
    Heard,

    /// <summary>Queried, and still within the time-out.</summary>
    InFlight,

    /// <summary>Queried and timed out. Another query has taken its slot, but a response still counts.</summary>
    Late,

    /// <summary>Answered.</summary>
    Answered,

    /// <summary>Refused the connection, or never answered.</summary>
    Failed,
}
