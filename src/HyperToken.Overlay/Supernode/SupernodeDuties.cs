using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The supernode side of <see cref="SupernodeComponent"/>. A supernode accepts leaves, reports its load to other supernodes, invites leaves
/// to become supernodes if there are too few, and steps down if there are too many.
/// </summary>
internal sealed class SupernodeDuties(
    SupernodeSettings settings, OwnRole own, PeerNeighbours neighbours, SupernodeDirectory directory, HiddenPeers hidden,
    RandomSource random)
{
    /// <summary>The number of supernodes to which this peer reports its load with each heartbeat.</summary>
    private const int GossipFanOut = 5;

    /// <summary>The maximum number of ordinary neighbours that this peer suggests to a leaf as other supernodes.</summary>
    private const int MaxNeighbourReferrals = 3;

    /// <summary>The maximum number of draws to find a contact with an open link.</summary>
    private const int MaxDraws = 4;

    /// <summary>Above this share of the supernodes' capacity for leaves, candidates need not meet the minimum requirements.</summary>
    private const double NearlyFull = 0.8;

    /// <summary>A smaller relative shortage is ignored, because it lies within the error of the estimates.</summary>
    private const double ToleratedShortage = 0.05;

    /// <summary>
    /// The largest share of supernodes that invite a new one in one evaluation. It takes time until a new supernode is known
    /// and has leaves, and meanwhile all others see the same shortage.
    /// </summary>
    private const double MaxGrowthShare = 0.15;

    private readonly StepDownRule _stepDown = new(settings);
    private Instant _enteredAt;

    /// <summary>The leaves that <see cref="InviteUpToMinimum"/> has invited since the latest heartbeat.</summary>
    private HashSet<PeerId>? _invited;
    private Instant _neighboursDue = Instant.Never;

    /// <summary>The leaves that rely on this supernode.</summary>
    public LeafSet Leaves { get; } = new(settings);

    /// <summary>Whether enough known peers, this one included, have the score to give a leaf all the supernodes it needs.</summary>
    public bool HasStablePeers =>
        directory.Fresh.Count(known => known.Score >= settings.MinScore) + (own.IsEligible ? 1 : 0) >= settings.SupernodesPerLeaf;

    /// <summary>Estimates the size of the network.</summary>
    public SupernodeCensus Census() => SupernodeCensus.Of(neighbours.Table, Leaves.PrimaryCount, directory.Fresh);

    /// <summary>
    /// Counts or estimates the peers of the network. Without leaves, a complete routing table contains them all. In a full mesh,
    /// the links are counted instead, because the table holds only 20 peers of the farther half of the network. If there are far fewer
    /// links than the table's density suggests, the mesh is not complete yet.
    /// </summary>
    /// <param name="isMesh">Whether the peer links to every peer that it discovers.</param>
    public SizeSample SizeOfNetwork(bool isMesh)
    {
        var census = Census();
        var table = neighbours.Table;
        var linked = neighbours.Linked.Count(contact => contact.Mode == ContactMode.Server);
        var counted = Math.Max(linked, table.Count) + 1;
        var isComplete = (table.IsComplete && linked <= table.Count) || (isMesh && counted >= NetworkSize.Estimate(table) / 2);
        return census.Leaves == 0 && isComplete
            ? new SizeSample(counted, IsExact: true)
            : new SizeSample((int)Math.Round(census.Peers), IsExact: false);
    }

    /// <summary>Describes the peer's role and load to others.</summary>
    public AnnounceFrame Announcement() => new(
        own.Self,
        own.Role,
        own.Score,
        Leaves.PrimaryCount,
        Leaves.StandbyCount,
        own.Role == PeerRole.Supernode ? NetworkSize.Estimate(neighbours.Table) : 0);

    /// <summary>Makes this peer a supernode, after the routing table was filled.</summary>
    public void Begin(Turn turn)
    {
        _enteredAt = turn.Now;
        _neighboursDue = turn.Now + settings.HeartbeatInterval;
        _stepDown.Reset();
        own.Enter(RolePhase.Supernode, turn.Output);
    }

    /// <summary>Resumes after a crash with the leaves of the last snapshot.</summary>
    public void Restore(RoleSnapshot last, Instant now)
    {
        _enteredAt = now;
        Leaves.Restore(last, now);
    }

    /// <summary>Accepts a leaf, or refers it to other supernodes.</summary>
    public void Register(Contact from, RegisterFrame register, bool hasRoles, Turn turn)
    {
        var (outcome, hasChanged) = Leaves.Register(from, register, turn.Now);
        own.HasChanged |= hasChanged;
        var others = ReferralsFor(from, hasRoles);
        if (!Leaves.AreReferralsDue(from.Id) && !others.Any(IsWorthMovingTo))
            others = [];
        if (outcome == RegisterOutcome.Full && others.Count > 0)
            directory.CountReferral(others[0].Contact.Id);

        var networkSize = (int)Census().Peers;
        turn.Send(from, new RegisteredFrame(outcome, Leaves.PrimaryCount, Leaves.StandbyCount, networkSize, others, Rival: null));
        if (hasRoles)
            InviteUpToMinimum(networkSize, turn);
    }

    /// <summary>Whether the network needs a candidate as a further supernode.</summary>
    public bool Needs(Contact candidate) => Census().Shortage(settings) > 0 || (!hidden.Includes(candidate) && LackOfDialable() > 0);

    /// <summary>Expires unresponsive leaves, and announces this supernode to other supernodes.</summary>
    public void Heartbeat(Turn turn)
    {
        own.HasChanged |= Leaves.Expire(turn.Now);
        _invited = null;
        Gossip(turn.Output);

        // Sample the send queues to measure the uplink, unless its bandwidth is configured or cannot affect the role.
        if (settings is { ConfiguredBandwidth: null, IsPermanent: false })
            turn.Signal(new SendQueuesWanted(ForBroadcasts: false));

        // Two supernodes that join at the same time may not discover each other. If they are close neighbours, each depends on the other to
        // forward messages, and every message would have to wait for repair. So look up close neighbours once more.
        if (turn.Now < _neighboursDue)
            return;

        _neighboursDue = Instant.Never;
        turn.Signal(NeighboursWanted.Instance);
    }

    /// <summary>Invites a leaf to become a supernode if there are too few.</summary>
    /// <returns>Whether this supernode should step down.</returns>
    public bool Evaluate(Turn turn)
    {
        var census = Census();
        var shortage = census.Shortage(settings);
        if (ShouldInvite(census, shortage))
            Invite(isUrgent: shortage > census.Supernodes || AreNearlyFull(census), turn.Output);

        if (settings.IsPermanent)
            return false;

        var isSurplus = _stepDown.ShouldStepDown(census, -shortage, own.Score, turn.Now, random);
        var isTooSlow = _stepDown.UpdateAndCheckTooSlow(own, directory.Fresh.Select(known => known.Score), turn.Now);
        return (isSurplus || isTooSlow) && directory.Count > 0;
    }

    /// <summary>Invites a leaf between two evaluations if the supernodes are nearly full, because new leaves would wait for room.</summary>
    public void InviteIfNearlyFull(Turn turn)
    {
        if (settings.EvaluationInterval > settings.HeartbeatInterval && Census() is var census && AreNearlyFull(census)
            && ShouldInvite(census, census.Shortage(settings)))
            Invite(isUrgent: true, turn.Output);
    }

    /// <summary>Becomes a leaf, and refers this peer's leaves to other supernodes.</summary>
    public void StepDown(IPeerOutput output)
    {
        var others = directory.ChooseReferrals(own.Self.Id, directory.FreshSince, random);
        foreach (var leaf in Leaves.All)
            output.Send(leaf.Contact, new RegisteredFrame(
                RegisterOutcome.NotSupernode, PrimaryLeaves: 0, StandbyLeaves: 0, NetworkSize: 0, others, Rival: null));

        Leaves.Clear();
        own.Enter(RolePhase.Leaf, output);
        own.SetMode(ContactMode.Leaf, output);

        // Routing tables are mostly mutual, so the contacts in this table rely on the peer. Notify them all.
        var announcement = Announcement();
        foreach (var contact in neighbours.Table.Closest(own.Self.Id, neighbours.Table.Count))
            output.Send(contact, announcement);
    }

    /// <summary>
    /// Closes links to supernodes that are most likely in neither peer's routing table. Lookups or earlier roles have left them
    /// behind.
    /// </summary>
    public void CloseIdleLinks(Turn turn)
    {
        if (turn.Now < _enteredAt + (SupernodeDirectory.FreshHeartbeats * settings.HeartbeatInterval))
            return;

        var fresh = directory.Fresh.Select(known => known.Contact.Id).ToHashSet();
        foreach (var contact in neighbours.Linked)
        {
            var isInMesh = contact.Mode == ContactMode.Server && !Leaves.Contains(contact.Id);
            if (isInMesh && !neighbours.Table.Contains(contact.Id) && !fresh.Contains(contact.Id))
                turn.Signal(new LinkUnwanted(contact));
        }
    }

    private bool AreNearlyFull(SupernodeCensus census) => census.Leaves > NearlyFull * settings.MaxLeaves;

    private bool IsWorthMovingTo(SupernodeLoad other) =>
        LeafBalance.IsWorthMoving(from: Leaves.PrimaryCount + Leaves.StandbyCount, to: other.PrimaryLeaves + other.StandbyLeaves);

    private bool ShouldInvite(SupernodeCensus census, double shortage)
    {
        var share = shortage / census.Supernodes;
        if (census.Supernodes >= settings.MinSupernodes)
            share = share > ToleratedShortage ? Math.Min(share, MaxGrowthShare) : 0;

        return random.Next(1 << 20) < share * (1 << 20);
    }

    /// <summary>
    /// Invites as many leaves as the minimum number of supernodes lacks, without waiting for an evaluation or for leaves that qualify.
    /// Until then, too few peers keep the network's claims. Hidden supernodes count only if no other leaf could take their place.
    /// </summary>
    private void InviteUpToMinimum(int networkSize, Turn turn)
    {
        var table = neighbours.Table;
        var pending = _invited?.Count(id => !table.Contains(id)) ?? 0;

        // In a small network, most peers would end as supernodes otherwise.
        var unwanted = Math.Max(0, settings.MinSupernodes - (networkSize / 2));
        var missing = settings.MinSupernodes - unwanted - (1 + table.Count + pending);
        var missingDialable = Math.Max(missing, LackOfDialable() - unwanted - pending);

        // The supernode that has just invited this one has invited the others too.
        var isNewlyInvited = table.Count > 0 && _invited is null && turn.Now < _enteredAt + settings.HeartbeatInterval;
        if (missingDialable <= 0 || isNewlyInvited)
            return;

        // A leaf that is known to be behind NAT would soon have to step down.
        var candidates = Leaves.All
            .Where(leaf => leaf.Contact is { IsDialable: true, Site.IsSet: false } && _invited?.Contains(leaf.Contact.Id) != true)
            .ToArray();
        random.Shuffle(candidates.AsSpan());
        var chosen = candidates.OrderBy(leaf => hidden.Includes(leaf.Contact)).ThenByDescending(leaf => leaf.Score)
            .TakeWhile((leaf, index) => index < (hidden.Includes(leaf.Contact) ? missing : missingDialable));
        foreach (var leaf in chosen)
        {
            (_invited ??= []).Add(leaf.Contact.Id);
            turn.Send(leaf.Contact, new InviteFrame(IsUrgent: true));
        }
    }

    /// <summary>
    /// Returns how many supernodes that everybody can dial the minimum lacks. A hidden supernode returns 0, because the peers of its own
    /// site look dialable to it.
    /// </summary>
    private int LackOfDialable()
    {
        var others = settings.MinSupernodes - 1;
        var dialable = neighbours.Table.Entries.Where(entry => !hidden.Includes(entry.Contact));
        return hidden.IncludesSelf ? 0 : others - dialable.Take(others).Count();
    }

    private void Invite(bool isUrgent, IPeerOutput output)
    {
        if (Leaves.BestToPromote(isUrgent, neighbours.Region, hidden, random) is { } best)
            output.Send(best.Contact, new InviteFrame(isUrgent));
    }

    /// <summary>
    /// Lists the supernodes that a leaf can move to. Under a strategy without roles, every peer accepts a leaf that cannot be dialled, but
    /// announces itself only once it has one. So the list also names the contacts closest to the leaf's id, which spreads leaves as evenly
    /// as their ids. A full supernode adds a random contact, so that the leaf can find any peer that has room.
    /// </summary>
    private IReadOnlyList<SupernodeLoad> ReferralsFor(Contact leaf, bool hasRoles)
    {
        var known = directory.ChooseReferrals(leaf.Id, directory.FreshSince, random);
        var isFull = Leaves.PrimaryCount >= settings.MaxLeaves;
        if ((hasRoles && !isFull) || neighbours.Table.Count == 0)
            return known;

        var contacts = neighbours.Table.Closest(leaf.Id, MaxNeighbourReferrals, skipSuspects: true).Concat(isFull ? [DrawAny()] : []);
        var referrals = known.Take(isFull ? known.Count : 1).Concat(contacts.Select(directory.LoadOf));
        return [.. referrals.Where(load => load.Contact.Id != leaf.Id).DistinctBy(load => load.Contact.Id)];
    }

    /// <summary>
    /// Sends this peer's load to some supernodes and to a random bootstrap peer, unless that peer is in the routing table. A bootstrap peer
    /// that is not a supernode responds with the supernodes it knows, which reconnects the halves of a network after a partition.
    /// </summary>
    private void Gossip(IPeerOutput output)
    {
        var table = neighbours.Table;
        var announcement = Announcement();

        // Leaves would be referred to a supernode that they cannot dial, and its room would hide that the others are full.
        var isOutOfReach = hidden.HasFailedDialBacks && Leaves.PrimaryCount == 0 && table.Count >= settings.MinSupernodes;
        for (var i = 0; i < GossipFanOut && table.Count > 0 && !isOutOfReach; i++)
            output.Send(DrawFromTable(), announcement);

        // With so few supernodes, this may be an island of leaves that have lost all their supernodes at once. Try former
        // supernodes too.
        var contacts = table.Count < settings.MinSupernodes ? directory.Fallbacks : directory.BootstrapPeers;
        if (contacts.Count == 0)
            return;

        var contact = contacts[random.Next(contacts.Count)];
        if (contact.Id != own.Self.Id && !table.Contains(contact.Id))
            output.Send(contact, announcement);
    }

    /// <summary>
    /// Draws a random contact from the table. Contacts with an open link are preferred, because gossip alone is not worth
    /// opening one.
    /// </summary>
    private Contact DrawFromTable()
    {
        var drawn = DrawAny();
        for (var tries = 1; tries < MaxDraws && !neighbours.HasLink(drawn.Id); tries++)
            drawn = DrawAny();

        return drawn;
    }

    private Contact DrawAny()
    {
        var table = neighbours.Table;
        var index = random.Next(table.Count);
        var bucket = table.LowestBucket;
        while (index >= table.Bucket(bucket).Length)
            index -= table.Bucket(bucket++).Length;

        return table.Bucket(bucket)[index].Contact;
    }
}
