using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The leaf side of <see cref="SupernodeComponent"/>: it finds supernodes and stays attached to them. If there are none or too few, the
/// peer may become a supernode itself, by election or by invitation.
/// </summary>
internal sealed class LeafDuties(
    SupernodeSettings settings, OwnRole own, PeerNeighbours neighbours, SupernodeDirectory directory, HiddenPeers hidden,
    RandomSource random)
{
    private const int MaxHeartbeatsBetweenRequests = 16;

    private readonly Election _election = new(hidden);
    private readonly CutOffPeers _cutOff = new(settings.HeartbeatInterval, MaxHeartbeatsBetweenRequests);
    private Candidacy? _candidacy;
    private Instant? _leavingMeshSince;
    private HashSet<PeerId>? _expectedLeaves;
    private Instant _expectedLeavesDeadline = Instant.Never;
    private bool _isJoinReported;

    private int _heartbeatsWithTooFewSupernodes;

    /// <summary>The supernodes that the peer relies on.</summary>
    public ChosenSupernodes Supernodes { get; } = new(settings, random);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.EarliestOf(Supernodes.NextDeadline, _expectedLeavesDeadline, _candidacy?.Deadline ?? Instant.Never);

    /// <summary>Ends the supernodes' vote on this peer's promotion, if its deadline has passed.</summary>
    public void Advance(Turn turn)
    {
        if (_candidacy is { } candidacy && candidacy.Deadline <= turn.Now)
            Decide(candidacy, turn.Output);
    }

    /// <summary>Looks for supernodes to attach to. If there are none, the searching peer with the best score becomes a supernode.</summary>
    public void SeekSupernodes(Turn turn)
    {
        // An attached leaf keeps receiving updates about supernodes. Without attachments, drop stale entries; otherwise a supernode that
        // was full once is never asked again.
        if (Supernodes.Count == 0)
            directory.ForgetStale();

        Supernodes.OnHeartbeat();
        Supernodes.RegisterUntilEnough(directory, turn);
        Supernodes.Balance(directory, turn);

        _election.SetWithoutSupernode(
            Supernodes.Count == 0 && directory.Count == 0 && own.Phase is RolePhase.Leaf or RolePhase.Applying, turn.Now);
        if (_election.WithoutSupernodeSince is not { } withoutSupernodeSince)
        {
            AskForMoreSupernodes(turn);
            return;
        }

        RegisterWith(directory.Fallbacks, turn);

        // A hidden peer lets others go first. It waits instead of ranking itself last: a rival may rank it first, and nobody would win.
        var mayGiveWay = own.Self.IsDialable && hidden.IncludesSelf && _election.HasRivals(RivalsValidSince(turn.Now));
        if (turn.Now - withoutSupernodeSince < (mayGiveWay ? 2 : 1) * settings.ElectionDelay)
            return;

        // An office that has lost the internet can still run a network of its own.
        if (own.IsUndialable && !_election.HasRivals(RivalsValidSince(turn.Now)))
            ReturnToMesh(turn.Output);
        else if (own.Self.IsDialable && BestRival(turn.Now).Contact.Id == own.Self.Id)
            EnterMesh(turn.Output);
    }

    /// <summary>Joins again through other bootstrap peers.</summary>
    public void JoinAgain(Turn turn)
    {
        _isJoinReported = false;
        if (!Supernodes.HasPrimary)
            RegisterWith(directory.BootstrapPeers, turn);
    }

    /// <summary>Processes a supernode's response, including its list of other supernodes.</summary>
    public void OnRegistered(Contact from, RegisteredFrame response, Turn turn)
    {
        foreach (var other in response.Others)
        {
            if (other.Contact.Id != own.Self.Id)
                RecordSupernode(other, turn);
        }

        if (response.Outcome is not RegisterOutcome.NotSupernode)
            directory.UpdateLoad(new SupernodeLoad(from, response.PrimaryLeaves, response.StandbyLeaves), turn.Now);
        else
            directory.Remove(from.Id);
        if (response.Rival is { } rival && rival.Contact.Id != own.Self.Id)
            _election.AddRival(rival, turn.Now);
        if (own.Phase == RolePhase.Supernode)
            return;

        if (Supernodes.RoundTripTo(from.Id, turn.Now) is { } roundTrip)
            turn.Signal(new SupernodeAnswered(from, roundTrip));

        var attachedBefore = Supernodes.Count;
        own.HasChanged |= Supernodes.OnRegistered(from, response, directory, turn);
        Supernodes.RegisterUntilEnough(directory, turn);
        // Exchange digests with a new supernode, as after a reconnection: this leaf may have missed messages.
        if (Supernodes.Count > attachedBefore && _isJoinReported)
            turn.Signal(new ContactReturned(from));
    }

    /// <summary>Records what a peer announces about its role.</summary>
    public void OnAnnounce(Contact from, AnnounceFrame announce, Turn turn)
    {
        if (announce.Contact.Id != from.Id)
            return;

        if (announce.Role != PeerRole.Supernode)
        {
            directory.Remove(from.Id);
            // The peer is alive, but only supernodes belong in the routing table.
            turn.Signal(new ContactFailed(from, Refused: true));
            return;
        }

        _election.Remove(from.Id);
        var load = new SupernodeLoad(announce.Contact, announce.PrimaryLeaves, announce.StandbyLeaves);
        directory.Update(load, announce.Score, announce.Supernodes, turn.Now);
        if (own.Role == PeerRole.Supernode)
            return;

        // Probably a supernode that joined through this peer and is looking for the others.
        turn.Send(from, NotSupernodeResponse(Supernodes.NetworkSize, [.. Supernodes.Loads], rival: null));
        if (own.Phase != RolePhase.Entering)
            Supernodes.RegisterUntilEnough(directory, turn);

        var isIsolated = announce.Supernodes < Math.Min(settings.MinSupernodes, directory.Fresh.Count());
        if (from.Site.IsSet || isIsolated)
            BridgeIfStillCutOff(from, turn);
    }

    /// <summary>
    /// Answers a leaf although this peer is not a supernode: names supernodes it knows, or else the best peer to become one.
    /// </summary>
    public void SendReferrals(Contact from, RegisterFrame register, int networkSize, Turn turn)
    {
        SupernodeLoad[] known =
        [
            .. Supernodes.Loads
                .Concat(directory.ChooseReferrals(from.Id, since: Instant.Zero, random))
                .DistinctBy(load => load.Contact.Id)
                .Where(load => load.Contact.Id != from.Id),
        ];
        if (!from.IsDialable)
            _election.Remove(from.Id);
        else if (known.Length == 0)
            _election.AddRival(new Rival(from, register.Score), turn.Now);

        var rival = known.Length == 0 && own.Self.IsDialable ? BestRival(turn.Now) : null;
        turn.Send(from, NotSupernodeResponse(networkSize, known, rival));
        if (from.Site.IsSet && known.Length > 0 && directory.Count < settings.MinSupernodes)
            BridgeIfStillCutOff(from, turn);
    }

    /// <summary>Forgets a contact that is gone.</summary>
    public void OnContactLost(Contact contact, Turn turn)
    {
        directory.Remove(contact.Id);
        _election.Remove(contact.Id);
        own.HasChanged |= Supernodes.OnLost(contact.Id, directory, turn);
    }

    /// <summary>Handles an invitation to become a supernode: if this peer qualifies, it asks its supernodes to vote.</summary>
    public void OnInvite(Contact from, InviteFrame invite, Turn turn)
    {
        if (!own.Self.IsDialable || own.Phase != RolePhase.Leaf || !Supernodes.Contains(from.Id) || !(invite.IsUrgent || own.IsEligible))
            return;

        own.Enter(RolePhase.Applying, turn.Output);
        var asked = Supernodes.ToContacts();
        _candidacy = new Candidacy(asked, turn.Now + settings.HeartbeatInterval);
        foreach (var supernode in asked)
            turn.Send(supernode, new CandidateFrame(own.Score));
    }

    /// <summary>Counts a supernode's vote on this candidate.</summary>
    public void OnConfirm(Contact from, ConfirmFrame confirm, IPeerOutput output)
    {
        _candidacy?.RecordVote(from.Id, confirm.IsConfirmed);
        if (_candidacy is { HasAllVotes: true } candidacy)
            Decide(candidacy, output);
    }

    /// <summary>
    /// The first step to becoming a supernode: joins the mesh, the Kademlia network of the supernodes. The peer stays attached as a leaf
    /// until its routing table is filled, so that it misses nothing.
    /// </summary>
    public void EnterMesh(IPeerOutput output) => EnterMesh(Supernodes.ToContacts().Concat(directory.Contacts), output);

    /// <summary>
    /// Detaches from all supernodes because this peer has become one. Announces the new role to them, to its rivals (the other peers in the
    /// <see cref="Election"/>) and to the bootstrap peers.
    /// </summary>
    public void End(AnnounceFrame announce, Turn turn)
    {
        foreach (var rival in _election.Rivals.Concat(directory.BootstrapPeers).DistinctBy(contact => contact.Id))
            turn.Send(rival, announce);
        foreach (var supernode in Supernodes.ToContacts())
            turn.Send(supernode, announce);

        _expectedLeaves = _isJoinReported ? null : [.. _election.Rivals.Concat(directory.BootstrapPeers).Select(contact => contact.Id)];
        _expectedLeavesDeadline = _isJoinReported ? Instant.Never : turn.Now + settings.HeartbeatInterval;
        _election.SetWithoutSupernode(false, Instant.Zero);
        Supernodes.DetachAll(turn.Output);
        own.HasChanged = true;
    }

    /// <summary>
    /// Reports the join once the peer has a primary supernode, the one that sends it broadcasts. A peer that was elected while joining
    /// waits until the peers it has notified attach to it, or until a time-out. Until then, its broadcasts would reach nobody.
    /// </summary>
    /// <remarks>Call it after publishing the role, because the application may send a request as soon as it has joined.</remarks>
    public void ReportJoin(LeafSet leaves, Turn turn)
    {
        var isWaitForLeavesOver = _expectedLeaves is not null
            && (turn.Now >= _expectedLeavesDeadline
                || _expectedLeaves.IsSubsetOf(leaves.All.Where(leaf => leaf.IsPrimary).Select(leaf => leaf.Contact.Id)));
        if (isWaitForLeavesOver)
        {
            _expectedLeaves = null;
            _expectedLeavesDeadline = Instant.Never;
        }

        if (_isJoinReported || !(isWaitForLeavesOver || Supernodes.HasPrimary))
            return;

        _isJoinReported = true;
        turn.Signal(new JoinCompleted(Supernodes.Count, Lookups: 0, Queries: 0));
    }

    /// <summary>Records that the peer is a leaf again, but still in the mesh.</summary>
    public void BeginLeavingMesh(Instant now) => _leavingMeshSince = now;

    /// <summary>
    /// Gives up the routing table some time after stepping down. Until then, supernodes that do not know of the change may
    /// still rely on it.
    /// </summary>
    public void LeaveMeshIfDue(Turn turn)
    {
        if (_leavingMeshSince is not { } since || turn.Now < since + (2 * settings.HeartbeatInterval))
            return;

        _leavingMeshSince = null;
        turn.Signal(MeshUnwanted.Instance);
    }

    /// <summary>Closes links left over from newcomers, lookups and former supernodes.</summary>
    public void CloseStrayLinks(IPeerOutput output)
    {
        if (!Supernodes.HasPrimary || _leavingMeshSince is not null)
            return;

        foreach (var contact in neighbours.Linked)
        {
            if (!Supernodes.Contains(contact.Id))
                output.Signal(new LinkUnwanted(contact));
        }
    }

    /// <summary>Records that the peer joins as a supernode, not as a leaf. <see cref="Joining.Membership"/> reports that join.</summary>
    public void OnJoinedAsSupernode() => _isJoinReported = true;

    private static RegisteredFrame NotSupernodeResponse(int networkSize, IReadOnlyList<SupernodeLoad> referrals, Rival? rival) =>
        new(RegisterOutcome.NotSupernode, PrimaryLeaves: 0, StandbyLeaves: 0, networkSize, referrals, rival);

    private void EnterMesh(IEnumerable<Contact> through, IPeerOutput output)
    {
        own.Enter(RolePhase.Entering, output);
        _candidacy = null;
        _leavingMeshSince = null;
        own.SetMode(ContactMode.Server, output);
        output.Signal(new MeshWanted([.. through.DistinctBy(contact => contact.Id)]));
    }

    /// <summary>
    /// Asks the bootstrap peers again, at growing intervals, while this leaf has too few supernodes. The peers around them may have elected
    /// others, of which its own would never hear. It also asks its former supernodes, which its own may have lost for good, as by a ban.
    /// </summary>
    private void AskForMoreSupernodes(Turn turn)
    {
        var heartbeats = directory.Count < settings.MinSupernodes ? _heartbeatsWithTooFewSupernodes + 1 : 0;
        _heartbeatsWithTooFewSupernodes = heartbeats;
        if (heartbeats == 0 || !(int.IsPow2(heartbeats) || heartbeats % MaxHeartbeatsBetweenRequests == 0))
            return;

        RegisterWith(directory.Fallbacks, turn);
        if (Supernodes.Count < settings.SupernodesPerLeaf)
            Supernodes.AskOutOfTurn(turn);
    }

    /// <summary>
    /// Becomes a supernode if a peer keeps turning to this leaf although it has been told the supernodes. It probably cannot dial them, and
    /// would stay on an island. But it can reach this peer.
    /// </summary>
    private void BridgeIfStillCutOff(Contact from, Turn turn)
    {
        if (own is { Phase: RolePhase.Leaf, Self.IsDialable: true } && _cutOff.RecordAndCheckLasting(from.Id, turn.Now))
            EnterMesh(turn.Output);
    }

    /// <summary>Becomes a server again, until the next witnesses say otherwise.</summary>
    private void ReturnToMesh(IPeerOutput output)
    {
        own.IsUndialable = false;
        EnterMesh(directory.Fallbacks, output);
    }

    private void RegisterWith(IReadOnlyList<Contact> contacts, Turn turn)
    {
        foreach (var contact in contacts)
            Supernodes.RegisterWith(contact, turn);
    }

    /// <summary>Returns the best peer to become a supernode.</summary>
    private Rival BestRival(Instant now) => _election.Best(own.AsCandidate, RivalsValidSince(now));

    /// <summary>
    /// A rival's entry is refreshed with each heartbeat. It stays valid for three intervals, because heartbeats may get lost.
    /// </summary>
    private Instant RivalsValidSince(Instant now) => now - (3 * settings.HeartbeatInterval);

    /// <summary>
    /// Records a supernode that another peer has named. If this peer is a supernode too, it pings an unknown one that fits into the routing
    /// table, so that the response adds it there.
    /// </summary>
    private void RecordSupernode(SupernodeLoad load, Turn turn)
    {
        var table = neighbours.Table;
        var id = load.Contact.Id;
        if (own.Role == PeerRole.Supernode && !table.Contains(id) && table.HasRoomFor(id) && !directory.Contains(id))
            turn.Send(load.Contact, PingFrame.Untracked);

        // Outsiders could not reach this leaf through a supernode that is behind NAT itself.
        if (own.IsUndialable && load.Contact.Site.IsSet)
            return;

        // A referral reports no leaves if its sender does not know the load. That must not replace what this leaf has seen itself.
        if (load is { PrimaryLeaves: 0, StandbyLeaves: 0 } && !own.Self.IsDialable)
            directory.AddUnlessKnown([load.Contact], turn.Now);
        else
            directory.UpdateLoad(load, turn.Now);
    }

    private void Decide(Candidacy candidacy, IPeerOutput output)
    {
        _candidacy = null;
        if (candidacy.IsConfirmed && !own.IsUndialable)
            EnterMesh(output);
        else
            own.Enter(RolePhase.Leaf, output);
    }
}
