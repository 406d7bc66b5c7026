using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The supernodes of a leaf: a primary that sends it payloads, and standbys that announce message ids. Each gets regular heartbeats. A
/// supernode is replaced after three unanswered requests. That takes at most one heartbeat interval, unless responses have been slow. The
/// leaf attaches to a new primary before it demotes the old one, so it misses nothing. A leaf with a region prefers a primary in that
/// region, and a standby in another region to survive a regional outage.
/// </summary>
internal sealed class ChosenSupernodes
{
    private const int MaxUnanswered = 3;

    /// <summary>Each supernode then sends the leaf every small message, and the fastest copy counts.</summary>
    private const int WantedUnderLoss = 5;

    /// <summary>The number of requests per heartbeat interval if a supernode does not answer.</summary>
    private const int RequestsPerHeartbeat = 4;

    /// <summary>For a standby that gets every second heartbeat: two of the primary's intervals at their largest jitter.</summary>
    private const double MaxIntervalsBetweenHeartbeats = 2.25;

    /// <summary>The number of heartbeat intervals after which a full supernode may be asked again.</summary>
    private const int FullExpiryHeartbeats = 2;

    /// <summary>At the largest difference in load, a standby replaces the primary on average once in this many heartbeats.</summary>
    private const int MoveOneIn = 4;

    /// <summary>On average once in this many heartbeats, a standby is exchanged for a less loaded supernode.</summary>
    private const int ExchangeOneIn = 8;

    /// <summary>Each refusal names further supernodes. In a full network, a leaf would otherwise ask them without a pause.</summary>
    private const int MaxRefusalsPerHeartbeat = 32;

    private readonly SupernodeSettings _settings;
    private readonly RandomSource _random;
    private readonly List<Attachment> _all = [];
    private readonly HeartbeatTimeout _timeout;
    private Attachment? _primary;
    private int _refusals;

