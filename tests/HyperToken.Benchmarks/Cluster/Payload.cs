using System.Buffers.Binary;

namespace HyperToken.Benchmarks.Cluster;

/// <summary>A kind of message. Its type determines the serializer, so DistributedPubSub and HyperToken use the same one.</summary>
/// <param name="Label">The text that identifies its rows in the results.</param>
/// <param name="Create">Makes the message with a given number.</param>
internal sealed record Payload(string Label, Func<int, object> Create)
{
    private static readonly Guid Id = Guid.NewGuid();
    private static readonly Line[] Lines = [new("green tea", 2, 4.5m), new("teapot", 1, 29.9m), new("cup", 4, 6.25m)];

    public static readonly Payload Json = new(
        ", a record with JSON", number => new JsonOrder(number, Id, "Ada Lovelace", DateTimeOffset.UtcNow, Lines));
    public static readonly Payload Hyperion = new(
        ", a record with Hyperion", number => new HyperionOrder(number, Id, "Ada Lovelace", DateTimeOffset.UtcNow, Lines));

    public static Payload Bytes(int length) => new("", number =>
    {
        var message = new byte[length];
        BinaryPrimitives.WriteInt32LittleEndian(message, number);
        return message;
    });

    public static int NumberOf(object message) =>
        message is Order order ? order.Number : BinaryPrimitives.ReadInt32LittleEndian((byte[])message);

    /// <summary>A typical record.</summary>
    internal abstract record Order(int Number, Guid Id, string Customer, DateTimeOffset Placed, Line[] Lines);

    internal sealed record Line(string Article, int Count, decimal Price);

    internal sealed record JsonOrder(int Number, Guid Id, string Customer, DateTimeOffset Placed, Line[] Lines)
        : Order(Number, Id, Customer, Placed, Lines);

    internal sealed record HyperionOrder(int Number, Guid Id, string Customer, DateTimeOffset Placed, Line[] Lines)
        : Order(Number, Id, Customer, Placed, Lines);
}
