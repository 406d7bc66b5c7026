using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Packs a cursor's failures into three to seven bytes each, instead of thirty. A packed failure keeps its attempts, whether it is parked,
/// and the second in which its delay ends.
/// </summary>
internal static class PackedFailures
{
    private const long Parked = 1;
    private const long MayBeOutage = 2;
    private const int FlagBits = 2;
    private const int NumbersEach = 3;
    private const long MicrosPerSecond = 1_000_000;

    /// <summary>Packs the failures of a stream that are not to stay plain. Call it once for a stream.</summary>
    public static void Pack(CursorStream saved, IReadOnlySet<CursorFailure> plain)
    {
        var byPlainness = saved.Failures.ToLookup(plain.Contains);
        saved.Failures.Clear();
        saved.Failures.Add(byPlainness[true]);
        long lastNumber = 0;
        long lastDue = 0;
        foreach (var failure in byPlainness[false].OrderBy(each => each.Number))
        {
            var due = failure.IsParked ? lastDue : DueSecondOf(failure);
            var flags = (failure.IsParked ? Parked : 0) | (failure.MayBeOutage ? MayBeOutage : 0);
            saved.PackedFailures.Add((long)failure.Number - lastNumber);
            saved.PackedFailures.Add(((long)failure.Attempts << FlagBits) | flags);
            saved.PackedFailures.Add(due - lastDue);
            lastNumber = (long)failure.Number;
            lastDue = due;
        }
    }

    /// <summary>Returns the packed failures of a stream with their messages' numbers. They have neither ids nor causes.</summary>
    /// <param name="saved">The stream's part of a cursor.</param>
    /// <param name="savedAt">The time of the save. A clock that is set back cannot make a delay longer than it was then.</param>
    public static IEnumerable<(ulong Number, Failure Failure)> Unpack(CursorStream saved, Instant savedAt)
    {
        var packed = saved.PackedFailures;
        long number = 0;
        long due = 0;
        for (var i = 0; i + NumbersEach <= packed.Count; i += NumbersEach)
        {
            number += packed[i];
            due += packed[i + 2];
            var state = packed[i + 1];
            var attempts = (int)Math.Clamp(state >> FlagBits, 0, (int.MaxValue / 2) - 1);
            var micros = Math.Clamp(((double)due * MicrosPerSecond) - savedAt.Micros, 0, Failure.MaxRetryDelay.TotalMicroseconds);
            var failure = new Failure(Id: 0, attempts, Cause: "", savedAt, TimeSpan.FromMicroseconds(micros), (state & Parked) != 0)
            {
                MayBeOutage = (state & MayBeOutage) != 0,
            };
            yield return ((ulong)number, failure);
        }
    }

    /// <summary>Rounds up, so that no retry comes early.</summary>
    private static long DueSecondOf(CursorFailure failure) =>
        (failure.At + (failure.PauseMillis * 1000L) + MicrosPerSecond - 1) / MicrosPerSecond;
}
