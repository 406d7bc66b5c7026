using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Status;

/// <summary>
/// Finds the peers that a network has lost: peers that responded to an earlier status request, and neighbours that vanished between
/// requests. Instances are not thread-safe.
/// </summary>
internal sealed class MissingPeers
{
    private const int MaxRemembered = 1_000;
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>
    /// After a goodbye (a peer's notice of its graceful shutdown), the link closes and the contact is evicted. Within this time, neither
    /// counts as a loss.
    /// </summary>
    private static readonly TimeSpan LeaveGracePeriod = TimeSpan.FromSeconds(30);

    private readonly Dictionary<PeerId, KnownPeer> _known = [];

    /// <summary>Records that the link to a neighbour broke, or that the routing table evicted the neighbour.</summary>
    public void Lost(Contact neighbour, Instant now)
    {
        ArgumentNullException.ThrowIfNull(neighbour);

        // A peer that cannot be dialled may have moved to other neighbours.
        if (neighbour.IsDialable && GetOrAdd(neighbour.Id, now) is { LostAddress: null } known && now >= known.LeavingUntil)
        {
            known.LostAddress = neighbour.Address;
            known.SeenAt = now;
            known.HasLeft = false;
        }
    }

    /// <summary>Notes that a neighbour has said goodbye.</summary>
    public void Left(Contact neighbour, Instant now)
    {
        ArgumentNullException.ThrowIfNull(neighbour);
        Left(neighbour.Id, now);
    }

    /// <summary>Records a live neighbour. Neither it nor an earlier peer at its address counts as lost afterwards.</summary>
    public void Met(Contact neighbour)
    {
        ArgumentNullException.ThrowIfNull(neighbour);
        if (_known.TryGetValue(neighbour.Id, out var known))
            known.LostAddress = null;

        ReplaceByAddress(neighbour);
    }

    /// <inheritdoc cref="Find(IReadOnlyDictionary{PeerId, NodeStatus}, IEnumerable{Contact}, Instant)"/>
    public IReadOnlyList<MissingPeer> Find(IReadOnlyDictionary<PeerId, NodeStatus> answers, Instant now) => Find(answers, [], now);

    /// <summary>Records the responses to a status request, and compares them with the peers known from before.</summary>
    /// <param name="answers">The peers that have answered.</param>
    /// <param name="linked">The neighbours with a link. A restarted one may have connected before its old link broke.</param>
    /// <param name="now">The current time.</param>
    /// <returns>The peers that answered or were lost within the last ten minutes, do not answer now, and were not replaced.</returns>
    public IReadOnlyList<MissingPeer> Find(IReadOnlyDictionary<PeerId, NodeStatus> answers, IEnumerable<Contact> linked, Instant now)
    {
        ArgumentNullException.ThrowIfNull(answers);
        ArgumentNullException.ThrowIfNull(linked);
        RemoveExpired(now);
        foreach (var neighbour in linked)
            ReplaceByAddress(neighbour);

        var silent = _known.Values.Where(known => !answers.ContainsKey(known.Id)).ToArray();
        foreach (var (id, node) in answers.OrderByDescending(answer => answer.Value.Uptime))
        {
            if (GetOrAdd(id, now) is not { } known)
                continue;
            if (known.Name is null)
                ReplaceByName(silent, node, now);

            // An answer may be overtaken by the goodbye that followed it. The uptime shows whether the peer has restarted since.
            var isLeaving = known.HasLeft && node.Uptime > now - known.SeenAt && now < known.LeavingUntil;
            _known[id] = new KnownPeer(id, now)
            {
                Name = node.Name,
                AnsweredAt = now,
                LeavingUntil = isLeaving ? known.LeavingUntil : default,
                HasLeft = isLeaving,
            };
        }

        return [.. silent.Where(known => known.IsMissing).Select(known =>
            new MissingPeer(known.Id, known.Name ?? known.LostAddress!, now - known.SeenAt))];
    }

