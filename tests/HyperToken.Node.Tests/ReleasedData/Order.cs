namespace HyperToken.Node.Tests.ReleasedData;

// The released log files name these types, with their namespace and assembly, so never rename or move them.
public record Order(int Number, string Item, decimal Price, DateTimeOffset At, Destination To);

public sealed record BinaryOrder(int Number, string Item, decimal Price, DateTimeOffset At, Destination To)
    : Order(Number, Item, Price, At, To), IBinary;

public sealed record Destination(string City, int Code);

/// <summary>Marks the messages that Hyperion serializes.</summary>
public interface IBinary;
