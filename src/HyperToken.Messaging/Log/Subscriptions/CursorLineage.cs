using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Positions a reader at its cursor, and merges copies of the cursor that are found later. A lineage is the series of versions saved since
/// a subscription started without a cursor. A copy of an earlier lineage shows that the subscription started afresh by mistake. The reader
/// then replays only the messages that it skipped at its start.
/// </summary>
internal sealed class CursorLineage
{
    /// <summary>A margin for versions that an earlier run saved after the copy that was found, in case the clock was set back.</summary>
    private const ulong VersionsPerRun = 1UL << 16;

    private readonly LogContext _context;
    private readonly StreamCatalog _catalog;
    private readonly LogReader _reader;

    /// <summary>The fields of the cursor that belong to no stream.</summary>
    private readonly Cursor _head;
    private readonly bool _isCreatedHere;
    private readonly ulong _firstVersion;

    /// <summary>The latest known version that an earlier run saved in this lineage.</summary>
    private ulong _earlierVersion;

    /// <param name="context">The log's context.</param>
    /// <param name="catalog">The streams.</param>
    /// <param name="reader">The subscription's reader, which has not read anything yet.</param>
    /// <param name="search">The search for the cursor, which has enough responses for the subscription to begin.</param>
    /// <param name="found">Its best copy, or null to begin a new lineage at the reader's start.</param>
    public CursorLineage(LogContext context, StreamCatalog catalog, LogReader reader, CursorSearch search, Cursor? found)
    {
        _context = context;
        _catalog = catalog;
        _reader = reader;
        _isCreatedHere = found is null;
        _head = new Cursor
        {
            Name = search.Name,
            Generation = found?.Generation ?? 0,
            Since = found is { IsDeleted: false } ? found.Since : reader.Start.Since.Micros,
            Created = found?.Created ?? reader.Start.CreatedAt.Micros,
            Absorbed = { found?.Absorbed ?? [] },
            MayHaveLostEarlier = found?.MayHaveLostEarlier ?? !search.IsConclusive,
            HasStarts = true, // Identifies the current cursor format.
        };

        // The version starts at the current time, so that this run also supersedes a run whose last save was not found.
        _earlierVersion = found?.Version ?? 0;
        _firstVersion = _head.Version = Math.Max(_earlierVersion + VersionsPerRun, (ulong)context.Now.Micros);
        if (found is null or { IsDeleted: true })
            return;

        foreach (var saved in found.Streams)
            SavedTrack.Restore(FollowSavedStream(saved, found), saved, found);

        MergeDuplicateMarks(found);
    }

    /// <summary>
    /// Messages up to this time are marked as possible duplicates, because an earlier run may have delivered beyond the limits in the
    /// cursor that was found (see <see cref="DeliveryLimit"/>).
    /// </summary>
    public Instant MarkDuplicatesUntil { get; private set; }

    /// <summary>Whether an earlier cursor may be lost. Stays true only for as long as that cursor's messages would be retained.</summary>
    public bool MayHaveLostCursor => _head.MayHaveLostEarlier && _context.Now < new Instant(_head.Created) + _context.Settings.KeepFor;

    public uint Generation => _head.Generation;

    public CursorHead Head => new() { Version = _head.Version, Created = _head.Created, Generation = _head.Generation };

    /// <summary>Returns the next version of the cursor, without its streams and gaps.</summary>
    public Cursor NextVersion(bool isRunning)
    {
        // After a partition with two dispatchers, the surviving dispatcher has to win.
        _head.Version = Math.Max(_head.Version + 1, _head.Name.IsGroup ? (ulong)_context.Now.Micros : 0);
        var cursor = _head.Clone();
        cursor.Saved = _context.Now.Micros;
        cursor.IsRunning = isRunning;
        cursor.ForgottenUntil = _reader.ForgottenUntil.Micros;

        // A dispatcher that has not stopped gracefully may be partitioned, and may save higher limits on its side of the partition.
        cursor.MarkUntil = !cursor.Name.IsGroup ? 0 : isRunning ? long.MaxValue : MarkDuplicatesUntil.Micros;
        return cursor;
    }

    /// <summary>Whether a copy results from an operator's command that this run has not applied yet.</summary>
    public bool IsSupersededBy(Cursor other) =>
        other.Generation > _head.Generation && (other.Created != _head.Created || other.Version > _earlierVersion);

    /// <summary>Whether a copy contains information that this run lacks.</summary>
    public bool HasNewInformation(Cursor other) => other.Created == _head.Created
        ? other.Version > _head.Version || (other.Version > _earlierVersion && other.Version <= _firstVersion)
        : !_head.Absorbed.Contains(other.Created);