    /// <summary>Records a peer's goodbye, so that the peer is not reported as missing.</summary>
    internal void Left(PeerId id, Instant now)
    {
        if (GetOrAdd(id, now) is { } known)
        {
            known.LostAddress = null;
            known.LeavingUntil = now + LeaveGracePeriod;
            known.SeenAt = now;
            known.HasLeft = true;
        }
    }

    /// <summary>Records a new link. If the neighbour had shut down gracefully, it has restarted, and its next loss counts.</summary>
    internal void Linked(Contact neighbour)
    {
        if (_known.TryGetValue(neighbour.Id, out var known))
        {
            known.LeavingUntil = default;
            known.HasLeft = false;
        }

        Met(neighbour);
    }

    /// <summary>The named peers that have shut down gracefully within the last ten minutes, and were not replaced.</summary>
    internal IEnumerable<MissingPeer> Departed(Instant now) =>
        _known.Values.Where(known => known is { HasLeft: true, IsReplaced: false, Name: not null }).Select(known =>
            new MissingPeer(known.Id, known.Name!, now - known.SeenAt));

    /// <summary>The neighbours that have vanished without a goodbye within the last ten minutes, and were not met since.</summary>
    internal IEnumerable<MissingPeer> Vanished(Instant now)
    {
        RemoveExpired(now);
        return _known.Values.Where(known => known.LostAddress is not null).Select(known =>
            new MissingPeer(known.Id, known.LostAddress!, now - known.SeenAt));
    }

    /// <summary>
    /// A newcomer replaces one peer of its name that last answered before the newcomer started; it prefers one without a
    /// <c>LostAddress</c>, which is cleared when the address is in use again.
    /// </summary>
    private static void ReplaceByName(IEnumerable<KnownPeer> silent, NodeStatus newcomer, Instant now)
    {
        var namesakes = silent.Where(known => !known.IsReplaced && known.Name == newcomer.Name && newcomer.Uptime < now - known.AnsweredAt);
        if (namesakes.MinBy(known => known.LostAddress is not null) is { } replaced)
            replaced.IsReplaced = true;
    }

    /// <summary>Stops counting other peers as lost neighbours if this neighbour has taken over their address.</summary>
    private void ReplaceByAddress(Contact neighbour)
    {
        if (neighbour.Address == Contact.InProcessAddress)
            return;

        foreach (var known in _known.Values.Where(known => known.LostAddress == neighbour.Address && known.Id != neighbour.Id))
            known.LostAddress = null;
    }

    /// <summary>Gets or adds a peer's entry. Returns null if the table is full.</summary>
    private KnownPeer? GetOrAdd(PeerId id, Instant now)
    {
        RemoveExpired(now);
        if (!_known.TryGetValue(id, out var known) && _known.Count < MaxRemembered)
            _known[id] = known = new KnownPeer(id, now);

        return known;
    }

    private void RemoveExpired(Instant now)
    {
        foreach (var (id, known) in _known)
        {
            if (now - known.SeenAt > Retention)
                _known.Remove(id);
        }
    }

    private sealed class KnownPeer(PeerId id, Instant seenAt)
    {
        public PeerId Id => id;

        public Instant SeenAt { get; set; } = seenAt;

        /// <summary>The name from its last status response, or null if it has not responded.</summary>
        public string? Name { get; init; }

        public Instant AnsweredAt { get; init; }

        /// <summary>Its address if it is a lost neighbour, otherwise null.</summary>
        public string? LostAddress { get; set; }

        public Instant LeavingUntil { get; set; }

        public bool IsReplaced { get; set; }

        public bool HasLeft { get; set; }

        public bool IsMissing => !IsReplaced && !HasLeft && (Name ?? LostAddress) is not null;
    }
}

/// <summary>A peer that does not answer any more.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">The name of its process, or its address if it has not sent its name lately.</param>
/// <param name="Silence">The time since its last answer, or since it was lost as a neighbour.</param>
internal sealed record MissingPeer(PeerId Id, string Name, TimeSpan Silence);
