using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A client for which the relays keep a room's member list, state and history: a page with <c>hypertoken.js</c>, or server code, at any
/// relay.
/// </summary>
/// <param name="state">The member's record. Treat it as immutable.</param>
/// <param name="address">The member's client id at its current relay.</param>
/// <param name="moduleVersion">The version of <c>hypertoken.js</c> that it uses, or 0.</param>
internal sealed class RoomMember(MemberState state, string address, int moduleVersion)
{
    /// <summary>The maximum length of a user's id.</summary>
    public const int MaxUserLength = 256;

    public MemberState State => state;

    public string Id => state.Id;

    public string Address => address;

    /// <summary>The member, serialized for the other members.</summary>
    public byte[] Json { get; } = RoomNotices.EncodeMember(state, address, moduleVersion);

    /// <summary>The memory for the member's profile, which is stored both as a string and in <see cref="Json"/>.</summary>
    public long Bytes => ProfileBytesOf(state.Me);

    /// <summary>The end of the grace period, if the member has lost its relay.</summary>
    public Instant LeavesAt { get; set; } = Instant.Never;

    /// <summary>Whether the member is known only from a snapshot, in which it was connected.</summary>
    public bool IsUnconfirmed { get; set; }

    /// <summary>Whether the member is known to have lost its connection.</summary>
    public bool IsAway => LeavesAt != Instant.Never && !IsUnconfirmed;

    /// <summary>Converts the member for a snapshot that another relay fetches.</summary>
    public ClientState ToSnapshot(Room room, Instant now) => new()
    {
        Id = address,
        Room = room.Code,
        NameDigest = room.NameDigest,
        Module = moduleVersion,
        Member = state,
        MayReturn = IsAway,
        GraceMs = LeavesAt == Instant.Never ? 0 : (uint)Math.Max(1, (LeavesAt - now).TotalMilliseconds),
    };

    /// <summary>Estimates a profile's memory per character: two bytes in the string, and one in <see cref="Json"/>.</summary>
    public static long ProfileBytesOf(string profileJson) => 3L * profileJson.Length;

    /// <summary>Whether a member record from another relay is safe to pass on to pages.</summary>
    public static bool IsValid(MemberState member) => ClientId.TryReadHome(member.Id, out _) && member.User.Length <= MaxUserLength
        && double.IsFinite(member.Rank) && member.Me.Length <= MemberMessage.MaxProfileLength
        && (member.Me.Length == 0 || MemberMessage.IsJson(member.Me));
}

/// <summary>
/// The members of one room. A member keeps its id when it moves to another relay. Both relays report the move, and their reports arrive in
/// any order. So a member numbers its requests to enter, and the highest number wins.
/// </summary>
internal sealed class MemberList(RoomNews news, RoomBudget budget)
{
    /// <summary>A room remembers this many departed members, plus two for each current member.</summary>
    private const int MinDeparted = 32;

    /// <summary>For this long after a member was lost, a room keeps its history even if all others leave.</summary>
    private static readonly TimeSpan AwaitTime = TimeSpan.FromMinutes(2);

    private static readonly Comparer<MemberState> ByRank = Comparer<MemberState>.Create((one, other) =>
        one.Rank != other.Rank ? one.Rank.CompareTo(other.Rank) : string.CompareOrdinal(one.Id, other.Id));

    private readonly Dictionary<string, RoomMember> _members = [];
    private readonly SortedSet<MemberState> _activePages = new(ByRank);
    private readonly SortedSet<MemberState> _frozenPages = new(ByRank);
    private readonly PriorityQueue<RoomMember, Instant> _inGracePeriod = new();

    /// <summary>The number of each departed member's last request to enter.</summary>
    private readonly Dictionary<string, ulong> _departed = [];
    private readonly Queue<string> _departureOrder = [];

    public int Count => _members.Count;

    /// <summary>The number of members that are not server code.</summary>
    public int PageCount => _activePages.Count + _frozenPages.Count;

    public IReadOnlyCollection<RoomMember> All => _members.Values;

    /// <summary>The page that has been in the room the longest. Frozen pages count only if there are no others.</summary>
    public MemberState? HostPage => _activePages.Min ?? _frozenPages.Min;

    /// <summary>The highest rank, or 0 without pages. Ranks order the pages by seniority, and the lowest is the oldest.</summary>
    public double LastRank => Math.Max(_activePages.Max?.Rank ?? 0, _frozenPages.Max?.Rank ?? 0);

