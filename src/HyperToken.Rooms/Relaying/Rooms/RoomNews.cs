using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Sends a room's <i>news</i> (broadcasts, state writes and member changes) to its members at this relay. A socket write has a high fixed
/// cost, so a large room gets batches whose bytes all members share. A small room never waits, nor does the first item after a pause.
/// </summary>
internal sealed class RoomNews(Room room, RelayCounters counters)
{
    /// <summary>Longer items are sent alone, so that their author gets no copy. A batch with several authors goes to all.</summary>
    private const int LongBytes = 16 << 10;

    private const int MaxBatchBytes = 64 << 10;

    /// <summary>Rooms with more members at this relay get batches.</summary>
    private const int BatchThreshold = 32;

    /// <summary>The interval between batches, per member at this relay. A socket write takes a tenth of this time.</summary>
    private static readonly TimeSpan IntervalPerMember = TimeSpan.FromMicroseconds(200);

    /// <summary>Reached at 5,000 members. Below that, a room's socket writes take at most a tenth of a core at any message rate.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);

    /// <summary>The interval per member between messages that only update the member count.</summary>
    private static readonly TimeSpan CountIntervalPerMember = TimeSpan.FromMicroseconds(500);

    private readonly List<NewsItem> _items = [];
    private readonly List<(string Author, ReadOnlyMemory<byte> Item)> _writes = [];
    private readonly HashSet<ulong> _streams = [];
    private int _bytes;
    private bool _isBatchClosed;
    private bool _hasMemberChange;
    private IReadOnlySet<string>? _directRecipients;
    private Instant _nextAt;
    private Instant _nextCountAt;
    private RoomSummary _sentToListAudience;
    private RoomSummary _sentToCountAudience;

    /// <summary>The members at this relay that get the member list.</summary>
    public Audience MemberListAudience { get; } = new();

    /// <summary>The members at this relay that get the number of members instead.</summary>
    public Audience MemberCountAudience { get; } = new();

    public int RecipientCount => MemberListAudience.Count + MemberCountAudience.Count;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline
    {
        get
        {
            if (_isBatchClosed)
                return Instant.Zero;

            var summary = RoomSummary.Of(room);
            return _items.Count > 0
                || (MemberListAudience.Count > 0 && _sentToListAudience != summary)
                || (MemberCountAudience.Count > 0 && _sentToCountAudience.Host != summary.Host)
                ? _nextAt
                : MemberCountAudience.Count > 0 && _sentToCountAudience != summary ? _nextCountAt : Instant.Never;
        }
    }

    public void AddMemberChange(ReadOnlyMemory<byte> item)
    {
        if (MemberListAudience.Count > 0)
            Add(new NewsItem(item, Author: null, Urgency.Certain, IsMemberChange: true));
    }

    public void AddWrites(ReadOnlyMemory<byte> item, string author)
    {
        Add(item, author, Urgency.Certain);
        _writes.Add((author, item));
    }

    /// <summary>
    /// Sends what a member's letter must not overtake: its join notice, and its writes. The writes go to the receiver alone, who gets them
    /// again with the batch. Otherwise letters would end the batching of a large room.
    /// </summary>
    public void SendAheadOfLetter(string author, RelayClient receiver)
    {
        if (_hasMemberChange)
            Flush();
        if (_writes.Count == 0 || !receiver.ReceivesNews)
            return;

        var items = _writes.Where(write => write.Author == author).Select(write => write.Item).ToArray();
        if (items.Length > 0)
            receiver.Send(RoomNotices.BeginNews(items).ToMessage(), Urgency.Certain);
    }

    /// <summary>Adds an item that all members get.</summary>
    /// <param name="item">A broadcast, or changes of the state.</param>
    /// <param name="author">The item's author, who does not need it.</param>
    /// <param name="urgency">How to treat the item if a member is slow.</param>
    /// <param name="stream">The id of the relay's stream, if the item is a <see cref="RoomPost"/>.</param>
    /// <param name="directRecipients">The addresses of members that received the item directly from its author.</param>
    public void Add(
        ReadOnlyMemory<byte> item, string? author, Urgency urgency, ulong? stream = null, IReadOnlySet<string>? directRecipients = null)
    {
        if (RecipientCount == 0)
            return;

        var isUnbatched = item.Length > LongBytes || directRecipients?.Count > 0;
        if (isUnbatched)
            Flush();

        Add(new NewsItem(item, author, urgency, IsMemberChange: false));
        _isBatchClosed = _isBatchClosed || isUnbatched;
        _directRecipients = directRecipients;
        if (stream is not null)
            _streams.Add(stream.Value);
    }

