using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Sends a room's <i>news</i> (broadcasts, state writes and member changes) to its members at this relay. A socket write has a high fixed
/// cost, so a large room gets batches whose bytes all members share. A small room never waits, nor does the first item after a pause.
/// </summary>
internal sealed class RoomNews(Room room, RelayCounters counters)
{
    /// <summary>Longer items are not batched, so that their authors do not get them back.</summary>
    private const int LongBytes = 16 << 10;

    private const int MaxBatchBytes = 64 << 10;

    /// <summary>Rooms with more members at this relay get batches.</summary>
    private const int SmallRoom = 32;

    /// <summary>The interval between batches, per member at this relay. A socket write takes a tenth of this time.</summary>
    private static readonly TimeSpan PausePerMember = TimeSpan.FromMicroseconds(200);

    /// <summary>Reached at 5,000 members. Below that, a room's socket writes take at most a tenth of a core at any message rate.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    /// <summary>The interval per member between messages that only update the member count.</summary>
    private static readonly TimeSpan CountPausePerMember = TimeSpan.FromMicroseconds(500);

    private readonly List<NewsItem> _items = [];
    private readonly HashSet<ulong> _streams = [];
    private int _bytes;
    private bool _isFull;
    private IReadOnlySet<string>? _direct;
    private Instant _nextAt;
    private Instant _nextCountAt;
    private Census _listed;
    private Census _counted;

    /// <summary>The members at this relay that get the member list.</summary>
    public Audience Listing { get; } = new();

    /// <summary>The members at this relay that get the number of members instead.</summary>
    public Audience Counting { get; } = new();

    public int Listeners => Listing.Count + Counting.Count;

    /// <summary>Whether a member change is waiting to be sent.</summary>
    public bool OwesMemberChange { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline
    {
        get
        {
            if (_isFull)
                return Instant.Zero;

            var census = Census.Of(room);
            return _items.Count > 0 || (Listing.Count > 0 && _listed != census) || (Counting.Count > 0 && _counted.Host != census.Host)
                ? _nextAt
                : Counting.Count > 0 && _counted != census ? _nextCountAt : Instant.Never;
        }
    }

    public void AddMemberChange(ReadOnlyMemory<byte> item)
    {
        if (Listing.Count > 0)
            Add(new NewsItem(item, Author: null, Urgency.Certain, IsMemberChange: true));
    }

    /// <summary>Adds an item that all members get.</summary>
    /// <param name="item">A broadcast, or changes of the state.</param>
    /// <param name="author">The item's author, who does not need it.</param>
    /// <param name="urgency">How to treat the item if a member is slow.</param>
    /// <param name="stream">The stream of a post.</param>
    /// <param name="direct">The addresses of members that received the item directly from its author.</param>
    public void Add(ReadOnlyMemory<byte> item, string? author, Urgency urgency, ulong? stream = null, IReadOnlySet<string>? direct = null)
    {
        if (Listeners == 0)
            return;

        var travelsAlone = item.Length > LongBytes || direct?.Count > 0;
        if (travelsAlone)
            Flush();

        Add(new NewsItem(item, author, urgency, IsMemberChange: false));
        (_isFull, _direct) = (_isFull || travelsAlone, direct);
        if (stream is not null)
            _streams.Add(stream.Value);
    }

    /// <summary>
    /// A new member knows the current size and host. If the other members were sent different values, this forces the next update.
    /// </summary>
    public void NoteNewcomer(Audience audience)
    {
        ref var told = ref audience == Listing ? ref _listed : ref _counted;
        var census = Census.Of(room);
        told = audience.Count == 1
            ? census
            : new Census(told.Size == census.Size ? told.Size : -1, told.Host == census.Host ? told.Host : ("", 0));
    }

    /// <summary>Sends what is due.</summary>
    public void Advance(Instant now)
    {
        if (now < NextDeadline)
            return;

        var isSmall = Listeners <= SmallRoom;
        var tellsCount = now >= _nextCountAt;
        Flush(tellsCount);
        _nextAt = isSmall ? now : now + Min(Listeners * PausePerMember, MaxPause);
        if (tellsCount)
            _nextCountAt = isSmall ? now : now + (Listeners * CountPausePerMember);
    }

    /// <summary>Sends the pending items at once.</summary>
    public void Flush(bool tellsCount = false)
    {
        var census = Census.Of(room);
        var said = _items.FindAll(item => !item.IsMemberChange);
        if (_items.Count > 0 || _listed != census)
            Send(Listing, _items, ref _listed, census);
        if (said.Count > 0 || _counted.Host != census.Host || (tellsCount && _counted != census))
            Send(Counting, said, ref _counted, census);

        _items.Clear();
        _streams.Clear();
        (_bytes, _isFull, _direct, OwesMemberChange) = (0, false, null, false);
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private void Add(NewsItem item)
    {
        if (_isFull)
            Flush();

        _items.Add(item);
        _bytes += item.Json.Length;
        _isFull = _bytes > MaxBatchBytes;
        OwesMemberChange |= item.IsMemberChange;
    }

    private void Send(Audience audience, List<NewsItem> items, ref Census told, Census census)
    {
        var isForAll = told != census;
        told = census;
        if (audience.Count == 0)
            return;

        var writer = RoomNotices.News(items.ConvertAll(item => item.Json));
        if (_streams.Count > 0)
            writer.Places(_streams.Select(stream => KeyValuePair.Create(stream, room.History.PositionIn(stream))));
        if (isForAll)
            writer.Census(census.Size, room.Members.Host);

        var news = writer.ToMessage();
        var urgency = isForAll || items.Exists(item => item.Urgency == Urgency.Certain) ? Urgency.Certain : Urgency.Broadcast;
        var onlyAuthor = !isForAll && items.TrueForAll(item => item.Author == items[0].Author) ? items[0].Author : null;
        List<TreePage>? inTree = audience.Tree?.Sender.Admit(news, items.Count, urgency) == true ? [] : null;
        foreach (var client in audience.Members)
        {
            if (!isForAll && _direct?.Contains(client.Id) == true)
                counters.Direct++;
            else if (!client.IsListening || client.Member!.Id == onlyAuthor)
                continue;
            else if (inTree is not null && audience.Tree!.Find(client) is { } page)
                inTree.Add(page);
            else
                client.Send(news, urgency);
        }

        if (inTree is not null)
            audience.Tree!.Sender.Send(news, inTree);
    }

    private readonly record struct NewsItem(ReadOnlyMemory<byte> Json, string? Author, Urgency Urgency, bool IsMemberChange);

    private readonly record struct Census(int Size, (string Id, double Rank)? Host)
    {
        public static Census Of(Room room) => new(room.Size, room.Members.Host is { } host ? (host.Id, host.Rank) : null);
    }
}
