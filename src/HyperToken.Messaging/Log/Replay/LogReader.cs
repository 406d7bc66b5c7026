using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Reads all streams, oldest entry first and in order within each stream. At a <see cref="Hole"/> (messages that the local log lacks) it
/// fetches them, and reports a gap if no peer has them. Each named subscription has a reader. The log file has one too, to fill its own
/// holes.
/// </summary>
internal sealed class LogReader(
    LogContext context,
    LocalLog local,
    LogPartners partners,
    PageFetcher fetcher,
    ChunkCollector chunks,
    DurableHoles durable,
    string? topic,
    ReaderStart start,
    Action<LogGap> onGap)
{
    private const int ReadAheadBytes = 64 << 10;

    /// <summary>The wait before a fetch. Most holes come from reordered broadcasts, and close without a fetch within this time.</summary>
    private static readonly TimeSpan ReorderGracePeriod = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<LogStream, Track> _tracks = [];
    private readonly HashSet<Track> _behind = [];
    private readonly HashSet<Track> _partlySettled = [];
    private Instant _stuckSince = Instant.Never;

    public ReaderStart Start { get; private set; } = start;

    /// <summary>Whether this node declares all that the reader wants as durable.</summary>
    public bool WantsOnlyDurable { get; } = topic is { Length: > 0 } wanted && context.Settings.DurableTopics.Any(
        each => TopicOrPattern.PatternOf(wanted) is { } pattern ? each.Name == pattern : each.Covers(wanted));

    public IReadOnlyCollection<Track> Tracks => _tracks.Values;

    /// <summary>
    /// The end of the durable streams that this reader has forgotten. A file may bring back one that <see cref="RetiredStreams"/> lack.
    /// </summary>
    public Instant ForgottenUntil { get; set; }

    public bool IsBehind => _behind.Count > 0;

    /// <summary>Records that a stream may have more to read, and returns this reader's progress in it.</summary>
    public Track Follow(LogStream stream)
    {
        if (!_tracks.TryGetValue(stream, out var track))
        {
            track = new Track(stream);
            _tracks.Add(stream, track);
            if (Start != default && Start.SinceFor(stream) == Instant.Zero && stream is DurableStream { Released: var released })
                track.ConfirmedAhead = released.Clone();
        }

        if (_behind.Add(track) && track.Position.LastRead > 0)
            track.PositionTime = stream.LastAt;
        if (stream is DurableStream { Obsolete.IsEmpty: false } or DurableStream { StoredConfirmations.IsEmpty: false })
            _partlySettled.Add(track);

        return track;
    }

    /// <summary>Returns the tracks that may have news for <see cref="SettledElsewhere"/> since the last call.</summary>
    public Track[] TakePartlySettled()
    {
        var tracks = _partlySettled.ToArray();
        _partlySettled.Clear();
        return tracks;
    }

    /// <summary>
    /// Rewinds to a broadcast that was skipped because of another peer's report, so that a false report cannot suppress a publisher.
    /// </summary>
    public void OnBroadcast(LogStream stream, LogEntry entry)
    {
        var track = Follow(stream);

        // A reader without a start time goes back before its starting position only for messages from after this log started.
        var since = Start == default && entry.First <= track.StartsAfter ? context.StartedAt : Start.Since;
        if (entry.Last <= track.Position.LastRead || entry.First > track.Position.LastSkipped || entry.At < since)
            return;

        // A reader with a start time finds its position again. Any other reader knows only the position at which it began.
        track.StartsAfter = Start != default && track.Position.LastRead == 0 ? 0 : Math.Min(track.StartsAfter, entry.First - 1);
        track.Seek(track.Position with { LastSkipped = track.StartsAfter });
    }

    public void OnChanged(LogStream stream)
    {
        if (stream is not DurableStream { Topic.Declaration: var declaration })
            Follow(stream);
        else if (topic is not null && declaration.IsReadBy(topic))
            durable.RewindToFound(Follow(stream));
    }

    /// <summary>Whether the log still knows a track's stream.</summary>
    public bool Follows(Track track) => _tracks.GetValueOrDefault(track.Stream) == track;

    /// <inheritdoc cref="Track.ReadAgain"/>
    public void ReadAgain(Track track, RangeSet numbers)
    {
        track.ReadAgain(numbers);
        if (Follows(track))
            _behind.Add(track);
    }

    /// <summary>Clears the start time, so that the reader reads new streams from their beginning.</summary>
    public void ForgetStart() => Start = default;

    /// <summary>
    /// Resolves the start time to a position in each stream, even while no subscriber reads. Returns false if a response from another log
    /// is still needed.
    /// </summary>
    public bool TryResolveStart()
    {
        // Count, unlike Any, advances every unread track.
        var unresolved = Start == default
            ? 0
            : _behind.Count(track =>
                track.Position.LastRead == 0 && AdvanceToNextEntry(track) is null && track.IsBehind && !track.HasAskedAllPartners
                && Start.SinceFor(track.Stream) != Instant.Zero);
        return unresolved == 0;
    }

    /// <summary>
    /// Reports a gap at the end of each stream that the reader has followed, and whose publisher stopped while unreachable.
    /// </summary>
    public void ReportLostEnds()
    {
        foreach (var track in Tracks.Where(each => each is { AwaitsEnd: true, IsBehind: false, Stream.End: StreamEnd.Lost }))
        {
            track.AwaitsEnd = false;
            onGap(new LogGap(track.Stream.Publisher, First: 0, Last: 0));
        }
    }

    public void OnForgotten(LogStream stream)
    {
        // Another node may have received the last message a little later.
        if (stream is DurableStream && _tracks.ContainsKey(stream))
            ForgottenUntil = Instant.Max(ForgottenUntil, stream.LastAt + LogRequests.Timeout);
        if (_tracks.Remove(stream, out var track) && _behind.Remove(track) && track.IsBehind && stream.LastAt >= Start.Since)
            Skip(track, stream.Last);
        if (track?.Deferred is { IsEmpty: false } lost)
            onGap(new LogGap(stream.Publisher, lost.First, lost.Last) { Foreign = (long)(lost.Last - lost.First + 1) - lost.Count });
    }

    /// <summary>
    /// Returns the entry with the next message, or null if none is available yet. It may start fetches and report gaps on the way. The
    /// caller marks the message as read.
    /// </summary>
    public (Track Track, LogEntry Entry)? Peek()
    {
        (Track Track, LogEntry Entry)? oldest = null;
        do
        {
            var firstEnd = UpdateFirstEnd();
            foreach (var track in _behind)
            {
                // The negated comparison also holds while oldest is null.
                if ((track.Position.LastRead > 0 || MayBegin(track, firstEnd))
                    && AdvanceToNextEntry(track) is { } entry
                    && !(oldest?.Entry.At <= entry.At))
                    oldest = (track, entry);
            }
        }
        while (_behind.RemoveWhere(static track => !track.IsBehind) > 0);

        return oldest;
    }

    /// <summary>Like <see cref="Peek()"/>, but reads only some tracks.</summary>
    public (Track Track, LogEntry Entry)? Peek(IEnumerable<Track> tracks)
    {
        foreach (var track in tracks)
        {
            if (AdvanceToNextEntry(track) is { } entry)
                return (track, entry);
        }

        return null;
    }

    /// <summary>
    /// Skips the messages up to a sequence number, and reports them as a gap, once. For a reader of all retained messages, those before the
    /// oldest retained one are no gap.
    /// </summary>
    public void Skip(Track track, ulong last)
    {
        var gap = new LogGap(track.Stream.Publisher, track.Next, last) { Foreign = ForeignOf(track)?.Between(track.Next, last).Count ?? 0 };
        if (IsHistory(track) && Start.Since == Instant.Zero)
            track.StartsAfter = last;
        else if (last != track.LastGapEnd && gap.Count != 0 && !IsForeign(track.Stream))
            onGap(gap);

        track.LastGapEnd = last;
        track.Seek(track.Position with { LastSkipped = last });
    }

    /// <summary>
    /// Returns the earliest time at which an unread stream ends. Streams that began later wait for that stream: they may be the next run of
    /// the same publisher, under another peer id. Holes block them only for a limited time, because a malicious peer can keep inventing
    /// holes.
    /// </summary>
    private Instant UpdateFirstEnd()
    {
        Track? first = null;
        foreach (var track in _behind)
        {
            if (!(first?.Stream.LastAt <= track.Stream.LastAt) && !IsForeign(track.Stream))
                first = track;
        }

        _stuckSince = first is null || AdvanceToNextEntry(first) is not null ? Instant.Never : Instant.Min(_stuckSince, context.Now);
        return first is null || _stuckSince + (2 * context.Settings.GapTimeout) < context.Now ? Instant.Never : first.Stream.LastAt;
    }

    /// <summary>
    /// Whether the reader may begin a stream. It waits for earlier streams, and until a restarted publisher has listed its streams, because
    /// its file may hold unsent messages of its previous run.
    /// </summary>
    private bool MayBegin(Track track, Instant firstEnd) =>
        track.Stream.FirstAt <= firstEnd
        && !(track.Stream.Publisher is { } publisher && partners.AwaitsHeadsOf(publisher))
        && !(track.Stream is DurableStream && AwaitsBroadcasts(track));

    /// <summary>
    /// Whether a durable stream waits for its publisher's broadcasts, which may be from before the topic was durable. Their stream goes on
    /// with other topics, so only the part counts that is known at first.
    /// </summary>
    private bool AwaitsBroadcasts(Track waiting)
    {
        if (waiting.EarlierBroadcasts is null && _behind.Where(MayPrecede).MaxBy(each => each.Stream.FirstAt.Micros) is { } found)
            waiting.EarlierBroadcasts = (found, found.Stream.Last);

        return waiting.EarlierBroadcasts is var (track, last) && track.Next <= last && Follows(track);

        bool MayPrecede(Track other) => other.Stream is not DurableStream and { EvictionNotes.WithoutTopics: 0 }
            && other.Stream.Publisher == waiting.Stream.Publisher && other.Stream.FirstAt <= waiting.Stream.FirstAt;
    }

    /// <summary>Moves past confirmed messages and gaps. Returns null at the end of the stream, or at an unresolved hole.</summary>
    private LogEntry? AdvanceToNextEntry(Track track)
    {
        for (track.SkipConfirmed(); track.IsBehind; track.SkipConfirmed())
        {
            if (track.Stream is DurableStream stream && durable.IsWithheld(stream))
                break;

            var entry = ReadAhead(track);
            if (entry?.First <= track.Next)
            {
                track.Hole = null;
                track.PositionTime = entry.At;
                return entry;
            }

            if (track.IsBehind && !TryResolveHole(track, last: Math.Min(entry?.First - 1 ?? track.Stream.Last, track.MaxHoleEnd)))
                break;
        }

        return null;
    }

    /// <summary>Returns the first local entry that is still unread, which may lie beyond a hole.</summary>
    private LogEntry? ReadAhead(Track track)
    {
        var stream = track.Stream;
        if ((track.ReadAhead.TryPeek(out var entry) && entry.First <= track.Next)
            || track.LastSearchState == (track.Next, stream.EntriesAdded, stream.Version))
            return entry;

        if (track.Position.LastRead == 0 && local.LastBefore(stream, Start.SinceFor(stream)).Number is var older && older >= track.Next)
            track.BeginAfter(older);

        track.LastSearchState = (track.Next, stream.EntriesAdded, stream.Version);
        track.ReadAhead.Clear();
        var failures = context.Counters.FileFailures;
        if (track.IsBehind)
            local.Read(stream, track.Next, ReadAheadBytes / Math.Max(1, _behind.Count)).ForEach(track.ReadAhead.Enqueue);

        // A file that fails gets the whole gap time-out to recover, however old the messages are.
        if (context.Counters.FileFailures > failures && track.Hole is null)
            track.HeadWhenHoleFound = new TimestampedSequence(stream.Last, context.Now);

        return track.ReadAhead.TryPeek(out entry) ? entry : null;
    }

    /// <summary>Tries to resolve the hole at a track's position. Returns true if the track has moved past the hole.</summary>
    private bool TryResolveHole(Track track, ulong last)
    {
        var hole = track.Hole?.First == track.Next ? track.Hole : OpenHole(track);

        // A hole must not grow while peers are queried, or a gap would include messages that were never requested.
        hole.Last = Math.Min(hole.Last, last);
        if (hole.LastTooOld > 0)
        {
            track.BeginAfter(Math.Min(hole.LastTooOld, last));
            return true;
        }

        if (ForeignOf(track)?.EndOfRangeWith(hole.First) is { } lastForeign)
        {
            track.Seek(track.Position with { LastSkipped = Math.Min(lastForeign, last) });
            return true;
        }

        if (track.Stream is DurableStream stream)
            return durable.TryResolve(track, stream, hole, isNewReader: Start != default);
        if (!context.IsDueElseSchedule(hole.AskAt) || chunks.IsArriving(hole.Stream.Id, hole.First) || fetcher.TryFill(hole))
            return false;

        // These messages were already reported as unreadable.
        if (hole.Last <= track.Unreadable.EndOfRangeWith(hole.First))
        {
            track.Unreadable.Remove(hole.First, hole.Last);
            track.MarkRead(hole.Last);
            return true;
        }

        if (IsGap(track, hole))
        {
            Skip(track, hole.Last);
            return true;
        }

        // Time without a reachable peer does not count: after a partition, the first peer to reconnect may not have the messages.
        if (!HasEvidenceOfLoss(hole))
            track.HeadWhenHoleFound = track.HeadWhenHoleFound with { At = context.Now };

        // The file is searched again too, because a read may have failed.
        track.LastSearchState = default;
        track.HasAskedAllPartners = true;
        var askAt = context.Now + RetryInterval;
        OpenHole(track).AskAt = askAt;
        context.WakeAt(askAt);
        return false;
    }

    /// <summary>Whether a stream's publisher sends this reader's topic durably, so that its lost broadcasts are of no concern.</summary>
    private bool IsForeign(LogStream stream) => WantsOnlyDurable && stream.EvictionNotes.WithoutTopics == context.DurableTopicsId;

    private RangeSet? ForeignOf(Track track) => topic is null ? null : track.Stream.EvictionNotes.ForeignTo(topic);

    private Hole OpenHole(Track track)
    {
        // Holes that were discovered together share one time-out, instead of waiting one after the other.
        if (track.Next > track.HeadWhenHoleFound.Number)
            track.HeadWhenHoleFound = new TimestampedSequence(track.Stream.Last, track.Stream.GrewAt);

        var since = track.Position.LastRead == 0 ? Start.SinceFor(track.Stream) : Instant.Zero;
        return track.Hole = new Hole(track.Stream, track.Next, since, track.HeadWhenHoleFound.At)
        {
            AskAt = track.HeadWhenHoleFound.At + ReorderGracePeriod,
        };
    }

    /// <summary>
    /// Whether to give up on a hole that no peer could fill. A peer with the messages may be restarting, or this peer may be partitioned.
    /// </summary>
    private bool IsGap(Track track, Hole hole)
    {
        var isOverdue = context.Now - hole.KnownSince >= context.Settings.GapTimeout;

        // Waiting for messages that are already evicted would only let the next ones be evicted too.
        var isEvicted = hole.Last <= Math.Max(hole.LastEvicted, local.HasFile ? 0 : hole.Stream.LastEvicted.Number);
        return HasEvidenceOfLoss(hole) && (isOverdue || (!hole.AwaitsOfflinePeer && (isEvicted || IsHistory(track))));
    }

    /// <summary>Whether there is evidence that the messages are lost. Being unable to reach any peer is no evidence.</summary>
    private bool HasEvidenceOfLoss(Hole hole) =>
        hole.LackingPeers.Count > 0
        || partners.IsLastMember
        || hole.Last <= Math.Max(hole.Stream.LastEvicted.Number, hole.Stream.FileCompleteUpTo);

    /// <summary>
    /// Whether a reader that starts in the past has yet to find the oldest retained message of a stream. In an active stream, only the
    /// first hole of a recently created reader is history: any other hole may hold messages from after the reader's creation.
    /// </summary>
    private bool IsHistory(Track track) =>
        track.Position.LastRead == 0 && Start.Since < Start.CreatedAt && track.Stream.FirstAt < Start.CreatedAt
        && (track.Stream.LastAt < Start.CreatedAt
            || (track.Next == 1 && context.Now - Start.CreatedAt < context.PeerSettings.Broadcast.Repair.Window));
}

/// <summary>Where a new reader begins in streams that it has not read yet. A reader that resumes from a cursor uses the default.</summary>
/// <param name="Since">Earlier messages are skipped. Zero selects all retained messages.</param>
/// <param name="CreatedAt">The time at which the reader was requested.</param>
internal readonly record struct ReaderStart(Instant Since, Instant CreatedAt)
{
    /// <summary>Whether the subscriber has chosen no start. It then reads durable topics from their beginning.</summary>
    public bool IsDefault { get; init; }

    public Instant SinceFor(LogStream stream) => IsDefault && stream is DurableStream ? Instant.Zero : Since;
}
