using HyperToken.Components;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Topics;

/// <summary>
/// Lists and steers the named subscriptions and groups of a whole cluster, from any of its nodes. Outside a cluster it reaches this peer's
/// named subscriptions, and the groups that its neighbours run. Any thread may call it.
/// </summary>
/// <remarks>A request that cannot be carried out fails with an <see cref="InvalidOperationException"/> that says why.</remarks>
public sealed class SubscriptionAdmin
{
    private readonly HyperTokenPeer _peer;
    private readonly TopicReader? _reader;

    /// <param name="peer">The peer.</param>
    /// <param name="reader">Reads the objects of failed messages, or null to leave them as bytes.</param>
    internal SubscriptionAdmin(HyperTokenPeer peer, TopicReader? reader) => (_peer, _reader) = (peer, reader);

    /// <summary>Lists all subscriptions and groups, also those without a subscriber.</summary>
    public async Task<IReadOnlyList<SubscriptionStatus>> ListAsync() => (await SurveyAsync().ConfigureAwait(false)).Subscriptions;

    /// <summary>Lists the messages of a subscription that are parked, or that have failed and will come again.</summary>
    public async Task<IReadOnlyList<FailedDelivery>> FailedAsync(SubscriptionId subscription) =>
        [.. (await AskAsync<FailedMessage[]>(new ListFailedMessages(NameOf(subscription))).ConfigureAwait(false))
            .Select(message => FailedDelivery.Of(message, _reader))];

    /// <summary>Gives a parked message new attempts, or has a failed one come again at once.</summary>
    public Task RetryAsync(SubscriptionId subscription, string messageId) => SteerAsync(subscription, IdOf(messageId), isRetry: true);

    /// <summary>Gives all parked messages new attempts, and returns their number.</summary>
    public Task<int> RetryParkedAsync(SubscriptionId subscription) => SteerAsync(subscription, id: null, isRetry: true);

    /// <summary>Drops a message that is parked or unconfirmed, as if a handler had confirmed it.</summary>
    public Task SkipAsync(SubscriptionId subscription, string messageId) => SteerAsync(subscription, IdOf(messageId), isRetry: false);

    /// <summary>Drops all parked messages, and returns their number.</summary>
    public Task<int> SkipParkedAsync(SubscriptionId subscription) => SteerAsync(subscription, id: null, isRetry: false);

    /// <summary>
    /// Has a subscription go on from a time, whether it runs or not. It gets the messages since then again, marked, and none of the earlier
    /// ones. It refuses if that could drop a parked message.
    /// </summary>
    public Task RewindAsync(SubscriptionId subscription, DateTimeOffset time) =>
        AskAsync<object>(new RewindSubscription(NameOf(subscription), _peer.Extension.Clock.Calendar.GetUtcNow() - time));

    /// <summary>Forgets a subscription that has no subscriber, with its backlog and its parked messages. The next one begins anew.</summary>
    public Task DeleteAsync(SubscriptionId subscription) => AskAsync<object>(new DeleteSubscription(NameOf(subscription)));

    /// <summary>Also names the members of the cluster that have not answered.</summary>
    internal async Task<(IReadOnlyList<SubscriptionStatus> Subscriptions, IReadOnlyList<string> Unheard)> SurveyAsync()
    {
        var result = await AskAsync<SurveyResult>(new SurveySubscriptions()).ConfigureAwait(false);
        var subscriptions = result.Subscriptions.Select(SubscriptionStatus.Of)
            .OrderBy(each => each.Id.Topic, StringComparer.Ordinal).ThenBy(each => each.Id.Name, StringComparer.Ordinal)
            .ThenBy(each => each.Id.Node, StringComparer.Ordinal);
        return ([.. subscriptions], result.Unheard);
    }

    private static ulong IdOf(string messageId) => ObjectStamp.TryParse(messageId, out var id)
        ? id
        : throw new ArgumentException("The id of a message has 16 hexadecimal digits.", nameof(messageId));

    private CursorName NameOf(SubscriptionId subscription)
    {
        ArgumentNullException.ThrowIfNull(subscription);
        return new CursorName
        {
            Node = subscription.IsGroup ? "" : subscription.Node ?? _peer.Log.Settings.NodeName,
            Topic = subscription.IsPattern ? LoggedTopic.OfPattern(subscription.Topic) : subscription.Topic,
            Name = subscription.Name,
            IsGroup = subscription.IsGroup,
        };
    }

    private Task<int> SteerAsync(SubscriptionId subscription, ulong? id, bool isRetry) =>
        AskAsync<int>(new SteerMessages(NameOf(subscription), id, isRetry));

    /// <summary>The log waits for links, for a survey, for a list and for the change, each up to its own time-out.</summary>
    private async Task<T> AskAsync<T>(SteeringRequest request)
    {
        var answer = await _peer.AskAsync<object>(_peer.Actor, new NodeMessage(new LogRequest(request)), 5 * LogRequests.Timeout).ConfigureAwait(false);
        return answer is SteeringRefused refused ? throw new InvalidOperationException(refused.Reason) : (T)answer;
    }
}
