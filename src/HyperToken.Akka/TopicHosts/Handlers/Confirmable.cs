using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Reflection;
using Akka.Actor;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Wire;
using HyperToken.Serialization;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken;

/// <summary>
/// A message of a subscription. A named subscription or a group redelivers it until it is confirmed, even after a restart. An actor can
/// receive it as this type, or as a <see cref="Confirmable{T}"/> of the object's exact type. Any thread may call its methods.
/// </summary>
public abstract class Confirmable : INoSerializationVerificationNeeded
{
    private static readonly ConcurrentDictionary<Type, Func<SubscriberHost, Attempt, Confirmable>> Factories = new();
    // These two are null if an application's test created the message.
    private readonly SubscriberHost? _subscriber;
    private readonly Attempt? _attempt;
    private readonly Action? _confirm;
    private volatile bool _isMarked;

    private protected Confirmable(object message, bool mayBeRepeated, Action confirm)
    {
        Message = message;
        _isMarked = mayBeRepeated;
        _confirm = confirm;
        Topic = "";
        Attempt = 1;
    }

    private protected Confirmable(SubscriberHost subscriber, Attempt attempt)
    {
        _subscriber = subscriber;
        _attempt = attempt;
        Message = attempt.Job.Object.Content;
        Topic = attempt.Job.Topic;
        PublishedAt = attempt.Job.Stamp.Time;
        Attempt = attempt.Number;
    }

    /// <summary>The message.</summary>
    public object Message { get; }

    /// <summary>16 hexadecimal digits that identify the message on all nodes, and in all attempts.</summary>
    public string Id { get => field ??= _attempt?.Job.Stamp.ToString() ?? ""; init; }

    /// <summary>The <see cref="PublishOptions.CallerId"/>, or null. Unlike <see cref="Id"/>, it survives a second publish call.</summary>
    public string? CallerId { get => field ?? (Metadata is { CallerId: { Length: > 0 } id } ? id : null); init; }

    /// <summary>The <see cref="PublishOptions.Headers"/>, if any. Their names are case-sensitive.</summary>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => field ??= Metadata?.Headers.AsReadOnly() ?? ReadOnlyDictionary<string, string>.Empty;
        init;
    }

    /// <summary>The topic that it was published to, or empty for a peer's broadcast.</summary>
    public string Topic { get; init; }

    /// <summary>
    /// The time of publication by the publisher's clock. For a peer's broadcast, or a stored message without this time, it is the
    /// arrival time.
    /// </summary>
    public DateTimeOffset PublishedAt { get; init; }

    /// <summary>The number of this attempt: the failed attempts plus one.</summary>
    public int Attempt { get; init; }

    /// <summary>
    /// Whether the message may be a duplicate: it may have been delivered before, or to another subscriber. If false, the message is new.
    /// </summary>
    /// <remarks>
    /// In a group this can turn true while the message waits or is handled, so read it right before the work that must not repeat.
    /// </remarks>
    public bool MayBeRepeated =>
        // The assignment keeps the result true even if the lease is renewed later.
        _isMarked || (_attempt?.MayBeRepeatedAt(_subscriber!.Now) == true && (_isMarked = true));

    /// <summary>The context of the publishing span, or the default. Loops and handlers already run in a child of that span.</summary>
    public ActivityContext TraceContext => ObjectMetadata.TraceContextOf(_attempt?.Job.TraceParent, Metadata);

    /// <summary>Null unless <see cref="Retry"/> was called.</summary>
    public TimeSpan? RetryDelay { get; private set; }

    /// <summary>Null unless <see cref="Park"/> was called.</summary>
    public string? ParkReason { get; private set; }

    /// <summary>Whether the attempt has already ended without a confirmation.</summary>
    internal bool HasEndedUnconfirmed => _attempt is { AwaitsOutcome: false, Job.HasEnded: false };

    internal TopicMetadata? Metadata => field ??= ObjectMetadata.Read(_attempt?.Job.Metadata);

    /// <summary>
    /// Confirms that this message was handled. Messages may be confirmed in any order, more than once, and after a time-out.
    /// </summary>
    public void Confirm()
    {
        _subscriber?.Core.Confirm(_attempt!);
        _confirm?.Invoke();
    }

    /// <summary>Redelivers the message after a delay of at most a day. This counts as a failed attempt.</summary>
    public void Retry(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        RetryDelay = delay;
        Fail("The handler has asked for another attempt.", delay);
    }

    /// <summary>
    /// Holds the message back until an operator retries or skips it. A subscription without a name or a group drops it instead.
    /// </summary>
    /// <param name="reason">The cause that operators see. It is truncated to 200 characters.</param>
    public void Park(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        ParkReason = reason;
        _subscriber?.Core.Park(_attempt!, reason);
    }

    /// <summary>Restarts the time-out, because the handler is still working on the message.</summary>
    public void InProgress() => _subscriber?.Core.RestartTimeout(_attempt!);

    /// <inheritdoc />
    public override string ToString() => $"Confirmable({Message}{(MayBeRepeated ? ", may be repeated" : "")})";

    internal void Fail(string cause, TimeSpan? pause) => _subscriber?.Core.Fail(_attempt!, cause, pause);

    internal void OnSubscriberMovedOn() => _subscriber?.Core.OnSubscriberMovedOn(_attempt!);

    /// <summary>Creates the <see cref="Confirmable{T}"/> for the object's run-time type.</summary>
    internal static Confirmable Of(SubscriberHost subscriber, Attempt attempt) =>
        Factories.GetOrAdd(attempt.Job.Object.Content.GetType(), FactoryOf)(subscriber, attempt);

    private static Func<SubscriberHost, Attempt, Confirmable> FactoryOf(Type type) => typeof(Confirmable)
        .GetMethod(nameof(Create), BindingFlags.NonPublic | BindingFlags.Static)!.MakeGenericMethod(type)
            .CreateDelegate<Func<SubscriberHost, Attempt, Confirmable>>();

    private static Confirmable<T> Create<T>(SubscriberHost subscriber, Attempt attempt) => new(subscriber, attempt);
}

/// <summary>A message of a subscription, with its type.</summary>
/// <typeparam name="T">The type of the message.</typeparam>
public sealed class Confirmable<T> : Confirmable
{
    /// <summary>Creates a message for testing a subscriber.</summary>
    /// <param name="message">The message.</param>
    /// <param name="mayBeRepeated">Whether it may have been delivered before.</param>
    /// <param name="confirm">Called by <see cref="Confirmable.Confirm"/>.</param>
    public Confirmable(T message, bool mayBeRepeated, Action confirm)
        : base(message!, mayBeRepeated, confirm)
    {
    }

    internal Confirmable(SubscriberHost subscriber, Attempt attempt)
        : base(subscriber, attempt)
    {
    }

    /// <summary>The message.</summary>
    public new T Message => (T)base.Message;
}
