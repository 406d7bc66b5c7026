using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// Asks the nearest participants for the members that they stand for, on behalf of this server's application or its leaves. Nobody keeps
/// a list of members, so a silent channel sends nothing when one comes or goes.
/// </summary>
internal sealed class MemberSearch(ChannelId channel, ChannelMembership membership, RandomSource random)
{
    /// <summary>Long enough to open a link.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1.5);

    private readonly HashSet<PeerId> _awaited = [];
    private readonly HashSet<PeerId> _members = [];

    // Null stands for the application.
    private readonly List<Contact?> _askers = [];

    private bool _hasSkippedAny;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Begins a search, or lets the asker share the one that runs.</summary>
    /// <param name="leaf">The leaf that asks, or null for the application.</param>
    /// <param name="table">The participants.</param>
    /// <param name="ownMembers">The members that this peer stands for.</param>
    /// <param name="isTableWhole">False while this peer has yet to meet the others.</param>
    /// <param name="turn">The current turn.</param>
    public void Begin(Contact? leaf, NeighbourSnapshot table, IEnumerable<PeerId> ownMembers, bool isTableWhole, Turn turn)
    {
        if (!_askers.Exists(asker => asker?.Id == leaf?.Id))
            _askers.Add(leaf);

        _members.UnionWith(ownMembers);
        if (NextDeadline != Instant.Never)
            return;

        NextDeadline = turn.Now + Timeout;
        _hasSkippedAny = !isTableWhole || table.Entries.Any(entry => entry.IsSuspect);
        foreach (var participant in table.Closest(table.Self, table.K, skipSuspects: true))
        {
            _awaited.Add(participant.Id);
            turn.Send(participant, ListMembersFrame.Instance);
        }

        if (_awaited.Count == 0)
            End(turn);
    }

    public void OnList(Contact from, IReadOnlyList<PeerId> members, Turn turn)
    {
        if (!_awaited.Remove(from.Id))
            return;

        _members.UnionWith(members);
        if (_awaited.Count == 0)
            End(turn);
    }

    /// <summary>Returns some of the members in random order, so that askers spread over them.</summary>
    public PeerId[] Sample(IEnumerable<PeerId> members)
    {
        PeerId[] all = [.. members];
        random.Shuffle(all.AsSpan());
        return all[..Math.Min(all.Length, MemberListFrame.MaxMembers)];
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        // In a silent channel, nothing else would find out that a participant has died.
        foreach (var entry in turn.Neighbours.Table.Entries.Where(entry => _awaited.Contains(entry.Contact.Id)))
            turn.Signal(new ContactSuspected(entry.Contact));

        End(turn);
    }

    /// <summary>Answers the askers with the members so far.</summary>
    public void End(Turn turn)
    {
        var isPartial = _awaited.Count > 0 || _hasSkippedAny;
        foreach (var leaf in _askers)
        {
            var asker = leaf?.Id ?? turn.Neighbours.Table.Self;
            var others = Sample(_members.Where(member => member != asker));
            if (leaf is null)
                turn.Signal(new MembersListed(channel, others, isPartial));
            else
                turn.Send(leaf, new MemberListFrame(others, isPartial) { IsSenderMember = membership.IsMember });
        }

        NextDeadline = Instant.Never;
        _askers.Clear();
        _awaited.Clear();
        _members.Clear();
    }
}
