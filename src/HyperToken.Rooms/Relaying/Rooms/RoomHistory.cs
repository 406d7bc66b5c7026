using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Delivers the <i>posts</i> (members' numbered broadcasts) of one room once and in each author's order, and retains recent posts for
/// members that reconnect. An author whose relay has died resends its last posts through another relay, so posts can arrive twice or out of
/// order.
/// </summary>
internal sealed class RoomHistory(Room room, RelaySettings settings, RoomBudget budget, RelayCounters counters)
{
    private const int MaxHeld = 4096;
    private const int MaxStreams = 2048;

    /// <summary>
    /// Departed authors are evicted once there are this many authors, plus two per member and post. Authors of retained posts are never
    /// evicted.
    /// </summary>
    private const int MinAuthors = 64;

    private readonly OrderedDictionary<ulong, ulong> _positions = [];
    private readonly Dictionary<string, PostAuthor> _authors = [];
    private readonly Queue<LinkedListNode<RoomPost>> _posts = [];
    private readonly List<(RoomPost Post, Instant Until)> _outOfOrder = [];
    private long _bytes;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _outOfOrder.Count > 0 ? _outOfOrder[0].Until : Instant.Never;

    /// <summary>The position in each relay's stream up to which posts have been delivered.</summary>
    public IEnumerable<KeyValuePair<ulong, ulong>> Positions => _positions.Keys.Select(each => KeyValuePair.Create(each, PositionIn(each)));

    /// <summary>The retained posts, preceded by an empty marker post for each author whose earlier posts were evicted.</summary>
    public IEnumerable<RoomPost> Posts =>
        _authors.Values.Select(author => author.LastEvicted).OfType<RoomPost>().Concat(_posts.Select(node => node.Value));

    public bool IsEmpty => _authors.Count == 0;

    /// <summary>Whether a post waits for an earlier one.</summary>
    public bool HasGap => _outOfOrder.Count > 0;

    public IEnumerable<LastPost> LastPosts =>
        _authors.Select(each => new LastPost { Author = each.Key, Stay = each.Value.Stay, Number = each.Value.Last });

    /// <summary>Returns those <see cref="Posts"/> that a relay with these <see cref="LastPosts"/> lacks.</summary>
    public IEnumerable<RoomPost> PostsAfter(IEnumerable<LastPost> lastPosts)
    {
        var known = lastPosts.DistinctBy(last => last.Author).ToDictionary(last => last.Author, last => (last.Stay, last.Number));
        return Posts.Where(post => Order(post).CompareTo(known.GetValueOrDefault(post.Author)) > 0);
    }

    /// <summary>
    /// Returns the position in a stream. It stays before the first buffered out-of-order post, so that a replay includes that post.
    /// </summary>
    public ulong PositionIn(ulong stream)
    {
        var position = _positions.GetValueOrDefault(stream);
        foreach (var (post, _) in _outOfOrder)
            position = post.Place.Stream == stream ? Math.Min(position, post.Place.Position - 1) : position;

        return position;
    }

    /// <summary>
    /// Returns the number of an author's last broadcast in a stay (one visit to the room). It is 0 unless that is the author's latest known
    /// stay, and null for an unknown author.
    /// </summary>
    public ulong? LastNumberOf(string author, ulong stay) =>
        _authors.TryGetValue(author, out var known) ? known.Stay == stay ? known.Last : 0 : null;

    /// <summary>Delivers a post, or buffers it until its predecessor arrives.</summary>
    /// <param name="post">The post.</param>
    /// <param name="mayWait">Whether an earlier post that is missing may still come.</param>
    /// <param name="now">The current time.</param>
    public void Add(RoomPost post, bool mayWait, Instant now)
    {
        if (mayWait && LacksPredecessor(post) && _outOfOrder.Count < MaxHeld && budget.CanBufferOutOfOrder(post.MemoryBytes))
        {
            _outOfOrder.Add((post, now + settings.SilenceLimit));
            budget.OutOfOrderBytes += post.MemoryBytes;
        }
        else
        {
            DeliverUpTo(post);
        }
    }

    /// <summary>Stops waiting for posts that are missing for too long. The members see the gap in the numbers.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
        {
            counters.GapsGivenUp++;
            DeliverUpTo(TakeOutOfOrderAt(0));
        }
    }

    /// <summary>Drops all posts, because no member is left to request a replay.</summary>
    public void Clear()
    {
        while (_outOfOrder.Count > 0)
            TakeOutOfOrderAt(0);

        DropPosts();
        _authors.Clear();
        _positions.Clear();
    }

    /// <summary>Drops the retained posts, and keeps their authors' numbers.</summary>
    public void DropPosts()
    {
        while (_posts.Count > 0)
            DropOldest();
    }

    private static bool IsBefore(RoomPost one, RoomPost other) => Order(one).CompareTo(Order(other)) < 0;

    private static (ulong, ulong) Order(RoomPost post) => (post.Numbers.Stay, post.Numbers.Last);

    private bool LacksPredecessor(RoomPost post) => _authors.TryGetValue(post.Author, out var author) && author.Stay >= post.Numbers.Stay
        ? author.Stay == post.Numbers.Stay && post.Numbers.Previous > author.Last
        : post.Numbers.Previous > 0;

    /// <summary>Delivers the author's earlier buffered posts, then this post, and then the buffered posts that it unblocks.</summary>
    private void DeliverUpTo(RoomPost post)
    {
        while (FirstOutOfOrderOf(post.Author) is >= 0 and var first && IsBefore(_outOfOrder[first].Post, post))
            Deliver(TakeOutOfOrderAt(first));

        Deliver(post);
        while (FirstOutOfOrderOf(post.Author) is >= 0 and var next && !LacksPredecessor(_outOfOrder[next].Post))
            Deliver(TakeOutOfOrderAt(next));
    }

    private int FirstOutOfOrderOf(string author)
    {
        var first = -1;
        for (var i = 0; i < _outOfOrder.Count; i++)
        {
            if (_outOfOrder[i].Post.Author == author && (first < 0 || IsBefore(_outOfOrder[i].Post, _outOfOrder[first].Post)))
                first = i;
        }

        return first;
    }

    private RoomPost TakeOutOfOrderAt(int index)
    {
        var post = _outOfOrder[index].Post;
        _outOfOrder.RemoveAt(index);
        budget.OutOfOrderBytes -= post.MemoryBytes;
        return post;
    }

    private void Deliver(RoomPost post)
    {
        var author = GetOrAddAuthor(post.Author);
        if (Order(post).CompareTo((author.Stay, author.Last)) > 0)
        {
            (author.Stay, author.Last) = Order(post);
            room.Deliver(post);
            Retain(post, author);
        }
        else
        {
            counters.PostsRepeated++;
        }

        // Advance the position last. room.Deliver may first flush older news, which must not carry this post's position.
        _positions[post.Place.Stream] = Math.Max(_positions.GetValueOrDefault(post.Place.Stream), post.Place.Position);
        if (_positions.Count > MaxStreams)
            _positions.RemoveAt(0);
    }

    private PostAuthor GetOrAddAuthor(string id)
    {
        if (_authors.TryGetValue(id, out var author))
            return author;

        // Each scan evicts at least half of the authors, so scans are rare.
        if (_authors.Count >= MinAuthors + (2 * (room.Members.Count + _posts.Count)))
        {
            foreach (var (gone, _) in _authors.Where(each => each.Value.RetainedCount == 0 && room.Members.Find(each.Key) is null)
                .ToArray())
                _authors.Remove(gone);
        }

        return _authors[id] = new PostAuthor();
    }

    private void Retain(RoomPost post, PostAuthor author)
    {
        if (post.Message.IsEmpty)
        {
            author.LastEvicted = post;
            return;
        }

        post.History = this;
        author.RetainedCount++;
        _posts.Enqueue(budget.Posts.AddLast(post));
        _bytes += post.MemoryBytes;
        budget.HistoryBytes += post.MemoryBytes;
        while (_bytes > settings.Rooms.HistoryBytes)
            DropOldest();
        while (budget.HistoryBytes > settings.Rooms.MaxHistoryBytes)
            budget.Posts.First!.Value.History!.DropOldest();
    }

    private void DropOldest()
    {
        var node = _posts.Dequeue();
        var post = node.Value;
        budget.Posts.Remove(node);
        _bytes -= post.MemoryBytes;
        budget.HistoryBytes -= post.MemoryBytes;
        var author = _authors[post.Author];
        author.RetainedCount--;
        author.LastEvicted = new RoomPost(post.Author, post.User, post.Place, post.Numbers, message: default);
    }

    private sealed class PostAuthor
    {
        public ulong Stay { get; set; }

        public ulong Last { get; set; }

        /// <summary>The number of the author's posts in the history.</summary>
        public int RetainedCount { get; set; }

        /// <summary>The author's last evicted post, without its message.</summary>
        public RoomPost? LastEvicted { get; set; }
    }
}
