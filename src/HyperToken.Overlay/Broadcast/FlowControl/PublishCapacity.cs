namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// A peer's remaining capacity for its own broadcasts. While any is left, a message of any length may be sent, so <c>Bytes</c> can
/// become negative.
/// </summary>
internal readonly record struct PublishCapacity(int Messages, int Bytes)
{
    public static PublishCapacity None => default;

    public bool IsAvailable => Messages > 0 && Bytes > 0;

    public PublishCapacity Minus(int messages, int bytes) => new(Messages - messages, Bytes - bytes);

    public PublishCapacity AtMost(int messages) => this with { Messages = Math.Min(Messages, messages) };
}
