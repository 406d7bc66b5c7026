namespace HyperToken.Benchmarks.Orders;

/// <summary>The message. Its stamp is the time at which it was published, or 0 if its delay is not measured.</summary>
internal sealed record Order(Guid Id, string Customer, DateTimeOffset PlacedAt, Line[] Lines, long Stamp);

internal sealed record Line(string Item, int Count, decimal Price);
