namespace HyperToken.Overlay.Broadcast;

/// <summary>A peer's remaining capacity for its own broadcasts. The last message may exceed the remaining bytes.</summary>
internal readonly record struct PublishCapacity(int Messages, int Bytes)
{
    public static PublishCapacity None => default;

    public bool IsAvailable => Messages > 0 && Bytes > 0;

    public PublishCapacity Minus(int messages, int bytes) => new(Messages - messages, Bytes - bytes);

    public PublishCapacity AtMost(int messages) => this with { Messages = Math.Min(Messages, messages) };
}
