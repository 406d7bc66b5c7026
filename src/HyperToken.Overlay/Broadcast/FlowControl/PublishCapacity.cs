namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// A peer's remaining capacity for its own broadcasts. While any is left, a message up to <see cref="MaxLength"/> may be sent, so
/// <c>Bytes</c> can become negative.
/// </summary>
internal readonly record struct PublishCapacity(int Messages, int Bytes)
{
    public static PublishCapacity None => default;

    /// <summary>
    /// Limited only while lines are full, and the peer may publish because it sends little. Longer payloads have to wait.
    /// </summary>
    public long? MaxLength { get; init; }

    public bool IsAvailable => Messages > 0 && Bytes > 0 && MaxLength is not <= 0;

    public bool Admits(int length) => IsAvailable && !(length > MaxLength);

    public PublishCapacity Minus(int messages, int bytes) => new(Messages - messages, Bytes - bytes) { MaxLength = MaxLength - bytes };

    public PublishCapacity AtMost(int messages) => this with { Messages = Math.Min(Messages, messages) };
}
