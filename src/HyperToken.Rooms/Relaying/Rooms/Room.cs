using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// One relay's replica of a room. It has the member list, the state and the recent broadcasts for the room's <i>members</i>.
/// <i>Plain</i> clients, such as those without <c>hypertoken.js</c>, receive only joins, departures and live messages.
/// </summary>
internal sealed class Room
{
    /// <summary>The approximate memory of an empty room, apart from its state.</summary>
    public const int Overhead = 2048;

    /// <summary>Caps the retention of state at ten years, so that times cannot overflow.</summary>
    private const ulong MaxRetentionMilliseconds = 3650UL * 24 * 60 * 60 * 1000;

    /// <summary>A replica that has had no write for this long does not lag behind: it was cut off.</summary>
    private static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(4);

    private readonly RoomBudget _budget;
    private readonly RelayCounters _counters;
    private readonly Action<Room> _stateChanged;
    private long _stateBytes;
    private (double LastStamp, Instant EndsAt) _lag;

    public Room(string code, RelaySettings settings, RoomBudget budget, RelayCounters counters, Action<Room> stateChanged)
    {
        Code = code;
        Id = RoomEnds.IdOf(code);
        _budget = budget;
        _counters = counters;
        _stateChanged = stateChanged;
        News = new RoomNews(this, counters);
        Members = new MemberList(News, budget);
        History = new RoomHistory(this, settings, budget, counters);
    }

    public string Code { get; }

    /// <inheritdoc cref="RoomEnds.IdOf"/>
    public ulong Id { get; }

    /// <summary>The digest of the room's exact name, or empty. See <see cref="RoomName"/>.</summary>
    public string NameDigest { get; set; } = "";

    public MemberList Members { get; }

    public RoomState State { get; private set; } = new();

    public RoomHistory History { get; }

    public RoomNews News { get; }

    public Audience LocalPlainClients { get; } = new();

    /// <summary>The room's clients at other relays, both members and plain clients.</summary>
    public HashSet<RemoteClient> RemoteClients { get; } = [];

    public HashSet<RemoteClient> RemotePlainClients { get; } = [];

    public IEnumerable<RelayClient> OwnClients =>
        LocalPlainClients.Members.Concat(News.MemberListAudience.Members).Concat(News.MemberCountAudience.Members);

    /// <summary>The number of members and plain clients at all relays.</summary>
    public int Size => Members.Count + LocalPlainClients.Count + RemotePlainClients.Count;

    /// <summary>Whether nobody is left. <c>Size</c> alone would miss the old connection of a member that has moved and left.</summary>
    public bool IsEmpty => Size + RemoteClients.Count + News.RecipientCount == 0;

    public bool HasOwnClients => LocalPlainClients.Count + News.RecipientCount > 0;

    /// <summary>False for a room that has ended, and has only its history left.</summary>
    public bool Exists => !IsEmpty || IsRetained;

    /// <summary>For how long the state outlives the last member.</summary>
    public TimeSpan StateRetention { get; private set; }

    /// <summary>Whether the room has state that outlives its last member.</summary>
    public bool IsRetained => StateRetention > TimeSpan.Zero && !State.IsEmpty;

    /// <summary>The time at which the state of an empty room expires.</summary>
    public Instant ExpiresAt { get; set; } = Instant.Never;

    /// <summary>
    /// Whether the state comes from a folder, and nobody has entered since the relays have met. Its retention has started over, so it may
    /// in fact have expired.
    /// </summary>
    public bool IsDormant { get; set; }

    /// <summary>The deadline at which the <see cref="RoomList"/> has scheduled the room.</summary>
    public Instant ScheduledAt { get; set; } = Instant.Never;

    /// <summary>A hash of the room's code, state and retention, by which relays compare their replicas.</summary>
    public ulong Fingerprint => FingerprintOf(Code, State, StateRetention);

    public Instant NextDeadline => Instant.EarliestOf(
        News.NextDeadline,
        News.MemberListAudience.Tree?.NextDeadline ?? Instant.Never,
        News.MemberCountAudience.Tree?.NextDeadline ?? Instant.Never,
        Members.NextDeadline,
        History.NextDeadline,
        IsEmpty && !History.IsEmpty ? Members.AwaitedUntil : Instant.Never,
        ExpiresAt);