    /// <summary>
    /// Records that a new member knows the room's current size and host (its oldest page). If the other members were sent different values,
    /// this records impossible ones to force the next update.
    /// </summary>
    public void NoteNewcomer(Audience audience)
    {
        var summary = RoomSummary.Of(room);
        if (audience == MemberListAudience)
            _sentToListAudience = KnownToAll(_sentToListAudience);
        else
            _sentToCountAudience = KnownToAll(_sentToCountAudience);

        RoomSummary KnownToAll(RoomSummary lastSent) => audience.Count == 1
            ? summary
            : new RoomSummary(lastSent.Size == summary.Size ? lastSent.Size : -1, lastSent.Host == summary.Host ? lastSent.Host : ("", 0));
    }

    /// <summary>Sends what is due.</summary>
    public void Advance(Instant now)
    {
        if (now < NextDeadline)
            return;

        var isSmall = RecipientCount <= BatchThreshold;
        var sendsCount = now >= _nextCountAt;
        Flush(sendsCount);
        _nextAt = isSmall ? now : now + Min(RecipientCount * IntervalPerMember, MaxInterval);
        if (sendsCount)
            _nextCountAt = isSmall ? now : now + (RecipientCount * CountIntervalPerMember);
    }

    /// <summary>Sends the pending items at once.</summary>
    public void Flush(bool sendsCount = false)
    {
        var summary = RoomSummary.Of(room);
        var messages = _items.FindAll(item => !item.IsMemberChange);
        if (_items.Count > 0 || _sentToListAudience != summary)
            Send(MemberListAudience, _items, ref _sentToListAudience, summary);
        if (messages.Count > 0 || _sentToCountAudience.Host != summary.Host || (sendsCount && _sentToCountAudience != summary))
            Send(MemberCountAudience, messages, ref _sentToCountAudience, summary);

        _items.Clear();
        _writes.Clear();
        _streams.Clear();
        _bytes = 0;
        _isBatchClosed = false;
        _directRecipients = null;
        _hasMemberChange = false;
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private void Add(NewsItem item)
    {
        if (_isBatchClosed)
            Flush();

        _items.Add(item);
        _bytes += item.Json.Length;
        _isBatchClosed = _bytes > MaxBatchBytes;
        _hasMemberChange |= item.IsMemberChange;
    }

    private void Send(Audience audience, List<NewsItem> items, ref RoomSummary lastSent, RoomSummary summary)
    {
        // A new size or host must reach every member, even those that have the items already.
        var summaryChanged = lastSent != summary;
        lastSent = summary;
        if (audience.Count == 0)
            return;

        var writer = RoomNotices.BeginNews(items.ConvertAll(item => item.Json));
        if (_streams.Count > 0)
            writer.WritePositions(_streams.Select(stream => KeyValuePair.Create(stream, room.History.PositionIn(stream))));
        if (summaryChanged)
            writer.WriteSizeAndHost(summary.Size, room.Members.HostPage);

        var news = writer.ToMessage();
        var urgency = summaryChanged || items.Exists(item => item.Urgency == Urgency.Certain) ? Urgency.Certain : Urgency.Broadcast;
        var onlyAuthor = !summaryChanged && items.TrueForAll(item => item.Author == items[0].Author) ? items[0].Author : null;
        List<TreePage>? inTree = audience.Tree?.Sender.Admit(news, items.Count, urgency) == true ? [] : null;
        foreach (var client in audience.Members)
        {
            if (!summaryChanged && _directRecipients?.Contains(client.Id) == true)
                counters.Direct++;
            else if (!client.ReceivesNews || client.Member!.Id == onlyAuthor)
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

    private readonly record struct RoomSummary(int Size, (string Id, double Rank)? Host)
    {
        public static RoomSummary Of(Room room) => new(room.Size, room.Members.HostPage is { } host ? (host.Id, host.Rank) : null);
    }
}
