using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Shows a subscription's unreadable messages to operators as parked ones. The tracks have all their numbers, and only the first few are
/// kept here, so that any number of them never stalls the subscription.
/// </summary>
internal sealed class UnreadableMessages
{
    public const string Cause = "Its class is missing here, or has changed. If each service declares its own, give both one [StableName].";

    private const int MaxListed = 100, MaxListedBytes = 4 << 20;

    private readonly List<Delivery> _listed = [];

    public IEnumerable<Delivery> Listed => _listed.Where(IsUnreadable);

    public static long CountIn(IEnumerable<Track> tracks) => tracks.Where(each => !each.Unreadable.IsEmpty).Sum(each => Of(each).Count);

    public void Add(Delivery delivery, Instant now)
    {
        _listed.RemoveAll(each => !IsUnreadable(each));
        delivery.Failure = new Failure(delivery.Stamp.Id, Attempts: 1, Cause, now, RetryDelay: TimeSpan.Zero, IsParked: true);
        if (_listed.Count < MaxListed && _listed.Sum(each => each.Bytes) < MaxListedBytes)
            _listed.Add(delivery);
    }

    public void Clear() => _listed.Clear();

    /// <summary>Retries or skips one message, or all. Returns the number of messages affected.</summary>
    public long RetryOrSkip(LogReader reader, ulong? id, bool isRetry)
    {
        (Track Track, RangeSet Numbers)[] chosen = id is null
            ? [.. reader.Tracks.Select(track => (track, Of(track)))]
            : [.. Listed.Where(each => each.Stamp.Id == id)
                .Select(each => (each.Track, each.Track.Unreadable.Between(each.Sequence, each.Sequence)))];
        _listed.RemoveAll(each => id is null || each.Stamp.Id == id);
        foreach (var (track, numbers) in chosen.Where(each => !each.Numbers.IsEmpty))
        {
            if (isRetry)
                reader.ReadAgain(track, numbers);
            else
                track.Unreadable.Remove(numbers);
        }

        return chosen.Sum(each => each.Numbers.Count);
    }

    private static bool IsUnreadable(Delivery each) => each.Track.Unreadable.Contains(each.Sequence, each.Sequence);

    /// <summary>Those ahead of the reader are being retried.</summary>
    private static RangeSet Of(Track track) => track.Unreadable.Between(1, track.Next - 1).Except(track.Lost);
}
