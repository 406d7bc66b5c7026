using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The stamps that a room's state has had. Each write is stamped above all that its author knows, so they work as positions.
/// </summary>
/// <param name="First">The lowest stamp, or 0 if there has been none.</param>
/// <param name="Last">The highest stamp.</param>
/// <param name="Forgotten">The highest stamp of a tombstone that had to make room.</param>
internal readonly record struct StampRange(double First, double Last, double Forgotten)
{
    public static StampRange Of(StateStamps? stamps) =>
        stamps is { First: > 0 } && double.IsFinite(stamps.First + stamps.Last + stamps.Forgotten)
            ? new StampRange(stamps.First, stamps.Last, stamps.Forgotten)
            : default;

    public StateStamps ToMessage() => new() { First = First, Last = Last, Forgotten = Forgotten };

    public StampRange Union(StampRange other) => First == 0 ? other
        : other.First == 0 ? this
        : new StampRange(Math.Min(First, other.First), Math.Max(Last, other.Last), Math.Max(Forgotten, other.Forgotten));

    /// <summary>Whether the state has no write beyond those that have expired. Provisional writes do not count.</summary>
    public bool EndsWithin(RoomEnd expiry) => expiry.FirstStamp <= Last && Last < Math.Floor(expiry.LastStamp) + 1;

    /// <summary>Whether the state is an earlier copy of another, so old that merging it could bring deleted keys back.</summary>
    public bool IsSupersededBy(StampRange other) => other.First <= Last && Last < other.Forgotten;
}