    /// <summary>The total length of all profiles.</summary>
    public long ProfileLength { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _inGracePeriod.TryPeek(out _, out var at) ? at : Instant.Never;

    /// <summary>The time until which a lost member is expected back.</summary>
    public Instant AwaitedUntil { get; private set; }

    public IEnumerable<MemberState> Departed =>
        _departed.Where(each => HasLeft(each.Key)).Select(each => new MemberState { Id = each.Key, Entry = each.Value });

    public void Await(Instant until) => AwaitedUntil = Instant.Max(AwaitedUntil, until);

    public RoomMember? Find(string id) => _members.GetValueOrDefault(id);

    /// <summary>Whether a member's departure was announced, and the member has not returned.</summary>
    public bool HasLeft(string id) => !_members.ContainsKey(id) && _departed.ContainsKey(id);

    /// <summary>Whether a member is in the room, or has left it since this record was made.</summary>
    public bool HasEntered(MemberState member) =>
        _members.ContainsKey(member.Id) || (_departed.TryGetValue(member.Id, out var entry) && entry >= member.Entry);

    /// <summary>Whether a member has entered again since the request with this number.</summary>
    public bool HasReenteredSince(string id, ulong entry) => entry < (Find(id)?.State.Entry ?? _departed.GetValueOrDefault(id));

    /// <summary>Adds a member, or replaces the one with its id.</summary>
    public void Put(RoomMember member)
    {
        var known = Find(member.Id);
        if (known is not null)
            Unlist(known);

        _members.Add(member.Id, member);
        Account(member, 1);

        // Server code has rank 0, and is never the host.
        if (member.State.Rank > 0)
            PagesLike(member).Add(member.State);
        if (known is null || !known.Json.AsSpan().SequenceEqual(member.Json))
            news.AddMemberChange(member.Json);
    }

    /// <summary>Removes a member, at once or after a grace period, unless it has moved to another address.</summary>
    /// <param name="id">The member.</param>
    /// <param name="address">The address that is gone.</param>
    /// <param name="departure">How the member has left.</param>
    /// <param name="now">The current time.</param>
    public void Leave(string id, string address, Departure departure, Instant now)
    {
        if (Find(id) is not { } member || member.Address != address)
            return;

        if (departure.Grace == TimeSpan.Zero)
            Remove(member, departure.IsLost, now);
        else if (now + departure.Grace < member.LeavesAt)
        {
            member.LeavesAt = now + departure.Grace;
            _inGracePeriod.Enqueue(member, member.LeavesAt);
        }
    }

    /// <summary>Removes the members whose grace period has expired.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
        {
            // A member that has returned has a new record, which this entry does not match.
            var member = _inGracePeriod.Dequeue();
            if (Find(member.Id) == member)
                Remove(member, isLost: true, now);
        }
    }

    public void NoteDeparted(MemberState member)
    {
        if (!_departed.TryGetValue(member.Id, out var entry))
            _departureOrder.Enqueue(member.Id);

        _departed[member.Id] = Math.Max(entry, member.Entry);
        while (_departureOrder.Count > MinDeparted + (2 * Count))
            _departed.Remove(_departureOrder.Dequeue());
    }

    /// <summary>Forgets who is in the room and who has left, because this relay will not hear of them any more.</summary>
    public void Clear()
    {
        foreach (var member in _members.Values)
            Unlist(member);

        _inGracePeriod.Clear();
        _departed.Clear();
        _departureOrder.Clear();
        AwaitedUntil = Instant.Zero;
    }

    private void Remove(RoomMember member, bool isLost, Instant now)
    {
        Unlist(member);
        news.AddMemberChange(RoomNotices.LeftItem(member.Id, isLost));
        NoteDeparted(member.State);
        if (isLost)
            Await(now + AwaitTime);
    }

    private SortedSet<MemberState> PagesLike(RoomMember member) => member.State.IsFrozen ? _frozenPages : _activePages;

    private void Unlist(RoomMember member)
    {
        _members.Remove(member.Id);
        PagesLike(member).Remove(member.State);
        Account(member, -1);
    }

    private void Account(RoomMember member, int sign)
    {
        ProfileLength += sign * member.State.Me.Length;
        budget.Add(sign * member.Bytes, isRetained: false);
    }
}

/// <summary>How a client has left.</summary>
/// <param name="IsLost">Whether the connection ended without a graceful close.</param>
/// <param name="Grace">How long the client stays a member, so that it can move to another relay unnoticed.</param>
internal readonly record struct Departure(bool IsLost, TimeSpan Grace)
{
    public static readonly Departure Graceful = new(IsLost: false, TimeSpan.Zero);

    /// <summary>The client's connection has just been lost.</summary>
    public static readonly Departure ConnectionLost = new(IsLost: true, TimeSpan.FromSeconds(10));

    /// <summary>The client's relay has timed out. The grace period is shorter, because seconds have already passed.</summary>
    public static readonly Departure RelayTimedOut = new(IsLost: true, TimeSpan.FromSeconds(4));

    /// <summary>The member's relay has not mentioned it. It has left, or the news of its move is on the way.</summary>
    public static readonly Departure Unconfirmed = new(IsLost: true, TimeSpan.FromSeconds(2));

    /// <summary>The client did not resume its session in time.</summary>
    public static readonly Departure SessionExpired = new(IsLost: true, TimeSpan.Zero);

    /// <summary>
    /// A snapshot passes on the rest of a grace period. If each began a new one, relays could pass a member around forever.
    /// </summary>
    public static Departure InSnapshot(ClientState state) =>
        state.GraceMs == 0 ? ConnectionLost : new(IsLost: true, TimeSpan.FromMilliseconds(state.GraceMs));

    public static Departure Of(ClientState state) => state.MayReturn ? ConnectionLost : state.IsLost ? SessionExpired : Graceful;
}
