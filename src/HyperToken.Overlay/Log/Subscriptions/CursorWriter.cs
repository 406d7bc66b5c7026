using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>
/// Saves one subscription's cursor. Beside each position stands a lease: the subscription delivers no further until it has saved a
/// longer one. After a crash, the messages between position and lease are therefore the only ones that may come twice.
/// </summary>
internal sealed class CursorWriter(
    LogContext context, CursorKeepers keepers, CursorLineage lineage, LogReader reader, DeliveryWindow window, OpenGaps gaps)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private (Cursor Cursor, LogPeer[] Keepers, Instant At)? _saved;
    private Cursor? _saving;
    private Instant _saveAt;

    public bool IsSaving => _saving is not null;

    /// <summary>Whether the last save has ended, and has succeeded.</summary>
    public bool IsSaved => !IsSaving && _saved is not null;

    public bool HasFailed { get; private set; }

    /// <summary>Whether the cursor was saved at least once in this life.</summary>
    public bool HasBegun { get; private set; }

    public Instant NextDeadline => IsSaving ? Instant.Never : _saveAt;

    /// <summary>Has the next save begin without the usual pause.</summary>
    public void Hurry()
    {
        if (!HasFailed && !IsSaving)
            _saveAt = Instant.Zero;
    }

    /// <summary>Has the next save begin at once, even if the last one has failed or still waits for a keeper.</summary>
    public void Overtake() => (_saved, _saving, HasFailed, _saveAt) = (IsSaving ? null : _saved, null, false, Instant.Zero);

    /// <summary>Has the next save happen even if it says the same, because a keeper has refused the last one.</summary>
    public void Repeat() => _saved = null;

    /// <param name="wantsMore">Whether the subscription goes on delivering. Otherwise it gives back the unused part of its leases.</param>
    public void Advance(bool wantsMore)
    {
        if (context.Now < NextDeadline)
            return;

        _saveAt = context.Now + Interval;
        var cursor = lineage.NextVersion(isRunning: wantsMore);
        var unconfirmed = window.Unconfirmed.ToLookup(delivery => delivery.Track, delivery => delivery.Before);
        foreach (var track in reader.Tracks)
        {
            // A shorter lease holds from now on, and a longer one only when it is saved.
            var lease = track.Lease;
            lease.Asked = Math.Max(lease.Used, wantsMore ? Forecast(track) : 0);
            lease.Granted = Math.Min(lease.Granted, lease.Asked);
            cursor.Streams.Add(Describe(track, unconfirmed[track]));
        }

        cursor.Gaps.Add(gaps.All.Select(gap => gap.ToSaved()));
        LogPeer[] current = [.. keepers.CurrentOf(cursor.Name)];
        if (_saved is { } saved && SaysTheSame(saved.Cursor, cursor) && saved.Keepers.SequenceEqual(current)
            && !IsReminderDue(saved.At, wantsMore))
            return;

        _saving = cursor;
        keepers.Save(cursor, isSaved => OnSaved(cursor, current, isSaved));
    }

    private static CursorStream Describe(Track track, IEnumerable<Position> unconfirmed)
    {
        var (read, skipped) = unconfirmed.Append(track.Position).MinBy(position => position.Next);
        var (from, to) = track.Resume ?? default;
        return new CursorStream
        {
            Stream = track.Stream.Id.ToBytes(),
            Read = read,
            Skipped = skipped,
            Lease = track.Lease.Asked,
            IsSigned = track.Stream.IsSigned == true,
            Start = track.Start,
            ResumeAfter = from,
            ResumeTo = unconfirmed.Where(position => position.Next > from).Append(to).Min(position => position.Next) - 1,
            AwaitsEnd = track.AwaitsEnd,
        };
    }

    private static bool SaysTheSame(Cursor one, Cursor other) =>
        one.Streams.Equals(other.Streams) && one.Gaps.Equals(other.Gaps)
            && (one.MarkUntil, one.IsRunning) == (other.MarkUntil, other.IsRunning);

    /// <summary>Keepers hold a backlog only for a cursor that they have got lately.</summary>
    private bool IsReminderDue(Instant savedAt, bool wantsMore) =>
        wantsMore && context.Now - savedAt > context.Peer.Broadcast.Repair.Window / 4 && (reader.IsBehind || window.Unconfirmed.Any());

    /// <summary>Returns how far the subscription may come in one or two seconds, at its own pace and at the publisher's.</summary>
    private ulong Forecast(Track track)
    {
        var byReader = track.Next - 1 + Math.Max(track.Lease.Progress.At(context.Now), (ulong)context.Settings.MaxUnconfirmed);
        var byPublisher = track.Stream.Last + track.Stream.Arrivals.At(context.Now);
        return Math.Min(Math.Min(byReader, byPublisher), long.MaxValue);
    }

    private void OnSaved(Cursor cursor, LogPeer[] asked, bool isSaved)
    {
        if (!ReferenceEquals(cursor, _saving))
            return;

        _saved = isSaved ? (cursor, Array.FindAll(asked, keeper => !keeper.IsSilent), context.Now) : null;
        (_saving, HasFailed) = (null, !isSaved);
        if (HasFailed)
            return;

        HasBegun = true;
        foreach (var track in reader.Tracks)
            track.Lease.Granted = track.Lease.Asked;
    }
}

/// <summary>How far a subscription may deliver in one stream.</summary>
internal sealed class Lease
{
    /// <summary>The last message that this life or an earlier one may have delivered.</summary>
    public ulong Used { get; private set; }

    public ulong Granted { get; set; }

    /// <summary>The lease in the latest save.</summary>
    public ulong Asked { get; set; }

    /// <summary>Counts the messages that the subscription has passed.</summary>
    public RecentCount Progress { get; } = new();

    public void Use(ulong number) => Used = Math.Max(Used, number);
}
