using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Topics;

namespace HyperToken;

/// <summary>
/// A message of a named subscription or a group. It comes again until it is confirmed, also after a restart. An actor can receive it as this type, or
/// as a <see cref="Confirmable{T}"/> of the object's exact type.
/// </summary>
public abstract class Confirmable : INoSerializationVerificationNeeded
{
    private static readonly ConcurrentDictionary<Type, Func<object, bool, Action, Confirmable>> Factories = new();
    private readonly Action _confirm;
    private volatile bool _isMarked;

    private protected Confirmable(object message, bool mayBeRepeated, Action confirm) =>
        (Message, _isMarked, _confirm) = (message, mayBeRepeated, confirm);

    /// <summary>The message.</summary>
    public object Message { get; }

    /// <summary>Whether the subscription may have delivered it before, or to somebody else. If not, it is new.</summary>
    /// <remarks>
    /// In a group this can turn true while the message waits or is handled, so read it right before the work that must not repeat.
    /// </remarks>
    public bool MayBeRepeated => _isMarked || (Lease is { HasEnded: true } && (_isMarked = true));

    /// <summary>Null outside a group.</summary>
    internal MemberLease? Lease { private get; set; }

    /// <summary>Says that this one message was handled. Any thread may call it, in any order, and more than once.</summary>
    public void Confirm() => _confirm();

    /// <inheritdoc />
    public override string ToString() => $"Confirmable({Message}{(MayBeRepeated ? ", may be repeated" : "")})";

    /// <summary>Wraps an object by its type at run time.</summary>
    internal static Confirmable Of(object message, bool mayBeRepeated, Action confirm) => Factories.GetOrAdd(message.GetType(), FactoryOf)(message, mayBeRepeated, confirm);

    private static Func<object, bool, Action, Confirmable> FactoryOf(Type type) => typeof(Confirmable)
        .GetMethod(nameof(Create), BindingFlags.NonPublic | BindingFlags.Static)!.MakeGenericMethod(type).CreateDelegate<Func<object, bool, Action, Confirmable>>();

    private static Confirmable<T> Create<T>(object message, bool mayBeRepeated, Action confirm) => new((T)message, mayBeRepeated, confirm);
}

/// <summary>A message of a named subscription, with its type.</summary>
/// <typeparam name="T">The type of the message.</typeparam>
/// <param name="message">The message.</param>
/// <param name="mayBeRepeated">Whether it may have been delivered before.</param>
/// <param name="confirm">Is called by <see cref="Confirmable.Confirm"/>. A test of a subscriber can pass its own.</param>
public sealed class Confirmable<T>(T message, bool mayBeRepeated, Action confirm) : Confirmable(message!, mayBeRepeated, confirm)
{
    /// <summary>The message.</summary>
    public new T Message => (T)base.Message;
}

/// <summary>
/// A named subscription has missed broadcasts that no peer keeps any more, or that this node cannot read. It goes on after them. A gap
/// needs no confirmation, and may be reported again after a crash. Without a count it says that messages <i>may</i> be lost, for example
/// the last ones of a publisher that has ended while no node heard it.
/// </summary>
/// <param name="Topic">The subscription's topic, or empty for a peer's handler.</param>
/// <param name="Name">The name of the subscription or the group.</param>
/// <param name="Publisher">The peer that published them, if that is known.</param>
/// <param name="Count">Their number, if that is known. It includes those of other topics, because nobody knows their topics any more.</param>
public sealed record SubscriptionGap(string Topic, string Name, PeerId? Publisher, long? Count) : INoSerializationVerificationNeeded
{
    /// <summary>Whether the message has arrived, but no serializer of this node can read it.</summary>
    public bool IsUnreadable { get; init; }

    internal static SubscriptionGap Of(SubscriptionKey key, LogGap gap) =>
        new(key.Topic, key.Name, gap.Publisher, gap.Count) { IsUnreadable = gap.IsUnreadable };
}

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
