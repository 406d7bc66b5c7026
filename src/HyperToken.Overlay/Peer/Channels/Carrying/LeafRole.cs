using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Carrying;

/// <summary>
/// A leaf in a channel. One of its supernodes is the <em>carrier</em>, which takes its place among the participants: the primary, unless
/// that refuses, or has withheld or declined messages. The leaf's heartbeats watch the carrier for all channels at once.
/// </summary>
internal sealed class LeafRole : IChannelRole
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryAfterRefusal = TimeSpan.FromSeconds(30);

    /// <summary>A leaf that has just started has this long to find its other supernodes. It is below the time-out of a join.</summary>
    private static readonly TimeSpan AttachingTime = TimeSpan.FromSeconds(4);

    private readonly ChannelScope _scope;
    private readonly ChannelContext _context;
    private readonly HashSet<PeerId> _full = [];
    private readonly Instant _attachedBy;

    /// <summary>The supernodes that are members too, and whose validators have declined a message of this leaf.</summary>
    private readonly HashSet<PeerId> _declining = [];

    /// <summary>
    /// The supernode that is to become the carrier, until it has met the other participants. Earlier, it would acknowledge messages
    /// that it can pass to nobody.
    /// </summary>
    private Contact? _next;

    private Instant _requestAt = Instant.Never;
    private Instant _listDeadline = Instant.Never;
    private bool _isReserved;
    private bool _hadCarrier;

    public LeafRole(ChannelScope scope, ChannelContext context, Turn turn)
    {
        _scope = scope;
        _context = context;
        _hadCarrier = scope.HasMessages;
        _attachedBy = turn.Now + AttachingTime;
        turn.Neighbours.Table = NeighbourSnapshot.Empty(turn.Neighbours.Table.Self, turn.Neighbours.Table.K);
        scope.UseRole(RoleSnapshot.Unattached, turn);
        Choose(turn);
    }

    public Contact? Carrier { get; private set; }

    public bool IsSettled { get; private set; }

    public Instant NextDeadline => Instant.Min(_requestAt, _listDeadline);

    private IReadOnlyList<Contact> Supernodes => _scope.Network.Neighbours.Role?.Supernodes ?? [];

    public bool Accepts(Contact from, Frame frame) => from.Id == Carrier?.Id || from.Id == _next?.Id;

    public void OnFrame(Contact from, Frame frame, Turn turn)
    {
        if (frame is CarryReplyFrame reply && from.Id == _next?.Id)
            OnReply(from, reply.Outcome, turn);
        else if (frame is GoodbyeFrame && from.Id == Carrier?.Id)
            LoseCarrier(turn);
        else if (frame is DeclineFrame && from.Id == Carrier?.Id)
            OnDeclined(from, turn);
        else if (frame is MemberListFrame list && _listDeadline != Instant.Never)
            EndList(list, turn);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case RolePublished when Carrier is not null && !Supernodes.Any(supernode => supernode.Id == Carrier.Id):
            case LinkClosed closed when closed.Contact.Id == Carrier?.Id:
            case ContactFailed gone when gone.Contact.Id == Carrier?.Id:
                LoseCarrier(turn);
                break;
            case RolePublished:
                Choose(turn);
                break;
            case ContactDistrusted:
                Choose(turn);
                break;
            case ContactSuspected:
                _scope.Network.Signal(signal);
                break;
        }
    }

    public void Advance(Turn turn)
    {
        // The channel may be silent, but the leaf's heartbeats show that its carrier is there.
        if (Carrier is not null)
            _scope.Broadcasts.Repair.Absence.OnHeard(Carrier, turn);
        if (_listDeadline <= turn.Now)
            EndList(new MemberListFrame([], IsPartial: true), turn);
        if (_requestAt <= turn.Now)
            Request(turn);
    }

    public void ListMembers(Turn turn)
    {
        if (_listDeadline != Instant.Never)
            return;

        _listDeadline = turn.Now + (2 * MemberSearch.Timeout);
        if (Carrier is not null)
            turn.Send(Carrier, ListMembersFrame.Instance);
    }

    public void End(Turn turn)
    {
        SayGoodbye(Carrier, turn);
        SayGoodbye(_next?.Id == Carrier?.Id ? null : _next, turn);
        if (_listDeadline != Instant.Never)
            EndList(new MemberListFrame([], IsPartial: true), turn);
    }

    private static void SayGoodbye(Contact? supernode, Turn turn)
    {
        if (supernode is not null && turn.Neighbours.HasLink(supernode.Id))
            turn.Send(supernode, GoodbyeFrame.Instance);
    }

    /// <summary>The message waits for the next carrier. If there is none, the channel's broadcasts give it up.</summary>
    private void OnDeclined(Contact carrier, Turn turn)
    {
        _declining.Add(carrier.Id);
        if (FindBest(turn) is { } best && !_declining.Contains(best.Id))
            LoseCarrier(turn);
    }

    private Contact? FindBest(Turn turn) => Supernodes
        .Where(each => !_full.Contains(each.Id) && !ChannelLinks.LacksChannels(each, turn.Neighbours))
        .MinBy(each => _declining.Contains(each.Id) || _scope.Broadcasts.Router.Scores.IsDistrusted(each.Id, turn.Now));

    private void Choose(Turn turn)
    {
        _full.IntersectWith(Supernodes.Select(supernode => supernode.Id));
        _declining.IntersectWith(Supernodes.Select(supernode => supernode.Id));
        var best = FindBest(turn);
        if (best is not null && best.Id == _next?.Id)
            return;

        SayGoodbye(_next?.Id == Carrier?.Id ? null : _next, turn);
        _next = best?.Id == Carrier?.Id ? null : best;
        _isReserved = false;
        _requestAt = _next is null ? Instant.Never : turn.Now;
        if (best is null && Supernodes.Count > 0)
            OnNoneCarries(turn);
    }

    private void OnNoneCarries(Turn turn)
    {
        var mayFindMore = turn.Now < _attachedBy && Supernodes.Count < _context.Settings.Supernode.SupernodesPerLeaf;
        _requestAt = mayFindMore ? _attachedBy : turn.Now + RetryAfterRefusal;
        if (!mayFindMore)
            turn.Signal(new ChannelRefused(_scope.Id, AreFull: _full.Count > 0));
    }

    private void Request(Turn turn)
    {
        if (_next is null)
        {
            _full.Clear();
            Choose(turn);
        }
        else if (!_isReserved)
        {
            _requestAt = _context.ReserveRequest(turn.Now);
            _isReserved = true;
        }

        if (_next is null || !_isReserved || _requestAt > turn.Now)
            return;

        _isReserved = false;
        _requestAt = turn.Now + RetryInterval;
        turn.Send(_next, new CarryFrame(turn.Now - _scope.BeganAt));
    }

    private void OnReply(Contact from, CarryOutcome outcome, Turn turn)
    {
        switch (outcome)
        {
            case CarryOutcome.Settled:
                UseCarrier(from, turn);
                IsSettled = true;
                _next = null;
                _requestAt = Instant.Never;
                break;

            case CarryOutcome.Full:
                _full.Add(from.Id);
                _next = null;
                if (from.Id == Carrier?.Id)
                    LoseCarrier(turn);
                else
                    Choose(turn);
                break;
        }
    }

    private void UseCarrier(Contact carrier, Turn turn)
    {
        if (carrier.Id == Carrier?.Id)
            return;

        SayGoodbye(Carrier, turn);
        Carrier = carrier;
        _scope.UseRole(new RoleSnapshot(PeerRole.Leaf, [carrier], [], []), turn);
        if (_hadCarrier)
            turn.Signal(new ContactReturned(carrier));
        if (_listDeadline != Instant.Never)
            turn.Send(carrier, ListMembersFrame.Instance);

        _hadCarrier = true;
    }

    private void LoseCarrier(Turn turn)
    {
        if (_next?.Id == Carrier!.Id)
            _next = null;

        // This leaf may attach again before the carrier has noticed that it was gone.
        SayGoodbye(Carrier, turn);
        Carrier = null;
        _scope.UseRole(RoleSnapshot.Unattached, turn);
        Choose(turn);
    }

    private void EndList(MemberListFrame list, Turn turn)
    {
        _listDeadline = Instant.Never;
        turn.Signal(new MembersListed(_scope.Id, list.Members, list.IsPartial) { IsCarrierMember = list.IsSenderMember });
    }
}
