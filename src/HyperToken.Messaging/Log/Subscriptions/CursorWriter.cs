using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Saves one subscription's cursor. Each position is saved with a limit: the highest sequence number that the subscription may deliver
/// before it saves again. After a crash, the messages between position and limit are therefore the only ones that may be delivered twice.
/// </summary>
internal sealed class CursorWriter(
    LogContext context, CursorKeepers keepers, CursorLineage lineage, LogReader reader, DeliveryWindow window, OpenGaps gaps,
    UnhandledMessages unhandled)
{
    /// <summary>
    /// The maximum number of failures that are saved with their cause, because a cursor goes to several nodes twice a second.
    /// </summary>
    private const int MaxCauses = 128;

    /// <summary>The maximum number of failures that are saved with their ids. The others are packed.</summary>
    private const int MaxPlainFailures = DeliveryWindow.MaxOpen + DeliveryWindow.MaxParked;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private (Cursor Cursor, LogPeer[] Keepers, Instant At)? _saved;
    private Cursor? _saving;
    private Instant _saveAt;
    private (long Saving, long Saved) _crashRecordsVersion;

    /// <inheritdoc cref="SubscriptionKey.IsTransient"/>
    public bool IsTransient { get; init; }

    public bool IsSaving => _saving is not null;

    /// <summary>Whether the last save has ended, and has succeeded.</summary>
    public bool IsSaved => !IsSaving && _saved is not null;

    public bool HasFailed { get; private set; }

    /// <summary>Whether the cursor was saved at least once in this run.</summary>
    public bool HasSavedOnce { get; private set; }

    /// <summary>The <see cref="CrashRecords.Version"/> in the saved cursor.</summary>
    public long SavedCrashRecords => _crashRecordsVersion.Saved;

    public Instant NextDeadline => IsSaving ? Instant.Never : _saveAt;

    private int FrameBytes => context.PeerSettings.Broadcast.MaxFramePayloadBytes;

    /// <summary>
    /// The reader's progress in each stream, including streams that the log has forgotten while a message is still parked.
    /// </summary>
    private IEnumerable<Track> Tracks =>
        reader.Tracks.Concat(window.All.Select(delivery => delivery.Track).Distinct()).DistinctBy(track => track.Stream.Id);

    /// <summary>Starts the next save without waiting for the interval.</summary>
    public void SaveSoon()
    {
        if (!HasFailed && !IsSaving)
            _saveAt = Instant.Zero;
    }

    /// <summary>Starts the next save immediately, even if the last one has failed or still waits for a keeper.</summary>
    public void RestartSave()
    {
        _saved = IsSaving ? null : _saved;
        _saving = null;
        HasFailed = false;
        _saveAt = Instant.Zero;
    }

    /// <summary>
    /// Forces the next save even if nothing has changed, because a keeper has another copy, and so may have rejected the last save.
    /// </summary>
    public void ForceNextSave() => _saved = null;

    /// <param name="isDelivering">Whether the subscription keeps delivering. Otherwise it releases the unused part of its limits.</param>
    public void Advance(bool isDelivering)
    {
        if (context.Now < NextDeadline)
            return;

        _saveAt = context.Now + Interval;
        var cursor = lineage.NextVersion(isRunning: isDelivering);
        var unconfirmed = window.All.ToLookup(delivery => delivery.Track);
        foreach (var track in Tracks)
        {
            // A lower limit applies immediately, and a higher one only when it is saved.
            var limit = track.Limit;
            var handedOut = unconfirmed[track].Where(each => each.IsInFlight || isDelivering).Select(each => each.Sequence);
            limit.RequestedUpTo = handedOut.Append(limit.UsedUpTo).Append(isDelivering ? Forecast(track) : 0).Max();
            limit.GrantedUpTo = Math.Min(limit.GrantedUpTo, limit.RequestedUpTo);
            cursor.Streams.Add(SavedTrack.Of(track, [.. unconfirmed[track]]));
        }

        _crashRecordsVersion.Saving = window.CrashRecords.Version;
        SavedTrack.Pack(cursor, maxPackedRanges: (2 * context.MaxDeferred) + context.MaxFailing);
        cursor.Gaps.Add(gaps.All.Select(gap => gap.ToSaved()));
        unhandled.SaveTo(cursor);
        Shorten(cursor);
        LogPeer[] currentKeepers = [.. keepers.CurrentKeepersOf(cursor.Name)];
        if (_saved is { } saved && HasSameContent(saved.Cursor, cursor) && saved.Keepers.SequenceEqual(currentKeepers)
            && !IsRefreshDue(saved.At, isDelivering))
        {
            _crashRecordsVersion.Saved = _crashRecordsVersion.Saving;
            return;
        }

        _saving = cursor;
        if (IsTransient)
            OnSaved(cursor, currentKeepers, isSaved: true);
        else
            keepers.Save(cursor, isSaved => OnSaved(cursor, currentKeepers, isSaved));
    }

    /// <summary>
    /// Keepers accept no cursor that is longer than a frame. So this drops the causes beyond <see cref="MaxCauses"/>, and packs failures.
    /// </summary>
    private void Shorten(Cursor cursor)
    {
        var failures = cursor.Streams.SelectMany(saved => saved.Failures).OrderBy(each => (each.Crashes == 0, !each.IsParked)).ToArray();
        if (failures.Length == 0)
            return;

        foreach (var failure in failures.Skip(MaxCauses))
            failure.Cause = "";

        var plain = ChoosePlain(cursor, failures);
        foreach (var saved in cursor.Streams)
            PackedFailures.Pack(saved, plain);
        if (plain.Count == failures.Length || cursor.CalculateSize() <= FrameBytes)
            return;

        var name = cursor.Name.Describe();
        context.Warn($"long cursor {name}", $"hypertoken.max-frame takes effect: the cursor of {name} has no room for "
            + $"{failures.Length - plain.Count} failed messages. A restart would retry them at once, as first attempts.");
        foreach (var saved in cursor.Streams)
            saved.PackedFailures.Clear();
    }

    /// <summary>
    /// Returns the first failures that have ids. If the cursor would exceed half a frame with those, returns only the ones of crashes and
    /// of parked messages, and drops their causes.
    /// </summary>
    private HashSet<CursorFailure> ChoosePlain(Cursor cursor, CursorFailure[] failures)
    {
        HashSet<CursorFailure> plain = new(failures.Where(each => each.Id != 0).Take(MaxPlainFailures), ReferenceEqualityComparer.Instance);
        if (cursor.CalculateSize() - failures.Where(each => !plain.Contains(each)).Sum(each => each.CalculateSize()) <= FrameBytes / 2)
            return plain;

        plain.RemoveWhere(each => !each.IsParked && each.Crashes == 0);
        foreach (var failure in plain)
            failure.Cause = "";

        return plain;
    }

    private static bool HasSameContent(Cursor one, Cursor other) =>
        one.Streams.Equals(other.Streams) && one.Gaps.Equals(other.Gaps)
            && one.HandledTypes.Equals(other.HandledTypes) && one.UnhandledTypes.Equals(other.UnhandledTypes)
            && (one.MarkUntil, one.IsRunning) == (other.MarkUntil, other.IsRunning);

    /// <summary>
    /// Whether to save an unchanged cursor again. Keepers retain a backlog only for a cursor that they have received recently.
    /// </summary>
    private bool IsRefreshDue(Instant savedAt, bool isDelivering) =>
        isDelivering && context.Now - savedAt > context.PeerSettings.Broadcast.Repair.Window / 4 && (reader.IsBehind || window.All.Any());

    /// <summary>Estimates how far the subscription will advance in one or two seconds, at its own pace and at the publisher's.</summary>
    private ulong Forecast(Track track)
    {
        var byReader = track.Next - 1 + Math.Max(track.Limit.RecentReads.At(context.Now), (ulong)context.Settings.SubscriberWindow);
        var byPublisher = track.Stream.Last + track.Stream.Arrivals.At(context.Now);
        return Math.Min(Math.Min(byReader, byPublisher), long.MaxValue);
    }

    private void OnSaved(Cursor cursor, LogPeer[] asked, bool isSaved)
    {
        if (!ReferenceEquals(cursor, _saving))
            return;

        _saved = isSaved ? (cursor, Array.FindAll(asked, keeper => !keeper.IsSilent), context.Now) : null;
        _saving = null;
        HasFailed = !isSaved;
        if (HasFailed)
            return;

        HasSavedOnce = true;
        _crashRecordsVersion.Saved = _crashRecordsVersion.Saving;
        foreach (var track in Tracks)
            track.Limit.GrantedUpTo = track.Limit.RequestedUpTo;
    }
}

/// <summary>How far a subscription may deliver in one stream.</summary>
internal sealed class DeliveryLimit
{
    /// <summary>The last message that a subscriber may have seen, apart from those that are in flight.</summary>
    public ulong UsedUpTo { get; private set; }

    public ulong GrantedUpTo { get; set; }

    /// <summary>The limit in the latest save. It becomes <see cref="GrantedUpTo"/> when that save succeeds.</summary>
    public ulong RequestedUpTo { get; set; }

    /// <summary>Counts the messages that the subscription has read.</summary>
    public RecentCount RecentReads { get; } = new();

    public void Use(ulong number) => UsedUpTo = Math.Max(UsedUpTo, number);
}
