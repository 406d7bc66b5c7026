using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Elects a supernode among peers that know none. The peer with the best <see cref="SupernodeScore"/> becomes one, even if it does not meet
/// the minimum requirements. Peers behind NAT come last. Each peer reports the best rival (a peer in the election) that it knows to its
/// contacts. So even peers that only share a bootstrap peer agree.
/// </summary>
internal sealed class Election(HiddenPeers hidden)
{
    private readonly Dictionary<PeerId, (Rival Rival, Instant At)> _rivals = [];

    /// <summary>The maximum number of rivals to remember. The best are kept.</summary>
    private const int MaxRivals = 64;

    /// <summary>The time since which this peer knows no supernode, or null if it knows one.</summary>
    public Instant? WithoutSupernodeSince { get; private set; }

    /// <summary>All known peers that know no supernode either.</summary>
    public IEnumerable<Contact> Rivals => _rivals.Values.Select(rival => rival.Rival.Contact);

    /// <summary>Enters the election if this peer knows no supernode. Otherwise leaves it, and forgets the rivals.</summary>
    public void SetWithoutSupernode(bool isWithoutSupernode, Instant now)
    {
        if (!isWithoutSupernode)
        {
            WithoutSupernodeSince = null;
            _rivals.Clear();
        }
        else
        {
            WithoutSupernodeSince ??= now;
        }
    }

    /// <summary>Records a peer that knows no supernode.</summary>
    public void AddRival(Rival rival, Instant now)
    {
        _rivals[rival.Contact.Id] = (rival, now);
        if (_rivals.Count > MaxRivals)
            _rivals.Remove(_rivals.Values.Select(known => known.Rival).MaxBy(Rank)!.Contact.Id);
    }

    /// <summary>Removes a peer that is gone or has become a supernode.</summary>
    public void Remove(in PeerId id) => _rivals.Remove(id);

    /// <summary>Whether another peer may win, counting only the rivals that were reported since a time.</summary>
    public bool HasRivals(Instant since) => _rivals.Values.Any(known => known.At >= since);

    /// <summary>Returns the best peer, which may be this one.</summary>
    /// <param name="self">This peer.</param>
    /// <param name="since">Rivals that were last reported before this time are ignored.</param>
    public Rival Best(Rival self, Instant since) =>
        _rivals.Values.Where(known => known.At >= since).Select(known => known.Rival).Append(self).MinBy(Rank)!;

    private (bool IsBehindNat, float Score, PeerId Id) Rank(Rival rival) =>
        (hidden.Includes(rival.Contact), -rival.Score, rival.Contact.Id);
}

/// <summary>The vote on a leaf that a supernode has invited. The leaf becomes a supernode if more supernodes agree than disagree.</summary>
internal sealed class Candidacy
{
    private readonly HashSet<PeerId> _yetToVote;
    private int _for;
    private int _against;

    public Candidacy(IEnumerable<Contact> asked, Instant deadline)
    {
        _yetToVote = [.. asked.Select(contact => contact.Id)];
        Deadline = deadline;
    }

    public Instant Deadline { get; }

    public bool HasAllVotes => _yetToVote.Count == 0;

    /// <summary>Whether the candidate is confirmed by the votes so far.</summary>
    public bool IsConfirmed => _for > _against;

    /// <summary>Repeated and unsolicited votes are ignored.</summary>
    public void RecordVote(in PeerId from, bool isConfirmed)
    {
        if (!_yetToVote.Remove(from))
            return;

        if (isConfirmed)
            _for++;

        if (!isConfirmed)
            _against++;
    }
}
