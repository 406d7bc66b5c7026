using Akka.Actor;
using HyperToken.Overlay.Identity;

namespace HyperToken;

/// <summary>A message of a named subscription. It comes again until it is confirmed, also after a restart.</summary>
/// <typeparam name="T">The type of the message.</typeparam>
/// <param name="message">The message.</param>
/// <param name="mayBeRepeated">Whether it may have been delivered before.</param>
/// <param name="confirm">Is called by <see cref="Confirm"/>. A test of a subscriber can pass its own.</param>
public class Confirmable<T>(T message, bool mayBeRepeated, Action confirm) : INoSerializationVerificationNeeded
{
    /// <summary>The message.</summary>
    public T Message => message;

    /// <summary>Whether the subscription may have delivered it before. If not, it is certainly new.</summary>
    public bool MayBeRepeated => mayBeRepeated;

    /// <summary>Says that this one message was handled. Any thread may call it, in any order, and more than once.</summary>
    public void Confirm() => confirm();

    /// <inheritdoc />
    public override string ToString() => $"Confirmable({message}{(mayBeRepeated ? ", may be repeated" : "")})";
}

/// <summary>An object of a topic, as the actor of a named subscription receives it.</summary>
/// <inheritdoc cref="Confirmable{T}"/>
public sealed class Confirmable(object message, bool mayBeRepeated, Action confirm) : Confirmable<object>(message, mayBeRepeated, confirm);

/// <summary>
/// A named subscription has missed broadcasts that no peer keeps any more, or that this node cannot read. It goes on after them. A gap
/// needs no confirmation.
/// </summary>
/// <param name="Topic">The subscription's topic, or empty for a peer's handler.</param>
/// <param name="Name">The subscription's name.</param>
/// <param name="Publisher">The peer that published them, if that is known.</param>
/// <param name="Count">Their number, if that is known. It includes those of other topics, because nobody knows their topics any more.</param>
public sealed record SubscriptionGap(string Topic, string Name, PeerId? Publisher, long? Count) : INoSerializationVerificationNeeded;

/// <summary>Where a named subscription begins the first time. Once it has a cursor, it goes on from there.</summary>
public readonly record struct SubscriptionStart
{
    private SubscriptionStart(DateTimeOffset time) => Time = time;

    /// <summary>With the messages that are published from now on. This is the default.</summary>
    public static SubscriptionStart Now => default;

    /// <summary>With the oldest messages that any peer keeps.</summary>
    public static SubscriptionStart Beginning => new(DateTimeOffset.MinValue);

    internal DateTimeOffset? Time { get; }

    /// <summary>With the messages since a time by this machine's clock. A time in the future means now.</summary>
    public static SubscriptionStart At(DateTimeOffset time) => new(time);
}
