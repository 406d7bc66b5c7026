using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer.Channels.Meeting;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>A server in a channel: it meets the other participants, and stands for the leaves that it carries the channel for.</summary>
internal sealed class ServerRole : IChannelRole
{
    /// <summary>Groups that began apart find each other within this time, once one of them has messages.</summary>
    private static readonly TimeSpan MergeInterval = TimeSpan.FromSeconds(20);

    /// <summary>Keepers and participants that are silent for this long after the first reply do not hold up a join.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(1.5);

    /// <summary>Frames that others have sent before this peer's last goodbye arrive within this time, even over full lines.</summary>
    private static readonly TimeSpan StaleFrameTime = TimeSpan.FromSeconds(30);

    private readonly ChannelScope _scope;
    private readonly ChannelContext _context;
    private readonly VisitSchedule _visits;
    private readonly MemberSearch _search;
    private readonly List<Contact> _leaves = [];
    private readonly Instant _beganAt;
    private Instant _mergeAt = Instant.Never;

    public ServerRole(ChannelScope scope, ChannelContext context, Turn turn)
    {
        _scope = scope;
        _context = context;
        _beganAt = turn.Now;
        _visits = new VisitSchedule(context, turn.Now);
        _search = new MemberSearch(scope.Id, scope.Membership, context.Random);
        Participants = new Participants(turn.Neighbours.Table.Self, context);
        scope.UseRole(null, turn);
        turn.Signal(new NetworkExpected(IsExpected: true));
    }

    public Participants Participants { get; }

    public IReadOnlyList<Contact> Leaves => _leaves;

    public bool IsSettled { get; private set; }

    public Instant NextDeadline => Instant.EarliestOf(
        _visits.NextDeadline,
        Participants.NextDeadline,
        _search.NextDeadline,
        _mergeAt == Instant.Never && _scope.HasMessages ? Instant.Zero : _mergeAt,
        IsSettled ? Instant.Never : _visits.FirstReplyAt + SettlingTime);

    /// <summary>Returns the participants that this peer knows if the channel has more than a keeper would, and otherwise null.</summary>
    public IEnumerable<Contact>? Crowd =>
        Participants.Table.Count > VisitFrame.MaxParticipants ? Participants.Responsive.Append(_context.Self()) : null;

    /// <summary>Such a peer would be its own keeper, and conclude that it is the only member.</summary>
    private bool IsOffline => _scope.Network.Neighbours is { Table.Count: 0, Linked.Count: 0 } && _context.ExpectsNetwork();

    /// <summary>The members that this peer stands for.</summary>
    private IEnumerable<PeerId> OwnMembers =>
        _leaves.Select(leaf => leaf.Id).Concat(_scope.IsListed ? [Participants.Table.Self] : []);

    /// <summary>A participant that has become a leaf may still say so.</summary>
    public bool Accepts(Contact from, Frame frame) =>
        from.Mode == ContactMode.Server || Carries(from.Id) || frame is DeclineFrame or GoodbyeFrame;

    public bool Carries(PeerId leaf) => _leaves.Exists(known => known.Id == leaf);

    /// <summary>Begins to carry the channel for a leaf, or goes on with it.</summary>
    public void AddLeaf(Contact leaf, TimeSpan joinedAgo, Turn turn)
    {
        Participants.Remove(leaf, turn);
        Participants.Ignore(leaf.Id, turn.Now);
        _leaves.RemoveAll(known => known.Id == leaf.Id);
        _leaves.Add(leaf);
        PublishLeaves(turn);
        _scope.BeginNoLaterThan(turn.Now - Durations.Shorter(joinedAgo, _context.Settings.Broadcast.Repair.Window));
        turn.Send(leaf, new CarryReplyFrame(IsSettled ? CarryOutcome.Settled : CarryOutcome.Accepted));
    }

    public void RemoveLeaf(PeerId leaf, Turn turn)
    {
        if (_leaves.RemoveAll(known => known.Id == leaf) > 0)
            PublishLeaves(turn);
    }

