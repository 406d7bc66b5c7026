using Akka.Actor;

namespace HyperToken.Clustering.Tests.Serializers;

internal interface IShopEvent;

internal sealed record Note(object? Content) : IShopEvent;

internal sealed record Envelope<T>(T Content) : IShopEvent;

internal sealed record Order(IReadOnlyList<Line> Lines, Payment? Payment = null, DayOfWeek? Day = null, IActorRef? ReplyTo = null)
    : IShopEvent;

internal readonly record struct Line(string Article, decimal Price);

internal abstract record Payment(decimal Amount);

internal sealed record Card(decimal Amount, string Holder) : Payment(Amount);

/// <summary>Declares fields that must not put anything on the list.</summary>
internal sealed record Risky(Action? Code = null, Type? Type = null, FileInfo? File = null, ICloneable? Any = null) : IShopEvent;

internal sealed record Price1(string Share, Line Line) : IShopEvent;

/// <summary>The next version of <see cref="Price1"/>.</summary>
internal sealed record Price2(string? Currency, Trend Trend, Line? Earlier, string Share, Line Line) : IShopEvent;

/// <summary>A version of <see cref="Price1"/> that has changed the type of a field.</summary>
internal sealed record Price3(int Share) : IShopEvent;

/// <summary>A base class without the marker.</summary>
internal record Parcel(int Grams);

internal sealed record Express(int Grams) : Parcel(Grams), IShopEvent;

internal sealed record Insured(int Grams) : Parcel(Grams), IShopEvent;

internal sealed record Crate<T>(int Grams) : Parcel(Grams), IShopEvent;

internal enum Trend
{
    Steady,
    Rising,
}

internal sealed class Stranger : ICloneable
{
    public object Clone() => this;
}
