namespace HyperToken.Overlay.Wire;

/// <summary>Tells a link to keep its backlog in its own queue, where light origins can pass it, because lines are full.</summary>
/// <param name="RoundTrip">The link's round trip without queues.</param>
/// <param name="Delay">How much longer than that a payload should be on its way, once it has left the queue.</param>
/// <param name="IsLight">Whether this payload is light. When it is its turn, it ignores the link's <see cref="SendWindow"/>.</param>
internal sealed record Pacing(TimeSpan RoundTrip, TimeSpan Delay, bool IsLight)
{
    /// <summary>Whether a light origin has published lately, whose next message has to pass this payload.</summary>
    public bool HasLightOrigin { get; init; }
}
