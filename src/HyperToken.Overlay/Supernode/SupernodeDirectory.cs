using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The supernodes that a peer knows, with their last reported loads (numbers of leaves). Leaves choose their supernodes from this
/// directory, and supernodes use it for referrals: the other supernodes that they suggest to a leaf.
/// </summary>
internal sealed class SupernodeDirectory
{
    /// <summary>The maximum number of entries. Beyond it, the least recently updated entry is evicted.</summary>
    public const int MaxKnown = 128;

    /// <summary>The number of heartbeat intervals for which information about a supernode is passed on.</summary>
    public const int FreshHeartbeats = 4;

    /// <summary>The maximum number of supernodes in a referral.</summary>
    private const int MaxReferrals = 3;

    /// <summary>The maximum number of former supernodes to remember. Beyond it, the oldest is forgotten.</summary>
    private const int MaxFormer = 8;

    /// <summary>The maximum number of distrusted peers to remember. Beyond it, the oldest is forgotten.</summary>
    private const int MaxDistrusted = 32;

    private readonly Dictionary<PeerId, Entry> _known = [];
    private readonly List<Contact> _former = [];
    private readonly Dictionary<PeerId, Instant> _distrusted = [];

    /// <summary>Working memory: the entries that the current choice may still take.</summary>
    private readonly List<Entry> _allowed = [];

    /// <summary>The number of known supernodes.</summary>
    public int Count => _known.Count;

    /// <summary>Entries last updated before this time are stale, and are not passed on.</summary>
    public Instant FreshSince { get; set; }

    /// <summary>The entries that are not stale.</summary>
    public IEnumerable<Entry> Fresh => _known.Values.Where(known => known.UpdatedAt >= FreshSince);

    /// <summary>The contacts of all known supernodes.</summary>
    public IEnumerable<Contact> Contacts => _known.Values.Select(known => known.Contact);

    /// <summary>The bootstrap peers through which this peer has joined.</summary>
    public IReadOnlyList<Contact> BootstrapPeers { get; set; } = [];

    /// <summary>
    /// The contacts to try if no supernode is known: the bootstrap peers, and supernodes that timed out or became stale. Such supernodes
    /// may only have been slow, or may have restarted.
    /// </summary>
    public IReadOnlyList<Contact> Fallbacks => [.. BootstrapPeers.Concat(_former).DistinctBy(contact => contact.Id)];

    public bool Contains(in PeerId id) => _known.ContainsKey(id);

    /// <summary>Records a supernode's load, whether reported by itself or by another peer.</summary>
    public void Update(SupernodeLoad load, float score, int supernodes, Instant now)
    {
        if (_known.Count >= MaxKnown && !_known.ContainsKey(load.Contact.Id))
            _known.Remove(_known.MinBy(known => (known.Value.UpdatedAt, known.Key)).Key);

        _known[load.Contact.Id] = new Entry(load.Contact, load.PrimaryLeaves, load.StandbyLeaves, score, supernodes, now)
        {
            FullUntil = _known.GetValueOrDefault(load.Contact.Id)?.FullUntil ?? Instant.Zero,
        };
        _former.RemoveAll(former => former.Id == load.Contact.Id);
    }

    /// <summary>Records only a supernode's load. The supernode's score and its estimate of the number of supernodes are kept.</summary>
    public void UpdateLoad(SupernodeLoad load, Instant now)
    {
        _known.TryGetValue(load.Contact.Id, out var known);
        Update(load, known?.Score ?? 0, known?.Supernodes ?? 0, now);
    }

    /// <summary>Adds peers that accept leaves. They count as idle until they report their load.</summary>
    public void AddUnlessKnown(IEnumerable<Contact> contacts, Instant now)
    {
        foreach (var contact in contacts.Where(contact => !Contains(contact.Id)))
            UpdateLoad(new SupernodeLoad(contact, PrimaryLeaves: 0, StandbyLeaves: 0), now);
    }

    /// <summary>Returns the last reported load of a peer. One that has reported none counts as idle.</summary>
    public SupernodeLoad LoadOf(Contact contact) => _known.GetValueOrDefault(contact.Id) is { } known
        ? new SupernodeLoad(contact, known.PrimaryLeaves, known.StandbyLeaves)
        : new SupernodeLoad(contact, PrimaryLeaves: 0, StandbyLeaves: 0);

    /// <summary>Records that a supernode has refused this leaf. Its load does not show that, because each has its own limit.</summary>
    public void MarkFull(in PeerId id, Instant until)
    {
        if (_known.TryGetValue(id, out var known))
            _known[id] = known with { FullUntil = until };
    }

