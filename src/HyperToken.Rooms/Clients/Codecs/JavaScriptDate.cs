using System.Buffers.Binary;
using System.Globalization;

namespace HyperToken.Rooms.Clients;

/// <summary>Converts points in time from MessagePack to the text that JavaScript writes in JSON.</summary>
internal static class JavaScriptDate
{
    /// <summary>The maximum length of a date in bytes.</summary>
    public const int MaxBytes = 27;

    /// <summary>The range of JavaScript dates: this many milliseconds before and after 1970.</summary>
    private const double MaxMilliseconds = 8.64e15;

    private const long MillisecondsPerDay = 86_400_000;

    /// <summary>Returns the milliseconds since 1970 of a MessagePack timestamp.</summary>
    /// <param name="timestamp">The timestamp, 4, 8 or 12 bytes.</param>
    public static double Milliseconds(ReadOnlySpan<byte> timestamp)
    {
        (double Seconds, double Nanoseconds) time = timestamp.Length switch
        {
            4 => (BinaryPrimitives.ReadUInt32BigEndian(timestamp), 0),
            8 => Split(BinaryPrimitives.ReadUInt64BigEndian(timestamp)),
            _ => (BinaryPrimitives.ReadInt64BigEndian(timestamp[4..]), BinaryPrimitives.ReadUInt32BigEndian(timestamp)),
        };
        return (time.Seconds * 1e3) + (time.Nanoseconds / 1e6);
    }

    /// <summary>Writes a date in ISO 8601 with milliseconds. Years beyond four digits get a sign and six digits.</summary>
    /// <param name="milliseconds">Milliseconds since 1970.</param>
    /// <param name="text">The buffer to write to, at least <see cref="MaxBytes"/> long.</param>
    /// <returns>The number of bytes written, or 0 if the date is outside JavaScript's range.</returns>
    public static int Write(double milliseconds, Span<byte> text)
    {
        // Written this way, the condition also catches NaN.
        if (!(Math.Abs(milliseconds) <= MaxMilliseconds))
            return 0;

        var (days, ofDay) = Math.DivRem((long)milliseconds, MillisecondsPerDay);
        if (ofDay < 0)
        {
            days--;
            ofDay += MillisecondsPerDay;
        }

        // The calendar repeats every 400 years, or 146,097 days. Shift the date into the range that .NET supports.
        var cycles = (long)Math.Floor(days / 146_097.0) - 1;
        var date = DateTime.UnixEpoch.AddDays(days - (cycles * 146_097)).AddMilliseconds(ofDay);
        var year = date.Year + (400 * cycles);
        var written = 0;
        if (year is >= 0 and <= 9999)
            year.TryFormat(text, out written, "0000", CultureInfo.InvariantCulture);
        else
            year.TryFormat(text, out written, "+000000;-000000", CultureInfo.InvariantCulture);

        date.TryFormat(text[written..], out var rest, "'-'MM'-'dd'T'HH':'mm':'ss'.'fff'Z'", CultureInfo.InvariantCulture);
        return written + rest;
    }

    /// <summary>Splits a timestamp: the lower 34 bits are seconds, the upper 30 bits nanoseconds.</summary>
    private static (double Seconds, double Nanoseconds) Split(ulong timestamp) =>
        (timestamp & 0x3_ffff_ffff, timestamp >> 34);
}
