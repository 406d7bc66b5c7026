using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>
/// Saves one subscription's cursor. Beside each position stands a lease: the subscription delivers no further until it has saved a
/// longer one. After a crash, the messages between position and lease are therefore the only ones that may come twice.
/// </summary>
internal sealed class CursorWriter(LogContext context, CursorKeepers keepers, Cursor found, LogReader reader, DeliveryWindow window, OpenGaps gaps)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Room for the saves of an earlier life beyond the one that was found, in case the clock was set back.</summary>
    private const ulong VersionsPerLife = 1UL << 16;

    private Dictionary<Track, Lease> _leases = [];

    // It begins at the time, so that this life also wins over one whose cursor it has not found.
    private ulong _version = Math.Max(found.Version + VersionsPerLife, (ulong)context.Now.Micros);
    private (Cursor Cursor, LogPeer[] Keepers)? _saved;
    private Cursor? _saving;
    private Instant _saveAt;

    /// <summary>
    /// The time up to which a group marks all messages. A dispatcher that did not stop in order may have been cut off, and may have
    /// saved longer leases on its own side.
    /// </summary>
    public Instant MarkUntil { get; } = new(Math.Min(found.MarkUntil, context.Now.Micros));

    public bool IsSaving => _saving is not null;

    /// <summary>Whether the last save has ended, and has succeeded.</summary>
    public bool IsSaved => !IsSaving && _saved is not null;

    public bool HasFailed { get; private set; }

    /// <summary>Whether the cursor was saved at least once in this life.</summary>
    public bool HasBegun { get; private set; }

    public Instant NextDeadline => IsSaving ? Instant.Never : _saveAt;

    public Lease LeaseOf(Track track) => _leases.GetValueOrDefault(track) ?? (_leases[track] = new Lease());

    /// <summary>Has the next save begin without the usual pause.</summary>
    public void Hurry()
    {
        if (!HasFailed && !IsSaving)
            _saveAt = Instant.Zero;
    }

    /// <summary>Has the next save begin at once, even if the last one has failed or still waits for a keeper.</summary>
    public void Overtake() => (_saved, _saving, HasFailed, _saveAt) = (IsSaving ? null : _saved, null, false, Instant.Zero);

    /// <param name="wantsMore">Whether the subscription goes on delivering. Otherwise it gives back the unused part of its leases.</param>
    public void Advance(bool wantsMore)
    {
        if (context.Now < NextDeadline)
            return;

        _saveAt = context.Now + Interval;
        _leases = reader.Tracks.ToDictionary(track => track, LeaseOf);
        var cursor = new Cursor { Name = found.Name, Version = ++_version, Since = found.Since, Created = found.Created, Saved = context.Now.Micros };
        if (found.Name.IsGroup)
        {
            // After a partition with two dispatchers, the one that goes on has to win.
            cursor.Version = _version = Math.Max(_version, (ulong)context.Now.Micros);
            cursor.MarkUntil = wantsMore ? long.MaxValue : MarkUntil.Micros;
        }

        var confirmed = window.ConfirmedPositions();
        foreach (var (track, lease) in _leases)
        {
            // A shorter lease holds from now on, and a longer one only when it is saved.
            lease.Asked = Math.Max(lease.Used, wantsMore ? Forecast(track, lease) : 0);
            lease.Granted = Math.Min(lease.Granted, lease.Asked);
            var (read, skipped) = confirmed.GetValueOrDefault(track, track.Position);
            cursor.Streams.Add(new CursorStream
            {
                Stream = track.Stream.Id.ToBytes(),
                Read = read,
                Skipped = skipped,
                Lease = lease.Asked,
                IsSigned = track.Stream.IsSigned == true,
            });
        }

        cursor.Gaps.Add(gaps.All.Select(gap => gap.ToSaved()));
        LogPeer[] current = [.. keepers.CurrentOf(found.Name)];
        if (_saved is { } saved && SaysTheSame(saved.Cursor, cursor) && saved.Keepers.SequenceEqual(current))
            return;

        _saving = cursor;
        keepers.Save(cursor, isSaved => OnSaved(cursor, current, isSaved));
    }

    private static bool SaysTheSame(Cursor one, Cursor other) => one.Streams.Equals(other.Streams) && one.Gaps.Equals(other.Gaps) && one.MarkUntil == other.MarkUntil;

    /// <summary>Returns how far the subscription may come in one or two seconds, at its own pace and at the publisher's.</summary>
    private ulong Forecast(Track track, Lease lease)
    {
        var byReader = track.Next - 1 + Math.Max(lease.Progress.At(context.Now), (ulong)context.Settings.MaxUnconfirmed);
        var byPublisher = track.Stream.Last + track.Stream.Arrivals.At(context.Now);
        return Math.Min(Math.Min(byReader, byPublisher), long.MaxValue);
    }

    private void OnSaved(Cursor cursor, LogPeer[] asked, bool isSaved)
    {
        if (!ReferenceEquals(cursor, _saving))
            return;

        _saved = isSaved ? (cursor, Array.FindAll(asked, keeper => !keeper.IsSilent)) : null;
        (_saving, HasFailed) = (null, !isSaved);
        if (HasFailed)
            return;

        HasBegun = true;
        foreach (var lease in _leases.Values)
            lease.Granted = lease.Asked;
    }
}

/// <summary>How far a subscription may deliver in one stream.</summary>
internal sealed class Lease
{
    /// <summary>The last message that this life or an earlier one may have delivered.</summary>
    public ulong Used { get; set; }

    public ulong Granted { get; set; }

    /// <summary>The lease in the latest save.</summary>
    public ulong Asked { get; set; }

    /// <summary>Counts the messages that the subscription has passed.</summary>
    public RecentCount Progress { get; } = new();
}
