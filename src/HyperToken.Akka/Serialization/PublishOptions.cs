using Akka.Actor;

namespace HyperToken.Topics;

/// <summary>Says what travels with a published object.</summary>
public readonly record struct PublishOptions
{
    /// <summary>
    /// The caller's own id for the object, such as the key of an outbox's row: 1 to 256 characters. Handlers see it as
    /// <see cref="Confirmable.CallerId"/>, and so can recognize an object that was published twice. The topic delivers both.
    /// </summary>
    public string? CallerId { get; init; }

    /// <summary>
    /// What handlers see as <see cref="Confirmable.Headers"/>: at most 64 headers, whose names and values have 8 KiB of UTF-8 in all.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>The sender that subscribers see; by default the calling actor, as with <c>Tell</c>.</summary>
    public IActorRef? Sender { get; init; }
}
