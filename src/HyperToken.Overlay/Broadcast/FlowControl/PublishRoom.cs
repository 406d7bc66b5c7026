namespace HyperToken.Overlay.Broadcast;

/// <summary>A peer's remaining capacity for its own broadcasts. The last message may exceed the remaining bytes.</summary>
internal readonly record struct PublishRoom(int Messages, int Bytes)
{
    public static PublishRoom None => default;

    public bool IsLeft => Messages > 0 && Bytes > 0;

    public PublishRoom Less(int messages, int bytes) => new(Messages - messages, Bytes - bytes);

    public PublishRoom AtMost(int messages) => this with { Messages = Math.Min(Messages, messages) };
}