    /// <summary>Counts a leaf that was referred to a supernode and will soon attach to it.</summary>
    public void CountReferral(in PeerId id)
    {
        if (_known.TryGetValue(id, out var known))
            _known[id] = known with { PrimaryLeaves = Math.Min(known.PrimaryLeaves + 1, SupernodeFrameCodec.MaxLeaves) };
    }

    /// <summary>Removes a peer that is gone or no longer a supernode, but keeps it among the <see cref="Fallbacks"/>.</summary>
    public void Remove(in PeerId id)
    {
        if (!_known.Remove(id, out var known))
            return;

        if (_former.Count == MaxFormer)
            _former.RemoveAt(0);

        _former.Add(known.Contact);
    }

    public void ForgetStale()
    {
        foreach (var (id, known) in _known)
        {
            if (known.UpdatedAt < FreshSince)
                Remove(id);
        }
    }

    /// <summary>Marks a peer as unreliable. For a while, <see cref="PickLessLoadedOfTwo"/> prefers any other supernode.</summary>
    public void Distrust(in PeerId id, Instant now)
    {
        if (_distrusted.Count == MaxDistrusted && !_distrusted.ContainsKey(id))
            _distrusted.Remove(_distrusted.MinBy(distrusted => (distrusted.Value, distrusted.Key)).Key);

        _distrusted[id] = now;
    }

    /// <summary>
    /// Picks two supernodes at random and returns the less loaded one (Mitzenmacher 2001, "The power of two choices"). If everybody took
    /// the least loaded of all, it would be overloaded next.
    /// </summary>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="isAllowed">Selects the supernodes to pick from.</param>
    public Entry? PickLessLoadedOfTwo(RandomSource random, Func<Entry, bool> isAllowed)
    {
        _allowed.Clear();
        foreach (var known in _known.Values)
        {
            if (isAllowed(known))
                _allowed.Add(known);
        }

        return TakeLessLoadedOfTwo(random);
    }

    /// <summary>
    /// Chooses a few supernodes to refer a leaf to, the least loaded first. Each is picked as in <see cref="PickLessLoadedOfTwo"/>.
    /// </summary>
    public IReadOnlyList<SupernodeLoad> ChooseReferrals(PeerId requester, Instant since, RandomSource random)
    {
        var named = new List<Entry>(MaxReferrals);
        var next = PickLessLoadedOfTwo(random, known => known.UpdatedAt >= since && known.Contact.Id != requester);
        for (; next is not null; next = named.Count < MaxReferrals ? TakeLessLoadedOfTwo(random) : null)
            named.Add(next);

        return [.. named.OrderBy(known => known.PrimaryLeaves).Select(known =>
            new SupernodeLoad(known.Contact, known.PrimaryLeaves, known.StandbyLeaves))];
    }

    private Entry? TakeLessLoadedOfTwo(RandomSource random)
    {
        var drawnFrom = _distrusted.Count > 0 && _allowed.FindAll(IsTrusted) is { Count: > 0 } trusted ? trusted : _allowed;
        if (drawnFrom.Count == 0)
            return null;

        var taken = LessLoaded(drawnFrom[random.Next(drawnFrom.Count)], drawnFrom[random.Next(drawnFrom.Count)]);
        _allowed.RemoveAt(_allowed.FindIndex(known => ReferenceEquals(known, taken)));
        return taken;
    }

    /// <summary>Distrust expires at the same age at which an entry becomes stale.</summary>
    private bool IsTrusted(Entry known) => !_distrusted.TryGetValue(known.Contact.Id, out var since) || since < FreshSince;

    private static Entry LessLoaded(Entry one, Entry other) =>
        one.PrimaryLeaves + one.StandbyLeaves <= other.PrimaryLeaves + other.StandbyLeaves ? one : other;

    /// <summary>The last known state of a supernode.</summary>
    /// <param name="Contact">The supernode.</param>
    /// <param name="PrimaryLeaves">The number of leaves that get payloads from it.</param>
    /// <param name="StandbyLeaves">The number of leaves that get only message ids from it.</param>
    /// <param name="Score">Its score, or 0 if unknown.</param>
    /// <param name="Supernodes">Its estimate of the number of supernodes, or 0 if unknown.</param>
    /// <param name="UpdatedAt">The time of the last update.</param>
    public sealed record Entry(Contact Contact, int PrimaryLeaves, int StandbyLeaves, float Score, int Supernodes, Instant UpdatedAt)
    {
        /// <inheritdoc cref="Attachment.FullUntil"/>
        public Instant FullUntil { get; init; }
    }
}