    public static ulong FingerprintOf(string code, RoomState state, TimeSpan retention) =>
        RoomState.HashOf(code, state.Digest + (ulong)retention.Ticks);

    public static TimeSpan RetentionFromMilliseconds(ulong milliseconds) =>
        TimeSpan.FromMilliseconds((long)Math.Min(milliseconds, MaxRetentionMilliseconds));

    /// <summary>Maps .NET's infinite time span to the maximum. It is -1 ms, and would otherwise retain nothing.</summary>
    public static TimeSpan ClampInfinite(TimeSpan time) =>
        time == TimeSpan.FromMilliseconds(-1) ? RetentionFromMilliseconds(MaxRetentionMilliseconds) : time;

    /// <summary>Retains the state for at least this long after the last member has left.</summary>
    /// <remarks><paramref name="isOwn"/> is true for a local request. Changes from other relays have higher limits.</remarks>
    /// <returns>False if the memory budget does not allow it.</returns>
    public bool TryExtendRetention(ulong milliseconds, bool isOwn)
    {
        var time = RetentionFromMilliseconds(milliseconds);
        if (time <= StateRetention)
            return true;
        if (StateRetention == TimeSpan.Zero && !_budget.HasCapacityFor(_stateBytes, isRetained: true, isOwn))
            return false;

        ReleaseState();
        StateRetention = time;
        AccountState();
        _stateChanged(this);
        return true;
    }

    /// <summary>
    /// Whether another replica's snapshot has overtaken deletions that it no longer lists. Merging it would make this replica look
    /// current, and it would pass the deleted keys on before the deletions arrive.
    /// </summary>
    public bool LagsBehind(RoomWrites snapshot, Instant now)
    {
        if (!State.Stamps.IsSupersededBy(StampRange.Of(snapshot.Stamps)))
            return false;
        if (_lag.LastStamp != State.LastStamp)
            _lag = (State.LastStamp, now + LongestLag);

        return now < _lag.EndsAt;
    }

    /// <summary>Applies the entries that are newer than the room's, and notifies the members.</summary>
    /// <returns>The entries that were applied, and those that exceeded a limit.</returns>
    public (List<StateEntry> Taken, List<StateEntry> Refused) Write(IEnumerable<StateEntry> entries, string author, string user, bool isOwn)
    {
        var taken = new List<StateEntry>();
        var refused = new List<StateEntry>();
        foreach (var entry in entries.Where(State.IsNewer))
        {
            var fits = !IsTooLarge(entry, isOwn)
                && _budget.HasCapacityFor(State.MaxBytesAddedBy(entry), StateRetention > TimeSpan.Zero, isOwn);
            (fits ? taken : refused).Add(entry);
            if (!fits)
                continue;

            ReleaseState();
            State.Set(entry);
            AccountState();
        }

        _counters.OverLimit += refused.Count;
        if (taken.Count > 0)
            _stateChanged(this);
        if (taken.Count > 0 && News.RecipientCount > 0)
            News.AddWrites(RoomNotices.WritesItem(author, user, taken), author);

        return (taken, refused);
    }

    /// <summary>Allows twice the members' own limit, because members that write at the same time can exceed it together.</summary>
    public bool IsTooLarge(StateEntry entry, bool isOwn) => State.CharactersAddedBy(entry) is > 0 and var growth
        && State.Characters + growth > 2 * RoomState.MaxCharacters * RoomBudget.LimitFactor(isOwn);

    /// <summary>Whether the room has a history for which a lost member may return.</summary>
    public bool AwaitsMembers(Instant now) => now < Members.AwaitedUntil && !History.IsEmpty;

    public void ClearState()
    {
        ReleaseState();
        State = new RoomState();
        StateRetention = TimeSpan.Zero;
        ExpiresAt = Instant.Never;
        IsDormant = false;
    }

