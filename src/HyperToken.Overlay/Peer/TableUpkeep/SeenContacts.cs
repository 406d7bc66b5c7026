using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Collects the senders of valid frames, so that a busy link costs the routing table one signal in five seconds instead of one per frame.
/// A suspect, whose last exchange failed, is reported as alive at once. So is a new contact, unless its bucket is full. Of very many
/// senders, only a sample is reported.
/// </summary>
internal sealed class SeenContacts
{
    /// <summary>The maximum number of contacts in one collected report. Further contacts are reported after a later frame.</summary>
    public const int MaxBatched = 64;

    /// <summary>The maximum number of contacts reported immediately in each interval.</summary>
    public const int MaxImmediate = 256;

    private readonly TimeSpan _interval;
    private readonly TimeSpan _unknownContactInterval;
    private ContactSample _waiting = new(MaxBatched);
    private ContactSet? _reportedImmediately;

    /// <param name="interval">
    /// How long reports of known contacts are batched. An unknown contact is reported again after at most a second.
    /// </param>
    public SeenContacts(TimeSpan interval)
    {
        _interval = interval;
        _unknownContactInterval = TimeSpan.FromTicks(Math.Min(interval.Ticks, TimeSpan.TicksPerSecond));
    }

    /// <summary>Notified of each frame from a contact that had failed to respond. Such a frame indicates packet loss.</summary>
    public LookupConditions? Conditions { get; init; }

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Records the sender of a valid frame, unless this peer is a leaf, which has no routing table.</summary>
    public void OnFrame(Contact from, Frame frame, bool hasRoutingTable, Turn turn)
    {
        // The sender is leaving the routing tables, so it must not be added to one because of this frame.
        if (frame is GoodbyeFrame or AnnounceFrame { Role: not PeerRole.Supernode } or HelloFrame { Contact.IsDialable: false })
            Forget(from.Id);
        else if (hasRoutingTable)
            Record(from, turn);
    }

    public void Record(Contact contact, Turn turn)
    {
        if (contact.Mode == ContactMode.Leaf)
        {
            // The contact was a supernode when it entered the table. As a leaf it no longer forwards broadcasts.
            if (turn.Neighbours.Table.Contains(contact.Id))
                turn.Signal(new ContactFailed(contact, Refused: true));

            return;
        }

        if (_waiting.Contains(contact) || _reportedImmediately?.Find(contact.Id) is not null)
            return;

        var table = turn.Neighbours.Table;

        // Only a suspect or a newcomer that the table has room for is urgent. A healthy bucket (full, no suspects) rules out both.
        var canWait = table.IsBucketHealthy(contact.Id);
        if (!canWait)
        {
            var known = table.EntryOf(contact.Id);
            if (known is { IsSuspect: true })
                Conditions?.OnSuspectResponded();

            canWait = known is { } entry ? !entry.IsSuspect : !table.HasRoomFor(contact.Id);
        }

        var isNoted = canWait ? _waiting.TryAdd(contact) : TryMarkReported(contact);
        if (!isNoted)
            return;

        if (!canWait)
            turn.Signal(new ContactSeen(contact));
        NextDeadline = Instant.Min(NextDeadline, turn.Now + (canWait ? _interval : _unknownContactInterval));
    }

    /// <summary>Forgets a contact that has left, so that its return is reported immediately.</summary>
    public void Forget(in PeerId contact)
    {
        _reportedImmediately?.Remove(contact);
        _waiting.Remove(contact);
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        NextDeadline = Instant.Never;
        _reportedImmediately = null;
        if (_waiting.Count > 0)
            turn.Signal(new ContactsSeen(_waiting.Take()));
    }

    private bool TryMarkReported(Contact contact)
    {
        _reportedImmediately ??= new ContactSet();
        if (_reportedImmediately.Count == MaxImmediate)
            return false;

        _reportedImmediately.Set(contact);
        return true;
    }
}

/// <summary>
/// A small list of distinct contacts in order of arrival. It compares references, because a link always reports the same object
/// and a rare duplicate does no harm. This is a mutable struct: keep it in a field and never copy it.
/// </summary>
internal struct ContactSample
{
    private const int InitialSize = 8;
    private readonly int _capacity;
    private Contact[]? _contacts;

    /// <summary>Creates an empty list that holds up to <paramref name="capacity"/> contacts, at least 1.</summary>
    public ContactSample(int capacity) => _capacity = capacity;

    /// <summary>The number of contacts.</summary>
    public int Count { get; private set; }

    /// <summary>Whether the list contains this very object.</summary>
    public readonly bool Contains(Contact contact)
    {
        foreach (var noted in _contacts.AsSpan(0, Count))
        {
            if (ReferenceEquals(noted, contact))
                return true;
        }

        return false;
    }

    /// <summary>Adds a contact that is not in the list. Returns false if the list is full.</summary>
    public bool TryAdd(Contact contact)
    {
        if (Count == _capacity)
            return false;

        _contacts ??= new Contact[Math.Min(_capacity, InitialSize)];
        if (Count == _contacts.Length)
            Array.Resize(ref _contacts, Math.Min(_capacity, 2 * Count));

        _contacts[Count++] = contact;
        return true;
    }

    /// <summary>Removes every record of a peer.</summary>
    public void Remove(in PeerId id)
    {
        var kept = 0;
        foreach (var contact in _contacts.AsSpan(0, Count))
        {
            if (contact.Id != id)
                _contacts![kept++] = contact;
        }

        _contacts.AsSpan(kept, Count - kept).Clear();
        Count = kept;
    }

    /// <summary>Returns the contacts in a new array and empties the list.</summary>
    public Contact[] Take()
    {
        var taken = _contacts.AsSpan(0, Count).ToArray();
        Clear();
        return taken;
    }

    /// <summary>Empties the list and releases its references.</summary>
    public void Clear()
    {
        _contacts?.AsSpan(0, Count).Clear();
        Count = 0;
    }
}
