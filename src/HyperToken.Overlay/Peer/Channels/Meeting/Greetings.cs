using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer.Channels.Meeting;

/// <summary>The greetings of one channel that await their replies, and the named participants that wait their turn.</summary>
internal sealed class Greetings(PeerId self)
{
    /// <summary>Each may open a link. A channel of up to this many participants meets in one round.</summary>
    private const int MaxOpen = 20;

    private const int MaxCandidates = 128;

    private readonly List<OpenGreeting> _open = [];

    // The nearest comes last.
    private readonly List<Contact> _candidates = [];

    public Instant NextDeadline => Instant.EarliestOf(_open, greeting => greeting.Deadline);

    /// <summary>Whether every greeting was answered, or has timed out once.</summary>
    public bool IsIdle => _candidates is [] && !_open.Exists(IsFirstTry);

    /// <summary>The contacts that are likely to answer.</summary>
    public IEnumerable<Contact> Expected => _open.Where(IsFirstTry).Select(greeting => greeting.Contact);

    /// <summary>The contacts that nobody has to name again.</summary>
    public IEnumerable<Contact> Known => _open.Select(greeting => greeting.Contact).Concat(_candidates);

    public bool IsOpen(PeerId id) => _open.Exists(greeting => greeting.Contact.Id == id);

    public void AddCandidate(Contact contact)
    {
        if (IsOpen(contact.Id) || _candidates.Exists(known => known.Id == contact.Id))
            return;

        var farther = _candidates.FindLastIndex(known => self.CompareDistance(known.Id, contact.Id) > 0);
        _candidates.Insert(farther + 1, contact);
        if (_candidates.Count > MaxCandidates)
            _candidates.RemoveAt(0);
    }

    /// <summary>Takes the nearest candidate, unless enough greetings are on their way.</summary>
    public Contact? TakeCandidate()
    {
        if (_candidates is not [.., var nearest] || _open.Count(IsFirstTry) >= MaxOpen || _open.Count >= MaxCandidates)
            return null;

        _candidates.RemoveAt(_candidates.Count - 1);
        return nearest;
    }

    public void Add(OpenGreeting greeting) => _open.Add(greeting);

    public OpenGreeting? Take(PeerId id) => Take(greeting => greeting.Contact.Id == id);

    public OpenGreeting? TakeOverdue(Instant now) => Take(greeting => greeting.Deadline <= now);

    private static bool IsFirstTry(OpenGreeting greeting) => greeting.Tries == 1;

    private OpenGreeting? Take(Predicate<OpenGreeting> isWanted)
    {
        var greeting = _open.Find(isWanted);
        _open.Remove(greeting!);
        return greeting;
    }
}

/// <param name="Contact">The greeted peer.</param>
/// <param name="Deadline">When the greeting counts as unanswered.</param>
/// <param name="Tries">The number of greetings in a row, this one included.</param>
/// <param name="IsReunion">See <see cref="Wire.GreetingFrame.IsReunion"/>.</param>
/// <param name="SentAt">When it left, or null if the reply will not show a round trip.</param>
internal sealed record OpenGreeting(Contact Contact, Instant Deadline, int Tries, bool IsReunion, Instant? SentAt);