    public void OnFrame(Contact from, Frame frame, Turn turn)
    {
        if (Carries(from.Id))
        {
            if (frame is ListMembersFrame)
                Search(from, turn);

            return;
        }

        // A peer that takes no part declines a payload, and says goodbye.
        var isNew = frame is not (DeclineFrame or GoodbyeFrame) && Participants.OnHeard(from, turn);

        // The frame may be meant for an earlier stay, whose goodbye makes its sender forget this peer.
        if (isNew && frame is not GreetingFrame && turn.Now < _beganAt + StaleFrameTime)
            Participants.Greet(from, turn);

        switch (frame)
        {
            case GreetingFrame greeting:
                Participants.OnGreeting(from, greeting, isNew, turn);
                break;
            case GreetingReplyFrame reply:
                Participants.OnReply(from, reply, isNew, turn);
                break;
            case GoodbyeFrame:
                Participants.Remove(from, turn);
                _search.OnList(from, [], turn);
                break;
            case ListMembersFrame:
                turn.Send(from, new MemberListFrame(_search.Sample(OwnMembers)));
                break;
            case MemberListFrame list:
                _search.OnList(from, list.Members, turn);
                break;
        }

        SettleIfDone(turn);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case ParticipantsNamed named:
                OnNamed(named, turn);
                break;
            case RoundTripMeasured measured:
                Participants.OnMeasured(measured.Contact, measured.RoundTrip);
                break;
            case ContactSuspected suspected:
                Participants.Suspect(suspected.Contact, turn);
                break;
            case LinkClosed { Lost: true } lost:
                Participants.Suspect(lost.Contact, turn);
                break;
            case ContactDistrusted distrusted when Participants.Table.Count > VisitFrame.MaxParticipants:
                Participants.Remove(distrusted.Contact, turn);
                break;
            case ContactFailed gone:
                Participants.Remove(gone.Contact, turn);
                break;
            case ContactEvicted { HasLeft: false } when Participants.Table.Count < VisitFrame.MaxParticipants:
                _visits.OnTrouble(turn.Now);
                break;
            case PeerWoke or JoinCompleted:
                _visits.OnTrouble(turn.Now);
                Participants.GreetNearest(Participants.Table.K, turn);
                break;
        }

        turn.Neighbours.Table = Participants.Table;
    }

    public void Advance(Turn turn)
    {
        if (_mergeAt <= turn.Now || (_mergeAt == Instant.Never && _scope.HasMessages))
            LookForOtherGroups(turn);

        if (_visits.TakeDue(turn.Now) is { } purpose && !IsOffline)
        {
            var visit = new VisitFrame([_context.Self()], purpose, KeptParticipants.Lifetime, Participants.Filter(turn.Now));
            _context.Rendezvous.Route(_scope.Id, visit, _visits.NextPaths(isAlone: Participants.Table.Count == 0), _scope.Network);
        }

        Participants.Advance(turn);
        _search.Advance(turn);
        SettleIfDone(turn);
    }

    public void ListMembers(Turn turn) => Search(leaf: null, turn);

    public void End(Turn turn)
    {
        Participants.SayGoodbye(turn);
        _leaves.ForEach(leaf => turn.Send(leaf, GoodbyeFrame.Instance));
        _search.End(turn);
        _visits.End(turn.Now);
    }

    private void Search(Contact? leaf, Turn turn) =>
        _search.Begin(leaf, Participants.Table, OwnMembers, isTableWhole: IsSettled && !IsOffline, turn);

    private void PublishLeaves(Turn turn) =>
        _scope.UseRole(_leaves is [] ? null : new RoleSnapshot(PeerRole.Supernode, [], [.. _leaves], []), turn);

    private void OnNamed(ParticipantsNamed named, Turn turn)
    {
        if (named.FurtherReplies is { } further)
            _visits.OnReply(further, turn.Now);

        Participants.Consider(named.Participants, turn);
        SettleIfDone(turn);
    }

    private void SettleIfDone(Turn turn)
    {
        turn.Neighbours.Table = Participants.Table;
        if (IsSettled || !((_visits.HaveAllReplied && Participants.IsIdle) || _visits.FirstReplyAt + SettlingTime <= turn.Now))
            return;

        IsSettled = true;
        turn.Signal(new NetworkExpected(IsExpected: false));
        _leaves.ForEach(leaf => turn.Send(leaf, new CarryReplyFrame(CarryOutcome.Settled)));
    }

    /// <summary>
    /// Runs while the channel has messages. The participant closest to the keepers visits them for its group, and on average one other
    /// does, in case that one is hostile.
    /// </summary>
    private void LookForOtherGroups(Turn turn)
    {
        _scope.ExpireMessages(turn.Now);
        _mergeAt = _scope.HasMessages ? turn.Now + MergeInterval : Instant.Never;
        if (_mergeAt == Instant.Never || !IsSettled)
            return;

        var table = Participants.Table;
        var key = _scope.Id.Key;
        var isClosest = table.Closest(key, count: 1, skipSuspects: true) is not [var other]
            || key.CompareDistance(table.Self, other.Id) < 0;
        if (isClosest || _context.Random.Next(table.Count + 1) == 0)
            _visits.VisitOnce(turn.Now);

        Participants.GreetDormant(turn);
    }
}
