using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// A room, as every relay of the network has it. The relays keep the list, the state and the last broadcasts for its <i>members</i>.
/// <i>Plain</i> clients, such as the original ones and pages with an earlier module, only hear who comes and goes, and what is said.
/// </summary>
internal sealed class Room
{
    /// <summary>About how much memory a room takes that has nothing but its state.</summary>
    private const int Overhead = 2048;

    /// <summary>No application asks for more, and times must not overflow.</summary>
    private const ulong MaxKeepMilliseconds = 3650UL * 24 * 60 * 60 * 1000;

    private readonly RoomBudget _budget;
    private readonly RelayCounters _counters;
    private readonly Action<Room> _stateChanged;
    private long _stateBytes;

    public Room(string code, RelaySettings settings, RoomBudget budget, RelayCounters counters, Action<Room> stateChanged)
    {
        (Code, _budget, _counters, _stateChanged) = (code, budget, counters, stateChanged);
        News = new RoomNews(this, counters);
        Members = new MemberList(News, budget);
        History = new RoomHistory(this, settings, budget, counters);
    }

    public string Code { get; }

    public MemberList Members { get; }

    public RoomState State { get; } = new();

    public RoomHistory History { get; }

    public RoomNews News { get; }

    /// <summary>The plain clients of this relay.</summary>
    public Audience Plain { get; } = new();

    /// <summary>All clients of other relays.</summary>
    public HashSet<RemoteClient> Remote { get; } = [];

    /// <summary>The plain ones among them.</summary>
    public HashSet<RemoteClient> RemotePlain { get; } = [];

    public IEnumerable<RelayClient> OwnClients => Plain.Members.Concat(News.Listing.Members).Concat(News.Counting.Members);

    /// <summary>The number of members and plain clients at all relays.</summary>
    public int Size => Members.Count + Plain.Count + RemotePlain.Count;

    public bool IsDeserted => Size + Remote.Count + News.Listeners == 0;

    /// <summary>For how long the state outlives the last member.</summary>
    public TimeSpan KeepState { get; private set; }

    /// <summary>Whether the room has state that outlives its last member.</summary>
    public bool IsLasting => KeepState > TimeSpan.Zero && !State.IsEmpty;

    /// <summary>When a deserted room loses its state.</summary>
    public Instant EndsAt { get; set; } = Instant.Never;

    /// <summary>The deadline under which the <see cref="RoomList"/> has filed the room.</summary>
    public Instant FiledAt { get; set; } = Instant.Never;

    /// <summary>Equal at relays that have the same state for the room.</summary>
    public ulong Fingerprint => RoomState.HashOf(Code, State.Digest + (ulong)KeepState.Ticks);

    public Instant NextDeadline => Instant.EarliestOf(
        News.NextDeadline,
        News.Listing.Tree?.NextDeadline ?? Instant.Never,
        News.Counting.Tree?.NextDeadline ?? Instant.Never,
        Members.NextDeadline,
        History.NextDeadline,
        EndsAt);

    public static TimeSpan TimeOf(ulong milliseconds) => TimeSpan.FromMilliseconds((long)Math.Min(milliseconds, MaxKeepMilliseconds));

    /// <summary>.NET's infinite time is -1 ms, and would keep nothing.</summary>
    public static TimeSpan Finite(TimeSpan time) => time == TimeSpan.FromMilliseconds(-1) ? TimeOf(MaxKeepMilliseconds) : time;

    /// <summary>Has the state outlive the last member for at least so long.</summary>
    /// <returns>False if there is no memory for that.</returns>
    public bool TryKeepState(ulong milliseconds, bool isOwn)
    {
        var time = TimeOf(milliseconds);
        if (time <= KeepState)
            return true;
        if (KeepState == TimeSpan.Zero && !_budget.HasRoomFor(_stateBytes, isLasting: true, isOwn))
            return false;

        ReleaseState();
        KeepState = time;
        AccountState();
        _stateChanged(this);
        return true;
    }

    /// <summary>Takes the entries that are newer than the room's, and tells the members.</summary>
    /// <returns>Those that were taken, and those for which there was no room.</returns>
    public (List<StateEntry> Taken, List<StateEntry> Refused) Write(IEnumerable<StateEntry> entries, string author, string user, bool isOwn)
    {
        // Members that write at the same time can exceed their limit together.
        var maxCharacters = 2 * RoomState.MaxCharacters * RoomBudget.SlackOf(isOwn);
        var (taken, refused) = (new List<StateEntry>(), new List<StateEntry>());
        foreach (var entry in entries.Where(State.IsNews))
        {
            var growth = State.GrowthBy(entry);
            var fits = (growth <= 0 || State.Characters + growth <= maxCharacters)
                && _budget.HasRoomFor(State.CostOf(entry), KeepState > TimeSpan.Zero, isOwn);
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
        if (taken.Count > 0 && News.Listeners > 0)
            News.Add(RoomNotices.Writes(author, user, taken), author, Urgency.Certain);

        return (taken, refused);
    }

    /// <summary>Gives the memory of the state back to the budget.</summary>
    public void ReleaseState()
    {
        _budget.Add(-_stateBytes, KeepState > TimeSpan.Zero);
        _stateBytes = 0;
    }

    /// <summary>Passes on a post whose turn has come.</summary>
    public void Tell(RoomPost post)
    {
        if (Plain.Count > 0 && !post.Message.IsEmpty)
            _counters.Direct += Plain.Send(new ServerMessage(MessageFormat.Json, post.Message), Urgency.Broadcast, direct: post.Direct);

        News.Add(post.Item, post.Author, Urgency.Certain, post.Place.Stream, post.Direct);
        post.Direct = null;
    }

    /// <summary>Passes on a member's broadcast that may get lost, such as a position or a part of a file.</summary>
    public void Tell(string author, string user, ServerMessage message, IReadOnlySet<string>? direct)
    {
        _counters.Direct += Plain.Send(message, Urgency.Broadcast, direct: direct);
        if (News.Listeners == 0)
            return;

        var item = RoomNotices.Broadcast(author, user, post: null, message.In(MessageFormat.Json).Span);
        News.Add(item, author, Urgency.Broadcast, direct: direct);
    }

    /// <summary>Passes on what a plain client says, or that it has come or gone.</summary>
    /// <returns>The number of clients that have it from the sender itself.</returns>
    public int TellAll(ServerMessage message, Urgency urgency, RelayClient? except = null, IReadOnlySet<string>? direct = null) =>
        Plain.Send(message, urgency, except, direct) + News.Listing.Send(message, urgency, except, direct)
        + News.Counting.Send(message, urgency, except, direct);

    /// <summary>Tells those who follow such notices that clients have come or gone. Members hear of other members in their news.</summary>
    public void Announce(MessageBatch notices, bool areMembers)
    {
        Plain.Send(notices);
        if (areMembers)
            return;

        News.Listing.Send(notices);
        News.Counting.Send(notices);
    }

    private void AccountState()
    {
        _stateBytes = State.IsEmpty ? 0 : State.Bytes + Overhead;
        _budget.Add(_stateBytes, KeepState > TimeSpan.Zero);
    }
}
