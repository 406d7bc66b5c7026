namespace HyperToken.Overlay.Broadcast;

/// <summary>How much more a peer accepts of its own broadcasts now. The last message may be longer than the bytes that are left.</summary>
internal readonly record struct PublishRoom(int Messages, int Bytes)
{
    public static PublishRoom None => default;

    public bool IsLeft => Messages > 0 && Bytes > 0;

    public PublishRoom Less(int messages, int bytes) => new(Messages - messages, Bytes - bytes);

    public PublishRoom AtMost(int messages) => this with { Messages = Math.Min(Messages, messages) };
}