    public ChosenSupernodes(SupernodeSettings settings, RandomSource random)
    {
        _settings = settings;
        _random = random;
        _timeout = new HeartbeatTimeout(settings.HeartbeatInterval / RequestsPerHeartbeat, 2 * settings.HeartbeatInterval);
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline
    {
        get
        {
            var earliest = Instant.Never;
            foreach (var attachment in _all)
                earliest = Instant.Min(earliest, attachment.DueAt);

            return earliest;
        }
    }

    /// <summary>The leaf's own score, and whether it could become a supernode.</summary>
    public (float Score, bool IsEligible) OwnRating { get; set; }

    /// <inheritdoc cref="PeerNeighbours.IsLossy"/>
    public bool IsLossy { get; set; }

    /// <summary>If so, the leaf tells its supernodes half of its score, so that they promote a dialable leaf first.</summary>
    public bool MayBeUndialable { get; set; }

    /// <summary>Whether a supernode has accepted the leaf as a primary leaf.</summary>
    public bool HasPrimary => _primary is not null;

    /// <summary>The number of supernodes that have accepted the leaf.</summary>
    public int Count => _all.Count(attachment => attachment.IsAttached);

    /// <summary>The median of the supernodes' estimates of the network size, or 0 if there are none.</summary>
    public int NetworkSize
    {
        get
        {
            int[] sizes = [.. _all.Where(attachment => attachment.NetworkSize > 0).Select(attachment => attachment.NetworkSize).Order()];
            return sizes.Length == 0 ? 0 : sizes[sizes.Length / 2];
        }
    }

    /// <summary>Returns the supernodes that have accepted the leaf, the primary first.</summary>
    public Contact[] ToContacts() =>
        [.. _all.Where(attachment => attachment.IsAttached)
            .OrderBy(attachment => attachment != _primary)
            .Select(attachment => attachment.Contact)];

    /// <summary>The last known loads of these supernodes.</summary>
    public IEnumerable<SupernodeLoad> Loads =>
        _all.Where(attachment => attachment.IsAttached).Select(attachment => attachment.Load);

    private int Wanted => IsLossy ? _settings.ConfiguredSupernodesPerLeaf ?? WantedUnderLoss : _settings.SupernodesPerLeaf;

    private TimeSpan FullExpiry => FullExpiryHeartbeats * _settings.HeartbeatInterval;

    public bool Contains(in PeerId id) => Find(id) is not null;

    public void OnHeartbeat() => _refusals = 0;

    public void RegisterUntilEnough(SupernodeDirectory directory, Turn turn)
    {
        while (_all.Count < Wanted && PickAnother(directory, turn) is { } known)
            AddAndRegister(known, isPrimary: !HasPrimary && !_all.Exists(attachment => attachment.WantsPrimary), directory, turn);

        ChoosePrimary(directory, turn);
    }

    /// <summary>Registers with a contact that is not in the <see cref="SupernodeDirectory"/>, such as a bootstrap peer.</summary>
    public void RegisterWith(Contact contact, Turn turn)
    {
        if (Find(contact.Id) is null)
            turn.Send(contact, new RegisterFrame(IsPrimary: true, OwnRating.Score, OwnRating.IsEligible));
    }

    /// <summary>
    /// Returns the time that the latest response took. Null if several requests were open, or if a link had to be opened.
    /// </summary>
    public TimeSpan? RoundTripTo(in PeerId id, Instant now) =>
        Find(id) is { IsAttached: true, UnansweredRequests: 1, RequestedAt: { } askedAt } ? now - askedAt : null;

    /// <summary>Processes a supernode's response.</summary>
    /// <returns>Whether the attachments have changed.</returns>
    public bool OnRegistered(Contact from, RegisteredFrame response, SupernodeDirectory directory, Turn turn)
    {
        var attachment = Find(from.Id);
        _timeout.OnResponse(from.Id, attachment?.RequestedAt, turn.Now);
        if (response.Outcome is RegisterOutcome.Full or RegisterOutcome.NotSupernode)
        {
            _refusals++;
            directory.MarkFull(from.Id, turn.Now + FullExpiry);
            if (attachment is null)
                return false;

            Remove(attachment);
            RegisterUntilEnough(directory, turn);
            return attachment.IsAttached;
        }

        if (attachment is null)
        {
            attachment = new Attachment(new SupernodeLoad(from, 0, 0), wantsPrimary: response.Outcome == RegisterOutcome.Primary);
            _all.Add(attachment);
        }

        var isNew = !attachment.IsAttached;

        // With several requests open, this may answer a heartbeat from before the leaf asked to be a primary leaf. If that counted as a
        // refusal, two supernodes would serve the leaf until its next heartbeat.
        var answersLatestRequest = attachment.UnansweredRequests <= 1;
        attachment.SampleRoundTrip(turn.Now);
        var load = new SupernodeLoad(from, response.PrimaryLeaves, response.StandbyLeaves);
        attachment.OnResponse(load, response.NetworkSize, turn.Now + HeartbeatDelay(attachment));
        var before = _primary;
        if (response.Outcome == RegisterOutcome.Primary)
            MakePrimary(attachment, turn);
        else if ((attachment.WantsPrimary && answersLatestRequest) || _primary == attachment)
            OnPrimaryRefused(attachment, directory, turn);

        if (attachment == _primary)
            GiveNextStandbyItsTurn(turn.Now);

        return DropSurplus(turn) || isNew || before != _primary;
    }

    /// <summary>
    /// Sends a heartbeat at once to a supernode that did not acknowledge a message. That message counts as the first unanswered request.
    /// </summary>
    public void OnSuspected(in PeerId id, Turn turn)
    {
        if (Find(id) is not { IsAttached: true, UnansweredRequests: 0 } attachment)
            return;

        attachment.OnRequestSent(attachment.WantsPrimary, turn.Now, turn.Now);
        SendRegister(attachment, attachment.WantsPrimary, turn);
    }

    /// <summary>
    /// Sends heartbeats at once, because a supernode is silent or missing. The others may have failed with it. If not, they respond to an
    /// early heartbeat with referrals.
    /// </summary>
    public void AskOutOfTurn(Turn turn)
    {
        foreach (var attachment in _all)
        {
            if (attachment is { IsAttached: true, UnansweredRequests: 0 })
                SendRegister(attachment, attachment.WantsPrimary, turn);
        }
    }

    /// <summary>Removes a supernode that is gone.</summary>
    /// <returns>Whether the attachments have changed.</returns>
    public bool OnLost(in PeerId id, SupernodeDirectory directory, Turn turn)
    {
        if (Find(id) is not { } attachment)
            return false;

        Remove(attachment);
        RegisterUntilEnough(directory, turn);
        AskOutOfTurn(turn);
        return attachment.IsAttached;
    }

    /// <summary>
    /// Balances the load among the leaf's supernodes. From time to time, a standby with a lower distance-weighted load becomes the primary:
    /// the larger the difference, the more likely. A new standby that is also clearly nearer is promoted at once. A standby is occasionally
    /// exchanged for another supernode, so that new supernodes get leaves.
    /// </summary>
    public void Balance(SupernodeDirectory directory, Turn turn)
    {
        if (_primary is not { } primary
            || _all.Exists(attachment => !attachment.IsAttached || (attachment != primary && attachment.WantsPrimary)))
            return;

        if (TryImproveRegions(primary, directory, turn))
            return;

        // Move only with some probability. All leaves of the same two supernodes see the same difference, and would otherwise
        // overload the other one together.
        var standby = StandbysWithCapacity(turn.Now)
            .Where(attachment => IsForeign(primary.Contact, turn) || !IsForeign(attachment.Contact, turn))
            .MinBy(attachment => attachment.CostRelativeTo(primary));
        var difference = primary.Load.PrimaryLeaves - (standby?.CostRelativeTo(primary) ?? double.PositiveInfinity);
        if (standby is not null
            && difference > 1
            && (standby.IsNewAndNearerThan(primary) || _random.Next(MoveOneIn * primary.Load.PrimaryLeaves) < difference))
            SendRegister(standby, isPrimary: true, turn);
        else
            Exchange(directory, turn);
    }

    /// <summary>
    /// Registers with a primary in the leaf's region, or with a standby in another, if the leaf lacks one and knows a candidate.
    /// </summary>
    private bool TryImproveRegions(Attachment primary, SupernodeDirectory directory, Turn turn)
    {
        if (!turn.Neighbours.Region.IsSet)
            return false;

        // At most one of these is true, because a foreign primary is itself a supernode in another region.
        var lacksLocalPrimary = IsForeign(primary.Contact, turn);
        var lacksForeign = Wanted > 1 && !_all.Exists(attachment => IsForeign(attachment.Contact, turn));
        if (lacksLocalPrimary
            && StandbysWithCapacity(turn.Now).FirstOrDefault(attachment => !IsForeign(attachment.Contact, turn)) is { } standby)
            SendRegister(standby, isPrimary: true, turn);
        else if ((lacksLocalPrimary || lacksForeign)
            && PickAnother(directory, turn, contact => IsForeign(contact, turn) == lacksForeign) is { } other)
            AddAndRegister(other, isPrimary: lacksLocalPrimary, directory, turn);
        else
            return false;

        return true;
    }

    private IEnumerable<Attachment> StandbysWithCapacity(Instant now) => _all.Where(attachment =>
        attachment != _primary && attachment.Load.PrimaryLeaves < _settings.MaxLeaves && attachment.FullUntil <= now);

    private static bool IsForeign(Contact supernode, Turn turn) => turn.Neighbours.Region.IsForeign(supernode);

    private bool IsSoleForeignSupernode(Attachment attachment, Turn turn) =>
        _all.TrueForAll(other => IsForeign(other.Contact, turn) == (other == attachment));

    /// <summary>Picks another supernode that may have capacity, at random.</summary>
    private SupernodeDirectory.Entry? PickAnother(SupernodeDirectory directory, Turn turn, Predicate<Contact>? isWanted = null) =>
        _refusals >= MaxRefusalsPerHeartbeat ? null : directory.PickLessLoadedOfTwo(
            _random, known => Find(known.Contact.Id) is null && HasCapacity(known, turn.Now) && isWanted?.Invoke(known.Contact) != false);

    private void Exchange(SupernodeDirectory directory, Turn turn)
    {
        if (Count == 1 || Count < Wanted || PickAnother(directory, turn) is not { } other)
            return;

        var fullest = _all.Where(attachment => attachment != _primary).Max(attachment => attachment.LeafCount);
        var load = other.PrimaryLeaves + other.StandbyLeaves;

        // The bootstrap peer gets every leaf first, and has to lose them quickly.
        var isFarLessLoaded = 2 * (load + Wanted) < fullest;
        if (LeafBalance.IsWorthMoving(from: fullest, to: load) && (isFarLessLoaded || _random.Next(ExchangeOneIn) == 0))
            AddAndRegister(other, isPrimary: false, directory, turn);
    }

    /// <summary>Repeats requests that are due.</summary>
    /// <returns>The supernodes that did not answer. Pass each to <see cref="OnLost"/>, which removes it.</returns>
    public IReadOnlyList<Contact> Advance(Turn turn)
    {
        List<Contact>? lost = null;
        foreach (var attachment in _all.ToArray())
        {
            if (attachment.DueAt > turn.Now)
                continue;
            if (attachment.UnansweredRequests < MaxUnanswered)
            {
                if (attachment == _primary && attachment.UnansweredRequests == 1)
                    AskOutOfTurn(turn);

                SendRegister(attachment, attachment.WantsPrimary, turn);
                continue;
            }

            (lost ??= []).Add(attachment.Contact);
            _timeout.OnTimedOut(attachment.Contact.Id, attachment.RequestedAt);
        }

        return lost ?? [];
    }

    /// <summary>Detaches from all supernodes.</summary>
    public void DetachAll(IPeerOutput output)
    {
        foreach (var attachment in _all)
            output.Send(attachment.Contact, DetachFrame.Instance);

        _all.Clear();
        _primary = null;
    }

    private Attachment? Find(PeerId id) => _all.Find(attachment => attachment.Contact.Id == id);

    /// <summary>
    /// Whether a supernode may have capacity. A report that it is full expires, because a leaf that knows no other supernode would
    /// otherwise never retry.
    /// </summary>
    private bool HasCapacity(SupernodeDirectory.Entry known, Instant now) =>
        known.FullUntil <= now && (known.PrimaryLeaves < _settings.MaxLeaves || now - known.UpdatedAt >= FullExpiry);

    /// <summary>
    /// Returns the time until the next heartbeat, with jitter, so that the leaves of a supernode do not stay synchronised. A standby that
    /// gets fewer heartbeats normally has its turn before its longer delay ends. A supernode keeps a leaf for three intervals, so even
    /// that delay leaves time for all retries.
    /// </summary>
    private TimeSpan HeartbeatDelay(Attachment attachment) => GetsFewerHeartbeats(attachment)
        ? MaxIntervalsBetweenHeartbeats * _settings.HeartbeatInterval
        : _settings.HeartbeatInterval + ((_random.Next(64) - 32) * (_settings.HeartbeatInterval / 256));

    private bool GetsFewerHeartbeats(Attachment attachment) => _settings.ConfiguredHeartbeatInterval is null && attachment.IsSettledStandby;

    /// <summary>
    /// Lets the standbys that get fewer heartbeats take turns halfway between the primary's. If all its supernodes fail together, a leaf
    /// learns of that only from its next heartbeat, so even gaps make up for the lower rate.
    /// </summary>
    private void GiveNextStandbyItsTurn(Instant now) =>
        _all.Where(attachment => GetsFewerHeartbeats(attachment) && attachment.UnansweredRequests == 0)
            .MinBy(attachment => attachment.DueAt)
            ?.BringHeartbeatForwardTo(now + (_settings.HeartbeatInterval / 2));

    private void AddAndRegister(SupernodeDirectory.Entry known, bool isPrimary, SupernodeDirectory directory, Turn turn)
    {
        var attachment = new Attachment(new SupernodeLoad(known.Contact, known.PrimaryLeaves, known.StandbyLeaves), isPrimary);
        _all.Add(attachment);
        directory.CountReferral(known.Contact.Id);
        SendRegister(attachment, isPrimary, turn);
    }

    private void SendRegister(Attachment attachment, bool isPrimary, Turn turn)
    {
        attachment.OnRequestSent(isPrimary, turn.Now, turn.Now + _timeout.Current);
        turn.Send(attachment.Contact, new RegisterFrame(isPrimary, OwnRating.Score / (MayBeUndialable ? 2 : 1), OwnRating.IsEligible));
    }

    private void MakePrimary(Attachment attachment, Turn turn)
    {
        // This answers an earlier request, and another supernode has become the primary since.
        if (!attachment.WantsPrimary)
            return;

        var old = _primary;
        _primary = attachment;
        if (old is not null && old != attachment)
            SendRegister(old, isPrimary: false, turn);
    }

    /// <summary>Handles a supernode that has no capacity for another primary leaf and keeps this peer as a standby leaf.</summary>
    private void OnPrimaryRefused(Attachment attachment, SupernodeDirectory directory, Turn turn)
    {
        attachment.WantsPrimary = false;
        attachment.FullUntil = turn.Now + FullExpiry;
        if (_primary == attachment)
            _primary = null;

        ChoosePrimary(directory, turn);
    }

    private void Remove(Attachment attachment)
    {
        _all.Remove(attachment);
        if (_primary == attachment)
            _primary = null;
    }

    /// <summary>
    /// Chooses a new primary: the standby with the fewest primary leaves, preferably in this leaf's region, or another supernode if all are
    /// full.
    /// </summary>
    private void ChoosePrimary(SupernodeDirectory directory, Turn turn)
    {
        if (HasPrimary || _all.Exists(attachment => attachment.WantsPrimary))
            return;

        var standby = StandbysWithCapacity(turn.Now)
            .MinBy(attachment => (IsForeign(attachment.Contact, turn), attachment.Load.PrimaryLeaves));
        if (standby is not null)
            SendRegister(standby, isPrimary: true, turn);
        else if (PickAnother(directory, turn) is { } known)
            AddAndRegister(known, isPrimary: true, directory, turn);
    }

    /// <summary>Detaches from surplus standbys, the fullest first, sparing the only one in another region if possible.</summary>
    /// <returns>Whether any was dropped.</returns>
    private bool DropSurplus(Turn turn)
    {
        var any = false;
        while (Count > Wanted)
        {
            var surplus = _all
                .Where(attachment => attachment.IsAttached && attachment != _primary)
                .MaxBy(attachment => (!IsSoleForeignSupernode(attachment, turn), attachment.LeafCount))!;
            Remove(surplus);
            turn.Send(surplus.Contact, DetachFrame.Instance);
            any = true;
        }

        return any;
    }
}
