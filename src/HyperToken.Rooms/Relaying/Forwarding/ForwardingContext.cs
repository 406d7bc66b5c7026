using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>The numbers, limits and counters that every <see cref="ForwardingTree"/> of a relay shares.</summary>
internal sealed class ForwardingContext(RoomSettings settings, RelayCounters counters)
{
    private const int LagCeilingBytes = 4 << 20;
    private const int MaxRetainedBytes = 32 << 20;
    private const int MaxDetailLength = 200;

    private long _lastNumber;

    public RelayCounters Counters => counters;

    /// <summary>
    /// How many bytes of <see cref="RoomNews"/> a page may fall behind while it waits for its parent. If the relay dies meanwhile, the page
    /// needs these bytes from another relay's history. So the lag is at most half of the history; the rest covers broadcasts during the
    /// reconnection.
    /// </summary>
    public int MaxLagBytes { get; } = Math.Min(settings.HistoryBytes / 2, LagCeilingBytes);

    /// <summary>The total size of the payloads that are retained for repair.</summary>
    public long RetainedBytes { get; set; }

    /// <summary>Lets the relay's actor log a failed link, with the error text from the child's browser.</summary>
    public Action<PageLink, PageLinkFailure, string>? OnFailure { get; set; }

    public bool CanRetain(int length) => length <= MaxLagBytes && RetainedBytes + length <= settings.Memory.Scale(MaxRetainedBytes);

    /// <summary>Counts and logs a failure. The detail is untrusted, so it is cut to one short line.</summary>
    public void NoteFailure(PageLink link, PageLinkFailure cause, string detail)
    {
        counters.CountLinkFailure(cause);
        OnFailure?.Invoke(link, cause, string.Concat(detail.Take(MaxDetailLength).Where(character => char.IsBetween(character, ' ', '~'))));
    }

    /// <summary>
    /// Numbers a link or a payload. Numbers are never reused, so a late report from a page's previous room has no effect.
    /// </summary>
    public long NextNumber() => ++_lastNumber;
}
