using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>A member of a room that the relays keep: a page with a current <c>hypertoken.js</c>, or server code, at any relay.</summary>
/// <param name="state">Who it is. It must not be changed.</param>
/// <param name="address">Its id as a client of its present relay.</param>
/// <param name="moduleVersion">The version of <c>hypertoken.js</c> that it uses, or 0.</param>
internal sealed class RoomMember(MemberState state, string address, int moduleVersion)
{
    /// <summary>The maximum length of a user's id.</summary>
    public const int MaxUser = 256;

    public MemberState State => state;

    public string Id => state.Id;

    public string Address => address;

    /// <summary>The member as the others are told of it.</summary>
    public byte[] Json { get; } = RoomNotices.Member(state, address, moduleVersion);

    /// <summary>The memory for its <c>me</c>, which is kept as a text and in <see cref="Json"/>.</summary>
    public long Bytes => BytesOf(state.Me);

    /// <summary>When it counts as gone, if it has lost its relay.</summary>
    public Instant LeavesAt { get; set; } = Instant.Never;

    /// <summary>Returns the member for another relay.</summary>
    public ClientState ToCopy(string room) => new() { Id = address, Room = room, Module = moduleVersion, Member = state };

    public static long BytesOf(string me) => 3L * me.Length;

    /// <summary>Whether what another relay says of a member can be passed on to pages.</summary>
    public static bool IsValid(MemberState member) => ClientId.TryReadHome(member.Id, out _) && member.User.Length <= MaxUser
        && double.IsFinite(member.Rank) && member.Me.Length <= MemberMessage.MaxMe
        && (member.Me.Length == 0 || MemberMessage.IsJson(member.Me));
}

/// <summary>
/// The members of one room, by ids that stay when they move to another relay. News of a move come from two relays, in any order. So
/// each entry of a member has a number, and the highest counts.
/// </summary>
internal sealed class MemberList(RoomNews news, RoomBudget budget)
{
    /// <summary>A room remembers so many of those who have left, and two more for each member.</summary>
    private const int MinDeparted = 32;

    private static readonly Comparer<MemberState> ByRank = Comparer<MemberState>.Create((one, other) =>
        one.Rank != other.Rank ? one.Rank.CompareTo(other.Rank) : string.CompareOrdinal(one.Id, other.Id));

    private readonly Dictionary<string, RoomMember> _members = [];
    private readonly SortedSet<MemberState> _pages = new(ByRank);
    private readonly PriorityQueue<RoomMember, Instant> _lost = new();

    /// <summary>The last entry of those who have left.</summary>
    private readonly Dictionary<string, ulong> _departed = [];
    private readonly Queue<string> _departures = [];

    public int Count => _members.Count;

    public IReadOnlyCollection<RoomMember> All => _members.Values;

    /// <summary>The page that has been in the room the longest.</summary>
    public MemberState? Host => _pages.Min;

    public double LastRank => _pages.Max?.Rank ?? 0;

    /// <summary>The length of all <c>me</c>.</summary>
    public long ProfileLength { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _lost.TryPeek(out _, out var at) ? at : Instant.Never;

    public RoomMember? Find(string id) => _members.GetValueOrDefault(id);

    /// <summary>Whether the others have been told that a member has left, and not that it is back.</summary>
    public bool HasLeft(string id) => !_members.ContainsKey(id) && _departed.ContainsKey(id);

    /// <summary>Whether a member has entered again since this entry.</summary>
    public bool IsOutdated(string id, ulong entry) => entry < (Find(id)?.State.Entry ?? _departed.GetValueOrDefault(id));

    /// <summary>Adds a member, or replaces the one with its id.</summary>
    public void Put(RoomMember member)
    {
        var known = Find(member.Id);
        if (known is not null)
            Unlist(known);

        _members.Add(member.Id, member);
        Account(member, 1);
        if (member.State.Rank > 0)
            _pages.Add(member.State);
        if (known is null || !known.Json.AsSpan().SequenceEqual(member.Json))
            news.AddMemberChange(member.Json);
    }

    /// <summary>Lets a member leave, unless it is at another address by now.</summary>
    /// <param name="id">The member.</param>
    /// <param name="address">The address that is gone.</param>
    /// <param name="departure">How it has gone.</param>
    /// <param name="now">The current time.</param>
    public void Leave(string id, string address, Departure departure, Instant now)
    {
        if (Find(id) is not { } member || member.Address != address)
            return;

        if (departure.Grace == TimeSpan.Zero)
            Remove(member, departure.IsLost);
        else if (member.LeavesAt == Instant.Never)
            _lost.Enqueue(member, member.LeavesAt = now + departure.Grace);
    }

    /// <summary>Removes the members that have not turned up at a relay in time.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
        {
            var member = _lost.Dequeue();
            if (Find(member.Id) == member)
                Remove(member, isLost: true);
        }
    }

    private void Remove(RoomMember member, bool isLost)
    {
        Unlist(member);
        news.AddMemberChange(RoomNotices.Left(member.Id, isLost));
        if (!_departed.ContainsKey(member.Id))
            _departures.Enqueue(member.Id);

        _departed[member.Id] = member.State.Entry;
        while (_departures.Count > MinDeparted + (2 * Count))
            _departed.Remove(_departures.Dequeue());
    }

    private void Unlist(RoomMember member)
    {
        _members.Remove(member.Id);
        _pages.Remove(member.State);
        Account(member, -1);
    }

    private void Account(RoomMember member, int sign)
    {
        ProfileLength += sign * member.State.Me.Length;
        budget.Add(sign * member.Bytes, isLasting: false);
    }
}

/// <summary>How a client has gone.</summary>
/// <param name="IsLost">Whether it has gone without a goodbye.</param>
/// <param name="Grace">For how long it stays a member, so that it can turn up at another relay unnoticed.</param>
internal readonly record struct Departure(bool IsLost, TimeSpan Grace)
{
    public static readonly Departure Goodbye = new(IsLost: false, TimeSpan.Zero);

    /// <summary>Its connection has just ended.</summary>
    public static readonly Departure Cut = new(IsLost: true, TimeSpan.FromSeconds(10));

    /// <summary>Its relay has been silent for seconds, so it has had some time already.</summary>
    public static readonly Departure Silence = new(IsLost: true, TimeSpan.FromSeconds(4));

    /// <summary>Its relay has waited for it in vain.</summary>
    public static readonly Departure Overdue = new(IsLost: true, TimeSpan.Zero);
}
