using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;
using HyperToken.TopicHosts;

namespace HyperToken.Topics;

/// <summary>Passes operators' requests to the log of a peer.</summary>
internal sealed class SubscriptionAdmin : ISubscriptionAdmin
{
    private readonly HyperTokenPeer _peer;
    private readonly TopicReader? _reader;

    /// <param name="peer">The peer.</param>
    /// <param name="reader">Deserializes the objects of failed messages, or null to leave them as bytes.</param>
    public SubscriptionAdmin(HyperTokenPeer peer, TopicReader? reader)
    {
        _peer = peer;
        _reader = reader;
    }

    public async Task<IReadOnlyList<SubscriptionStatus>> ListAsync()
    {
        var (subscriptions, silentNodes) = await ListWithSilentNodesAsync().ConfigureAwait(false);
        if (LifeCycleText.OfSilence(silentNodes) is { } silence)
        {
            _peer.Extension.LimitLog.WarnOf(
                $"{nameof(SubscriptionAdmin)} {nameof(ListAsync)}",
                $"The list of subscriptions may be incomplete or out of date, because {silence}.");
        }

        return subscriptions;
    }

    public async Task<IReadOnlyList<FailedDelivery>> FailedAsync(SubscriptionId subscription) =>
        [.. (await AskAsync<FailedMessage[]>(new ListFailedMessages(NameOf(subscription))).ConfigureAwait(false))
            .Select(message => FailedDelivery.Of(message, _reader))];

    public Task RetryAsync(SubscriptionId subscription, string messageId) => RetryOrSkipAsync(subscription, IdOf(messageId), isRetry: true);

    public Task<int> RetryParkedAsync(SubscriptionId subscription) => RetryOrSkipAsync(subscription, id: null, isRetry: true);

    public Task SkipAsync(SubscriptionId subscription, string messageId) => RetryOrSkipAsync(subscription, IdOf(messageId), isRetry: false);

    public Task<int> SkipParkedAsync(SubscriptionId subscription) => RetryOrSkipAsync(subscription, id: null, isRetry: false);

    public Task RewindAsync(SubscriptionId subscription, DateTimeOffset time, bool force) => AskAsync<object>(
        new RewindSubscription(NameOf(subscription), _peer.Extension.Clock.WallClock.GetUtcNow() - time) { IsForced = force });

    public Task DeleteAsync(SubscriptionId subscription, bool force) =>
        AskAsync<object>(new DeleteSubscription(NameOf(subscription)) { IsForced = force });

    public Task<long> PurgeAsync(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return CountAsync();

        async Task<long> CountAsync() => (await PurgeWithSilentNodesAsync(topic).ConfigureAwait(false)).Count;
    }

    public Task<PurgeResult> PurgeWithSilentNodesAsync(string topic) => AskAsync<PurgeResult>(new PurgeTopic(topic));

    /// <summary>Lists the subscriptions, and the nodes that have not responded.</summary>
    public async Task<(IReadOnlyList<SubscriptionStatus> Subscriptions, IReadOnlyList<string> SilentNodes)> ListWithSilentNodesAsync()
    {
        var result = await AskAsync<SurveyResult>(new SurveySubscriptions()).ConfigureAwait(false);
        var subscriptions = result.Subscriptions.Select(SubscriptionStatus.Of)
            .OrderBy(each => each.Id.Topic, StringComparer.Ordinal).ThenBy(each => each.Id.Name, StringComparer.Ordinal)
            .ThenBy(each => each.Id.Node, StringComparer.Ordinal);
        return ([.. subscriptions], result.Unresponsive);
    }

    private static ulong IdOf(string messageId) => ObjectStamp.TryParseId(messageId, out var id)
        ? id
        : throw new ArgumentException("The id of a message has 16 hexadecimal digits.", nameof(messageId));

    private CursorName NameOf(SubscriptionId subscription)
    {
        ArgumentNullException.ThrowIfNull(subscription);
        return new CursorName
        {
            Node = subscription.IsGroup ? "" : subscription.Node ?? _peer.Log.Settings.NodeName,
            Topic = subscription.IsPattern ? TopicOrPattern.OfPattern(subscription.Topic) : subscription.Topic,
            Name = subscription.Name,
            IsGroup = subscription.IsGroup,
        };
    }

    private Task<int> RetryOrSkipAsync(SubscriptionId subscription, ulong? id, bool isRetry) =>
        AskAsync<int>(new RetryOrSkipMessages(NameOf(subscription), id, isRetry));

    /// <summary>
    /// Sends a request to the log. The time-out covers several steps: the log waits for links, asks the nodes for their subscriptions,
    /// fetches a list and applies the change.
    /// </summary>
    private async Task<T> AskAsync<T>(SteeringRequest request)
    {
        var answer = await _peer.Requester.CallAsync<object?>(Steer, 5 * LogRequests.Timeout).ConfigureAwait(false);
        return answer is SteeringRefused refused ? throw new InvalidOperationException(refused.Reason) : (T)answer!;

        void Steer(Action<object?> onAnswer) => _peer.Node.TellLogThroughPeer(log => log.Steer(request with { Answer = onAnswer }));
    }
}