    /// <summary>
    /// Merges a copy for which <see cref="HasNewInformation"/> is true. Returns true if it is of an earlier lineage that no operator's
    /// command has overruled. The reader is then rewound.
    /// </summary>
    public bool Merge(Cursor other)
    {
        var saved = other.Streams.ToDictionary(each => FollowSavedStream(each, other));
        _head.Version = Math.Min(Math.Max(_head.Version, other.Version), long.MaxValue - VersionsPerRun);
        foreach (var (track, theirs) in saved)
            track.Limit.Use(Math.Max(theirs.DeliveryLimit, theirs.Read));

        foreach (var track in _reader.Tracks)
            track.Unseen = new RangeSet();

        MergeDuplicateMarks(other);
        var isOverruled = other.Generation < _head.Generation || other.IsDeleted;
        foreach (var (track, theirs) in saved.Where(each => !isOverruled && each.Key.Stream is DurableStream))
            track.SkipAhead(SavedTrack.SettledOf(theirs, other));

        _head.Generation = Math.Max(_head.Generation, other.Generation);
        if (other.Created == _head.Created)
        {
            _earlierVersion = Math.Min(other.Version, _firstVersion);
            return false;
        }

        long[] merged = [.. _head.Absorbed.Union(other.Absorbed).Append(other.Created).Distinct().TakeLast(LogFrame.MaxMergedLineages)];
        _head.Absorbed.Clear();
        _head.Absorbed.Add(merged);

        // Mistaking an earlier lineage for a later one would skip messages, so the other lineage counts as later only if both its
        // creation time and one of its starting positions are later.
        if (isOverruled || (!_isCreatedHere && other.Created > _head.Created && saved.Any(each => each.Value.Start > each.Key.StartsAfter)))
            return false;

        _reader.ForgetStart();
        _head.Since = Math.Min(_head.Since, other.Since);
        _head.MayHaveLostEarlier = false;
        foreach (var track in _reader.Tracks.Where(each => each is not { Stream: DurableStream, StartsAfter: 0 }).ToArray())
            Rewind(track, saved.GetValueOrDefault(track) ?? new CursorStream());

        return true;
    }

    /// <summary>
    /// Goes back to the broadcasts that this subscription has skipped at its start, and that a possible predecessor had not read. It has
    /// skipped none of a durable topic. Returns true if there were any.
    /// </summary>
    public bool ReplayUnreadBy(Cursor predecessor)
    {
        var saved = predecessor.Streams.ToDictionary(each => each.Stream.ToStreamId());
        var skipped = _reader.Tracks.Where(track => track.Stream is not DurableStream)
            .Select(track => (Track: track, Earlier: saved.GetValueOrDefault(track.Stream.Id) ?? new CursorStream()))
            .Where(each => new Position(each.Earlier.Read, each.Earlier.Skipped).Next <= each.Track.StartsAfter).ToArray();
        if (skipped is [] || predecessor.IsRewound)
            return false;

        _reader.ForgetStart();
        _head.MayHaveLostEarlier = false;
        foreach (var (track, earlier) in skipped)
            Rewind(track, earlier);

        return true;
    }

    private void Rewind(Track track, CursorStream earlier)
    {
        var position = new Position(earlier.Read, earlier.Skipped);
        var isUntouched = track is { Position.LastRead: 0, ConfirmedAhead.IsEmpty: true }
            && track.Position.LastSkipped == track.StartsAfter;
        track.AwaitsEnd |= earlier.AwaitsEnd;
        if (!isUntouched && position.Next > track.StartsAfter)
        {
            track.StartsAfter = Math.Min(track.StartsAfter, earlier.Start);
            return;
        }

        // The earlier lineage may have delivered more than its copy records, so replayed messages are marked as possible duplicates.
        track.Limit.Use(track.StartsAfter);
        track.ConfirmedAhead.Add(track.StartsAfter + 1, track.Position.LastRead);
        track.StartsAfter = earlier.Start;
        track.Seek(position);
        _reader.Follow(track.Stream);
    }

    private void MergeDuplicateMarks(Cursor cursor)
    {
        MarkDuplicatesUntil = Instant.Max(MarkDuplicatesUntil, new Instant(Math.Min(cursor.MarkUntil, _context.Now.Micros)));
        _reader.ForgottenUntil = Instant.Max(_reader.ForgottenUntil, new Instant(Math.Min(cursor.ForgottenUntil, _context.Now.Micros)));

        // The maximum means that the cursor's limits do not hold, so any known message may have been delivered.
        foreach (var track in cursor.MarkUntil == long.MaxValue ? _reader.Tracks : [])
            track.Limit.Use(track.Stream.Last);
    }

    private Track FollowSavedStream(CursorStream saved, Cursor cursor)
    {
        var id = saved.Stream.ToStreamId();
        var savedAt = new Instant(Math.Min(cursor.Saved, _context.Now.Micros));
        var stream = saved.DurableTopic.Length > 0 ? _catalog.GetDurable(id, saved.DurableTopic)
            : saved.IsSigned ? _catalog.GetSigned(id)
            : _catalog.Get(id);
        var isNewToCatalog = stream.Version == 0;
        if (stream is not DurableStream { IsOwn: true } && (stream.Last < saved.Read || isNewToCatalog))
            _catalog.Extend(stream, new TimestampedSequence(saved.Read, savedAt), _context.Now + _context.Settings.RememberStreamsFor);

        var track = _reader.Follow(stream);
        track.PositionTime = savedAt;
        return track;
    }
}
