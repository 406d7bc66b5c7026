using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.TopicHosts;

namespace HyperToken.Topics;

/// <summary>Validates the options of a subscription, and creates the matching subscribers.</summary>
internal sealed class SubscriberFactory<T>
{
    private const int MaxConcurrency = 1024;

    /// <summary>The default attempt limit without a name or a group, where no operator can skip a failing message.</summary>
    private const int UnnamedAttempts = 3;

    private readonly HyperTokenTopics _topics;
    private readonly string _topic;
    private readonly SubscriptionOptions<T> _options;

    /// <exception cref="ArgumentException">The topic or an option is out of range.</exception>
    public SubscriberFactory(HyperTokenTopics topics, string topic, SubscriptionOptions<T> options)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(options);
        _topics = topics;
        _topic = topic;
        _options = options;
        if (options is { Name: not null, Group: not null })
            throw new ArgumentException("A subscription has a name or a group, and not both.", nameof(options));
        if (!TopicPattern.IsValid(topic) && topic.Split('.').Any(word => word is "*" or ">"))
            throw new ArgumentException(
                $"'{topic}' is not a valid pattern. A pattern has {TopicPattern.SyntaxDescription}.", nameof(topic));
        if (!IsPlain)
            NamedSubscriber.CheckName(EncodedTopic, nameof(topic));
        if ((options.Name ?? options.Group) is { } name)
            NamedSubscriber.CheckName(name, options.Name is null ? nameof(options.Group) : nameof(options.Name));

        CheckRange(options.Concurrency, 1, MaxConcurrency, nameof(options.Concurrency));
        CheckRange(options.MaxAttempts ?? 1, 1, int.MaxValue, nameof(options.MaxAttempts));
        CheckRange(options.BufferSize, 1, int.MaxValue, nameof(options.BufferSize));
        CheckRange(options.Backoff, TimeSpan.FromMilliseconds(1), Failure.MaxRetryDelay, nameof(options.Backoff));
        CheckRange(options.MaxBackoff, TimeSpan.FromMilliseconds(1), Failure.MaxRetryDelay, nameof(options.MaxBackoff));
        if (options.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan)
            CheckRange(timeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(365), nameof(options.Timeout));
    }

    private bool IsPlain => !_options.IsDurable && _options.Start.Time is null;

    /// <summary>The topic as a <see cref="SubscriptionKey"/> holds it, where a pattern differs from a topic of the same text.</summary>
    private string EncodedTopic => TopicOrPattern.HasWildcard(_topic) ? TopicOrPattern.OfPattern(_topic) : _topic;

    private SubscriptionKey? Key =>
        (_options.Name ?? _options.Group) is { } name ? new(EncodedTopic, name) { IsGroup = _options.Group is not null } : null;

    public SubscriberHost CreateForLoop() => Create(SetupOf(isHandler: false));

    public HandlerRequest RequestFor(Func<Confirmable<T>, CancellationToken, Task> handler) =>
        new(TypedHandler.Of(handler, _options.OnGap), Key, SetupOf(isHandler: true), Create);

    private SubscriberHost Create(SubscriberSetup setup)
    {
        var context = _topics.Peer.Messaging.Context;
        var handle = _topics.Handle;
        var plain = new Registration(TopicOrPattern.HasWildcard(_topic) ? RegistrationKind.Pattern : RegistrationKind.Topic, _topic);
        return Key switch
        {
            { IsGroup: true } group => handle.GroupTypes.Add(new SubscriberHost(context, handle, group, setup)),
            { } named => new SubscriberHost(context, handle, named, setup),
            _ when IsPlain => new SubscriberHost(context, handle, plain, setup with { Window = _options.BufferSize }),
            _ => new SubscriberHost(
                context, handle, new SubscriptionKey(EncodedTopic, $"unnamed-{Guid.NewGuid():N}") { IsTransient = true }, setup),
        };
    }

    private static void CheckRange<TValue>(TValue value, TValue min, TValue max, string option)
        where TValue : IComparable<TValue>
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, min, option);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value, max, option);
    }

    /// <param name="isHandler">False for a loop, which always takes one message at a time.</param>
    private SubscriberSetup SetupOf(bool isHandler)
    {
        if (Key is { IsGroup: true } group)
            _topics.Handle.GroupTypes.Check(group, typeof(T), isHandler);

        var settings = _topics.Peer.Log.Settings;
        var timeout = _options.Timeout ?? (_options.IsDurable ? settings.ConfirmTimeout : Timeout.InfiniteTimeSpan);
        var rules = new HandlerRules
        {
            MaxConcurrency = isHandler ? _options.Concurrency : 1,
            MaxUnconfirmed = _options.Concurrency,
            MaxHung = isHandler ? HandlerRules.MaxHungHandlers : 0,
            DetectsOutages = _options.IsDurable,
            NeedsOrder = _options.OrderBy is not null,
            MaxAttempts = _options.MaxAttempts ?? (_options.IsDurable ? int.MaxValue : UnnamedAttempts),
            Backoff = _options.Backoff,
            MaxBackoff = _options.MaxBackoff,
            Timeout = timeout == Timeout.InfiniteTimeSpan ? null : timeout,
        };

        // With OrderBy, read far ahead, so that a burst of messages with one key does not block other keys.
        var window = _options.OrderBy is null ? Math.Max(settings.SubscriberWindow, 2 * _options.Concurrency) : DeliveryWindow.MaxOpen;
        return new SubscriberSetup(rules, window)
        {
            Types = new MessageTypes(typeof(T)),
            IsShareable = isHandler && _options.IsDurable,
            Start = _options.Start,
            OrderBy = _options.OrderBy is null ? null : OrderingKeyOf,
            IsStrictlyOrdered = _options is { Concurrency: 1, OrderBy: null, Group: null },
        };
    }

    /// <summary>
    /// Returns the hash of a message's ordering key, because a handler might mutate the key. A collision only makes two keys share one
    /// order.
    /// </summary>
    private object? OrderingKeyOf(object content)
    {
        try
        {
            return content is T message ? _options.OrderBy!(message)?.GetHashCode() : null;
        }
        catch (Exception failure)
        {
            _topics.Peer.Extension.LimitLog.WarnOf(
                $"key {_topic}", $"OrderBy has failed on a message of '{_topic}', which therefore waits for all earlier ones: {failure}");
            return KeyQueue.UnknownKey;
        }
    }
}
