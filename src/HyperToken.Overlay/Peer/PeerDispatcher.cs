using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Joining;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Dispatches a peer's frames, signals and deadlines to the parts that handle them, and updates the peer's view of itself and its
/// neighbours.
/// </summary>
internal sealed class PeerDispatcher(
    PeerSettings settings,
    MessageAuthentication authentication,
    PeerNeighbours neighbours,
    PeerFeatures features,
    Membership membership,
    LookupStarter lookups)
{
    private readonly SeenContacts _seenContacts = new(settings.SeenFlushInterval) { Conditions = lookups.Conditions };
    private readonly ContactVerifier? _verifier = authentication.Verifier;
    private readonly SignatureChecks? _signatures = authentication.Signatures;

    // Most frames need these. Direct references avoid a cache miss for each object in between.
    private readonly PeerCounters _counters = lookups.Counters;
    private readonly ActiveStrategy _strategy = features.Strategy;
    private readonly ResponseTimeouts _timeouts = features.Broadcasts.Timeouts;
    private readonly BroadcastScope _network = features.Network;
    private readonly AbsenceDetector _absence = features.Repair.Absence;

    // Null until the first ban.
    private BannedNeighbours? _banned;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        membership.NextDeadline(neighbours), _seenContacts.NextDeadline, features.NextDeadline, _banned?.NextDeadline ?? Instant.Never);

    private Contact Self => features.Self;

    public FrameVerdict Receive(Contact from, Frame frame, LinkTrust trust, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(output);

        // Frames still arrive while the link closes. Their sender would be back in the table and in the roles.
        if (neighbours.ShutsOut(from, now))
        {
            if (frame is RouteFrame or { Payload: not null })
                _counters.CountValidation(ValidationOutcome.Banned, frame.Payload?.Envelope.Count ?? 1);

            return frame is BroadcastFrame ? FrameVerdict.DuplicatePayload : FrameVerdict.Accepted;
        }

        var turn = frame is PingFrame or PongFrame or FindNodeFrame or FindNodeReplyFrame
            ? features.BeginTurnKeepingDeadline(now, output)
            : features.BeginTurn(now, output);
        var verified = authentication.Check(from, frame, now);
        if (verified is null)
            return FrameVerdict.Forged;

        _absence.OnHeard(from, turn);
        var verdict = Dispatch(from, verified, trust, turn);
        if (verdict == FrameVerdict.Malformed)
            return verdict;

        _counters.FramesReceived++;
        _timeouts.MarkAlive(from);
        _seenContacts.OnFrame(from, frame, hasRoutingTable: Self.Mode == ContactMode.Server, turn);
        return verdict;
    }

    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        var turn = features.BeginTurnKeepingDeadline(now, output);
        UpdateView(signal, turn);
        membership.Handle(signal, turn);
        features.OnSignal(signal, turn);
        _banned?.OnSignal(signal, turn);
    }

    public void Advance(Instant now, IPeerOutput output)
    {
        var turn = features.BeginTurnKeepingDeadline(now, output);
        _seenContacts.Advance(turn);
        membership.Advance(turn);
        features.Advance(turn);
        _banned?.Advance(turn);
    }

    /// <inheritdoc cref="HostCommand.UseBans"/>
    public void UseBans(BanList bans, Turn turn)
    {
        neighbours.Bans = bans;

        // The filter starts on first use, and drops the banned peers' broadcasts.
        _network.StartFilter();
        (_banned ??= new BannedNeighbours(Self.Id)).OnBansChanged(turn);
    }

    /// <summary>
    /// Publishes the buffered messages of a peer without neighbours now: its first neighbour should not receive messages published before
    /// it connected.
    /// </summary>
    public void BeforeLinkOpens(Instant now, IPeerOutput output)
    {
        // IsIsolated also checks the link count. Checking it first is cheaper for a peer that has links.
        if (neighbours.Linked.Count == 0 && features.Outbox.IsIsolated)
            features.Outbox.SendAllPacks(features.BeginTurn(now, output));
    }

    private FrameVerdict Dispatch(Contact from, Frame frame, LinkTrust trust, Turn turn)
    {
        switch (frame)
        {
            case BroadcastFrame broadcast:
                return _network.OnPayload(from, broadcast, trust, turn);
            case ChannelFrame scoped:
                return features.Channels.OnFrame(from, scoped, trust, turn);
            case PingFrame ping:
                if (ping.Request == TreeLinks.Ping.Request)
                    neighbours.TreeLinks?.OnPing(from, Self.Id, turn.Now);
                turn.Send(from, new PongFrame(ping.Request));
                break;
            case PongFrame pong:
                turn.Signal(new PingAnswered(from, pong.Request));
                break;
            // A leaf may be somebody's bootstrap peer.
            case FindNodeFrame find when neighbours is { IsLeaf: true, Table.Count: 0 }:
                turn.Send(from, new FindNodeReplyFrame(find.Request, [.. neighbours.Role!.Supernodes.Take(find.Count)]));
                break;
            case FindNodeFrame find:
                if (_strategy.Mesh is null)
                    turn.Signal(new QueryReceived(from, find.Request, find.Target, find.Count));
                else
                    turn.Send(from, MeshLinks.ReplyTo(from, find, neighbours));
                break;
            case FindNodeReplyFrame { Request: Introduction.Request } introduction:
                OnIntroduction(from, introduction.Contacts, turn);
                break;
            case FindNodeReplyFrame reply:
                turn.Signal(new QueryAnswered(from, reply.Request, reply.Contacts));
                _strategy.Mesh?.RequestLinks(reply.Contacts, turn);
                break;
            // A leaf that cannot be dialled needs a supernode, so this peer becomes one even if its strategy has no roles.
            case RegisterFrame when !from.IsDialable:
                StartRole(turn);
                turn.Signal(new RoleFrameReceived(from, frame));
                break;
            case RegisteredFrame response when _strategy.HasRole && !neighbours.Bans.IsEmpty:
                turn.Signal(new RoleFrameReceived(from, BannedNeighbours.WithoutBanned(response, turn)));
                break;
            case RegisterFrame or RegisteredFrame or DetachFrame or AnnounceFrame or InviteFrame or CandidateFrame or ConfirmFrame
                when _strategy.HasRole:
                turn.Signal(new RoleFrameReceived(from, frame));
                break;
            // The sender may be in a replacement cache too, from which it would enter the table later.
            case AnnounceFrame or HelloFrame when from.Mode == ContactMode.Leaf && !from.IsDialable:
                turn.Signal(new ContactFailed(from, Refused: true));
                break;
            case HelloFrame:
                OnHello(from, turn);
                break;
            case GoodbyeFrame:
                OnGoodbye(from, turn);
                break;
            default:
                return features.FeatureOf(frame)?.OnFrame(from, frame, turn) == false ? FrameVerdict.Malformed : FrameVerdict.Accepted;
        }

        return FrameVerdict.Accepted;
    }

    /// <summary>
    /// Handles a second hello on an open link. It brings the sender's new record. From a cluster member, it is also the request that this
    /// peer sign its messages from now on.
    /// </summary>
    private void OnHello(Contact from, Turn turn)
    {
        _signatures?.Cluster?.OnSigningRequested();
        _verifier?.AddAuthenticated(from);

        // The table names its contacts to others, so a new address must not wait for the next batch of seen contacts.
        if (neighbours.Table.Find(from.Id) is { } known && known.Address != from.Address)
            turn.Signal(new ContactSeen(from));
    }

    private void OnIntroduction(Contact from, IReadOnlyList<Contact> strangers, Turn turn)
    {
        if (neighbours.Role is { IsLeaf: true } leaf)
        {
            if (leaf.Supernodes.Any(supernode => supernode.Id == from.Id))
                features.OnNetworksMerging(turn.Now);
        }
        else if (strangers is [var stranger] && stranger.Id != Self.Id)
        {
            membership.OnIntroduced(stranger, turn.Now);
        }
    }

    private void StartRole(Turn turn)
    {
        if (_strategy.TryStartRole())
            turn.Signal(new RoleStarted(membership.Seeds, _strategy.Current, IsServer: true));
    }

    /// <summary>
    /// Removes a neighbour that is leaving. The link then closes gracefully, so nothing else would notify a leaf that its supernode has
    /// left.
    /// </summary>
    private void OnGoodbye(Contact from, Turn turn)
    {
        turn.Signal(new ContactFailed(from, Refused: true));
        if (neighbours.Role is { IsLeaf: true } role)
            OnSupernodeLeft(from, role, turn);

        features.ChannelsIfStarted?.OnGoodbye(from, turn);
    }

    private void OnSupernodeLeft(Contact from, RoleSnapshot role, Turn turn)
    {
        // The next broadcast may come before the SupernodeComponent has published the change.
        neighbours.Role = role.WithoutSupernode(from.Id);
        turn.Signal(new RoleFrameReceived(from, GoodbyeFrame.Instance));
        features.Broadcasts.OnSupernodeLeft(from, turn);
    }

    /// <summary>Updates this component's view of the table, the links, failures, the role and the strategy.</summary>
    private void UpdateView(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case SnapshotPublished snapshot:
                neighbours.Table = snapshot.Neighbours;
                break;
            case LinkOpened opened:
                BeforeLinkOpens(turn.Now, turn.Output);
                neighbours.OnLinkOpened(opened.Contact);
                _verifier?.AddAuthenticated(opened.Contact);
                _strategy.Mesh?.StopWaitingFor(opened.Contact.Id);
                break;
            case LinkClosed closed:
                neighbours.OnLinkClosed(closed.Contact.Id);
                _strategy.Mesh?.StopWaitingFor(closed.Contact.Id);
                break;
            case SendFailed failed:
                _strategy.Mesh?.StopWaitingFor(failed.Contact.Id);
                break;
            case LookupCompleted lookup:
                lookups.Conditions.OnLookupCompleted(lookup.Result);
                break;
            case RolePublished role:
                neighbours.Role = role.Snapshot;
                break;
            case SelfChanged changed:
                features.Self = changed.Self;
                break;
            // A peer with a role leaves all changes of its record to that component.
            case AddressFound found when !_strategy.HasRole && found.Outdates(Self):
                features.Self = Self.MovedTo(found.Address);
                turn.Signal(new SelfChanged(Self));
                break;
            // The asker will want to attach while its record still has its address.
            case DialBackEnded { Outcome: DialBackOutcome.Unreachable }:
                StartRole(turn);
                break;
            // The role has missed this signal, because it starts only now.
            case ReachabilityMeasured { Reachability: OwnReachability.Leaf } when !_strategy.HasRole:
                StartRole(turn);
                turn.Signal(signal);
                break;
            case StrategyChosen chosen when _strategy.IsAutomatic:
                _strategy.Change(chosen.Strategy, chosen.NetworkSize, turn);
                break;
        }
    }
}
