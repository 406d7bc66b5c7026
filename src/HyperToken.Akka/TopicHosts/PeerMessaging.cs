using HyperToken.Common;
using HyperToken.Messaging;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>A peer's log and topics, as their callers see them. Any thread may call it.</summary>
internal sealed class PeerMessaging
{
    private static readonly TimeSpan ValidationRetryDelay = TimeSpan.FromSeconds(1);

    private readonly MessagingProtocol _protocol;
    private readonly PeerRequester _requester;
    private readonly PeerMemory _memory;
    private readonly ApplicationValidator<EnvelopeBody>? _validator;
    private readonly PeerClock _clock;

    public PeerMessaging(
        MessagingProtocol protocol, PeerRequester requester, PeerMemory memory, ApplicationValidator<EnvelopeBody>? validator,
        PeerRuntime runtime)
    {
        _protocol = protocol;
        _requester = requester;
        _memory = memory;
        _validator = validator;
        _clock = runtime.Clock;
        Context = new SubscriberContext(Node.Setup.Self.Id, runtime, Node, Log, requester);
    }

    public MessagingNode Node => _protocol.Node;

    public LogHandle Log => _protocol.Log;

    public SubscriberContext Context { get; }

    public static (int Copies, TimeSpan Limit) CheckCopies(int copies, TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(copies, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(copies, LogFrame.MaxPeersWithFile);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, LogFrame.MaxWaitForFiles);
        return (copies, limit);
    }

    public Task<IAsyncDisposable> SubscribeNamedAsync(
        string name, SubscriptionStart start, Func<Confirmable<EnvelopeBody>, Task> handler, Action<SubscriptionGap> onGap)
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(onGap);
        NamedSubscriber.CheckName(name, nameof(name));
        var rules = new HandlerRules { Backoff = TimeSpan.FromMilliseconds(100), MaxBackoff = Log.Settings.ConfirmTimeout };
        var setup = new SubscriberSetup(rules, Log.Settings.SubscriberWindow) { Start = start, IsStrictlyOrdered = true };
        // A subscription to the peer's broadcasts has no topic.
        var subscriber = new SubscriberHost(Context, topics: null, new SubscriptionKey(Topic: "", name), setup);
        return new HandlerRunner(subscriber, TypedHandler.Of<EnvelopeBody>(HandleAsync, onGap)).StartAsync();

        Task HandleAsync(Confirmable<EnvelopeBody> message, CancellationToken stop) => HandleIfValidAsync(message, handler);
    }

    public Task StopSubscriptionAsync(SubscriptionKey key) => _requester.CallUnlessStoppedAsync(
        onStopped => Node.TellLogThroughPeer(log => log.Subscriptions.Stop(key, onStopped)), Log.Settings.StopTimeout);

    /// <summary>Lists the subscribers of this node, without starting its topics.</summary>
    public Task<ListenerInfo[]> ListOwnListenersAsync() => AskTopicsAsync(topics => topics.ListOwnListeners(), withoutTopics: []);

    /// <inheritdoc cref="TopicComponent.HasRegistry"/>
    public Task<bool> HasRegistryAsync() => AskTopicsAsync(topics => topics.HasRegistry, withoutTopics: false);

    public Task<UnreadTopics> ListUnreadTopicsAsync() => AskTopicsAsync(topics => topics.ListUnreadTopics(), UnreadTopics.None);

    public KeyValuePair<string, long>[] ListPublishCounts() => _protocol.Topics?.Counts.List() ?? [];

    /// <summary>Returns the peer's topics, and starts them unless they run.</summary>
    public async ValueTask<TopicsHandle> StartTopicsAsync() => _protocol.Topics
        ?? await _requester.AskAsync<TopicsHandle>(new MessagingProtocol.StartTopics()).ConfigureAwait(false);

    /// <summary>
    /// The log holds messages that the peer has not delivered: those that it has dropped, and those from the logs of other peers. So each
    /// passes the bans and the validator here. One on which there is no verdict is tried again while peers retain it, and then parked.
    /// </summary>
    private async Task HandleIfValidAsync(Confirmable<EnvelopeBody> message, Func<Confirmable<EnvelopeBody>, Task> handler)
    {
        if (_memory.Bans.Covers(message.Message, _clock.Now))
            return;

        var verdict = _validator is null
            ? MessageVerdict.Accept
            : await _validator.JudgeAsync(message.Message).ConfigureAwait(false);
        if (verdict?.Kind == VerdictKind.Accept)
            await handler(message).ConfigureAwait(false);
        else if (verdict?.IsRefusal == true)
            message.Confirm();
        else if (_clock.WallClock.GetUtcNow() - message.PublishedAt < Node.Setup.Peer.Broadcast.Repair.Window)
            message.Retry(ValidationRetryDelay);
        else
            message.Park(_validator!.Describe(verdict));
    }

    private Task<T> AskTopicsAsync<T>(Func<TopicComponent, T> ask, T withoutTopics) => Node.HasTopics
        ? _requester.CallAsync<T>(answer => Node.TellTopics(topics => answer(ask(topics))))
        : Task.FromResult(withoutTopics);
}