    /// <summary>
    /// Empties the state while members may stay. They get a refusal of all entries, because that makes them forget the keys too.
    /// </summary>
    public void DiscardState(string reason)
    {
        News.Flush();
        var notice = RoomNotices.WritesRefused(reason, State.Entries, valid: []);
        foreach (var client in OwnClients.Where(client => client.Member is not null))
            client.Send(notice, Urgency.Certain);

        var retention = StateRetention;
        ClearState();
        StateRetention = retention;
    }

    /// <summary>Lets the members stamp by their clocks again, after they have received the state that has arrived so far.</summary>
    public void EndProvisionalStays()
    {
        News.Flush();
        var notice = RoomNotices.ProvisionalEnded();
        foreach (var client in OwnClients.Where(client => client.IsProvisional))
        {
            client.IsProvisional = false;
            client.Send(notice, Urgency.Certain);
        }
    }

    /// <summary>Stops counting the state against the memory budget. The state itself is unchanged.</summary>
    private void ReleaseState()
    {
        _budget.Add(-_stateBytes, StateRetention > TimeSpan.Zero);
        _stateBytes = 0;
    }

    /// <summary>Delivers a post that is next in its author's order.</summary>
    public void Deliver(RoomPost post)
    {
        if (LocalPlainClients.Count > 0 && !post.Message.IsEmpty)
            DeliverToPlainClients(post);

        News.Add(post.NewsItem, post.Author, Urgency.Certain, post.Place.Stream, post.DirectRecipients);
        post.DirectRecipients = null;
    }

    /// <summary>Delivers a member's best-effort broadcast, such as a pointer position or a part of a file.</summary>
    public void Deliver(string author, string user, ServerMessage message, IReadOnlySet<string>? directRecipients)
    {
        _counters.Direct += LocalPlainClients.Send(message, Urgency.Broadcast, directRecipients: directRecipients);
        if (News.RecipientCount == 0)
            return;

        var item = RoomNotices.BroadcastItem(author, user, post: null, message.In(MessageFormat.Json).Span);
        News.Add(item, author, Urgency.Broadcast, directRecipients: directRecipients);
    }

    /// <summary>Delivers a plain client's broadcast to the room's local clients.</summary>
    /// <returns>The number of clients that received it directly from the sender.</returns>
    public int DeliverToAll(
        ServerMessage message, Urgency urgency, RelayClient? except = null, IReadOnlySet<string>? directRecipients = null) =>
        LocalPlainClients.Send(message, urgency, except, directRecipients)
        + News.MemberListAudience.Send(message, urgency, except, directRecipients)
        + News.MemberCountAudience.Send(message, urgency, except, directRecipients);

    /// <summary>
    /// Sends join or leave notices. Notices about members go to plain clients only, because members get these changes as
    /// <see cref="RoomNews"/>.
    /// </summary>
    public void Announce(MessageBatch notices, bool areMembers)
    {
        LocalPlainClients.Send(notices);
        if (areMembers)
            return;

        News.MemberListAudience.Send(notices);
        News.MemberCountAudience.Send(notices);
    }

    /// <summary>Tells a plain client of all other clients in the room.</summary>
    public void SendClientList(RelayClient client)
    {
        var others = OwnClients.Where(other => other != client).Select(other => other.RoomNotice);
        foreach (var joined in others.Concat(RemoteClients.Select(other => other.RoomNotice)))
            client.Send(joined, Urgency.Certain);
    }

    private void DeliverToPlainClients(RoomPost post)
    {
        var message = new ServerMessage(MessageFormat.Json, post.Message);
        if (!Placeholder.Is(post.Message.Span))
        {
            _counters.Direct += LocalPlainClients.Send(message, Urgency.Broadcast, directRecipients: post.DirectRecipients);
            return;
        }

        // The other clients do not count broadcasts.
        foreach (var client in LocalPlainClients.Members.Where(client => client.UsesJsModule))
            client.Send(message, Urgency.Broadcast);
    }

    private void AccountState()
    {
        _stateBytes = State.IsEmpty ? 0 : State.Bytes + Overhead;
        _budget.Add(_stateBytes, StateRetention > TimeSpan.Zero);
    }
}
