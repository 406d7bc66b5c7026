namespace HyperToken.Overlay;

/// <summary>
/// A point in time in whole microseconds since an origin that the host chooses. The protocol never reads a clock: hosts pass
/// the time with every input that needs it.
/// </summary>
/// <param name="Micros">Microseconds since the host's origin, at least 0.</param>
public readonly record struct Instant(long Micros) : IComparable<Instant>
{
    /// <summary>The host's time origin.</summary>
    public static readonly Instant Zero = new(0);

    /// <summary>Later than any time a host can reach. It stands for "no deadline".</summary>
    public static readonly Instant Never = new(long.MaxValue);

    /// <summary>Adds a span. <see cref="Never"/> stays the same.</summary>
    public static Instant operator +(Instant instant, TimeSpan span) =>
        instant == Never ? Never : new Instant(instant.Micros + (span.Ticks / TimeSpan.TicksPerMicrosecond));

    /// <summary>Subtracts a span. <see cref="Never"/> stays the same.</summary>
    public static Instant operator -(Instant instant, TimeSpan span) => instant + span.Negate();

    /// <summary>
    /// Returns the span from <paramref name="right"/> to <paramref name="left"/>, or <see cref="TimeSpan.MaxValue"/> if
    /// <paramref name="left"/> is <see cref="Never"/>.
    /// </summary>
    public static TimeSpan operator -(Instant left, Instant right) =>
        left == Never ? TimeSpan.MaxValue : TimeSpan.FromTicks((left.Micros - right.Micros) * TimeSpan.TicksPerMicrosecond);

    /// <summary>Whether the left instant is earlier.</summary>
    public static bool operator <(Instant left, Instant right) => left.Micros < right.Micros;

    /// <summary>Whether the left instant is later.</summary>
    public static bool operator >(Instant left, Instant right) => left.Micros > right.Micros;

    /// <summary>Whether the left instant is earlier or the same.</summary>
    public static bool operator <=(Instant left, Instant right) => left.Micros <= right.Micros;

    /// <summary>Whether the left instant is later or the same.</summary>
    public static bool operator >=(Instant left, Instant right) => left.Micros >= right.Micros;

    /// <summary>The earlier of two instants.</summary>
    public static Instant Min(Instant left, Instant right) => left < right ? left : right;

    /// <summary>The later of two instants.</summary>
    internal static Instant Max(Instant left, Instant right) => left > right ? left : right;

    /// <summary>Converts the instant to a date, given the date of the host's time origin.</summary>
    internal DateTimeOffset ToDate(DateTimeOffset origin) => origin + (this - Zero);

    /// <summary>The earliest of several instants, or <see cref="Never"/> if there are none.</summary>
    internal static Instant EarliestOf(params ReadOnlySpan<Instant> instants)
    {
        var earliest = Never;
        foreach (var instant in instants)
            earliest = Min(earliest, instant);

        return earliest;
    }

    /// <summary>The earliest deadline of several items, or <see cref="Never"/> if there are none.</summary>
    internal static Instant EarliestOf<TItem>(IReadOnlyCollection<TItem> items, Func<TItem, Instant> deadline) =>
        items.Count == 0 ? Never : items.Min(deadline);

    /// <inheritdoc />
    public int CompareTo(Instant other) => Micros.CompareTo(other.Micros);
}
