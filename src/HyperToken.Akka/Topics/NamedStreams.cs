using Akka;
using Akka.Streams.Dsl;
using HyperToken.TopicHosts;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Subscribers;
using HyperToken.Overlay.Broadcast;
using HyperToken.Topics;

namespace HyperToken;

/// <summary>
/// Named subscriptions as streams of Akka.Streams. A source has at most <c>hypertoken.log.max-unconfirmed</c> unconfirmed elements; further
/// messages wait in the log. So confirm each element, including those that the stream filters out.
/// </summary>
/// <example><code>
/// topics.NamedSource&lt;Order&gt;("orders", "billing", SubscriptionStart.Now, gap => log.Error("{0}", gap))
///     .SelectAsync(4, async order => { await BillAsync(order.Message); return order; })
///     .RunWith(NamedStreams.ConfirmingSink&lt;Order&gt;(), system);
/// </code></example>
public static class NamedStreams
{
    /// <summary>A source of a topic's objects since the last confirmation. It confirms objects of other types automatically.</summary>
    /// <param name="topics">The topics of this node.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="name">The subscription's name on this node.</param>
    /// <param name="start">Where the subscription starts if it has no cursor yet.</param>
    /// <param name="onGap">Called when messages are lost. If it throws, the stream fails.</param>
    /// <returns>
    /// The source, which completes when the subscription ends. Its materialized task completes when the subscription has begun.
    /// </returns>
    public static Source<Confirmable<T>, Task> NamedSource<T>(
        this HyperTokenTopics topics, string topic, string name, SubscriptionStart start, Action<SubscriptionGap> onGap)
    {
        ArgumentNullException.ThrowIfNull(topics);
        NamedSubscriber.CheckName(topic, nameof(topic));
        topics.WarnIfPattern(topic, nameof(NamedSource));
        return SourceOf<T>(topics.Peer, topics.Handle, new SubscriptionKey(topic, name), start, onGap)
            .MapMaterializedValue(subscriber => subscriber.WaitUntilStartedAsync());
    }

    /// <summary>A source of the broadcasts since the last confirmation, the peer's own included.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="name">The subscription's name on this node.</param>
    /// <param name="start">Where the subscription starts if it has no cursor yet.</param>
    /// <param name="onGap">Called when messages are lost. If it throws, the stream fails.</param>
    /// <returns>
    /// The source, which completes when the subscription ends. Its materialized task completes when the subscription has begun.
    /// </returns>
    public static Source<Confirmable<EnvelopeBody>, Task> NamedSource(
        this HyperTokenPeer peer, string name, SubscriptionStart start, Action<SubscriptionGap> onGap)
    {
        ArgumentNullException.ThrowIfNull(peer);
        return SourceOf<EnvelopeBody>(peer, topics: null, new SubscriptionKey(Topic: "", name), start, onGap)
            .MapMaterializedValue(subscriber => subscriber.WaitUntilStartedAsync());
    }

    /// <summary>A sink that confirms each element.</summary>
    public static Sink<Confirmable<T>, Task<Done>> ConfirmingSink<T>() => Sink.ForEach<Confirmable<T>>(static element => element.Confirm());

    internal static Source<Confirmable<T>, SubscriberHost> SourceOf<T>(
        HyperTokenPeer peer, TopicsHandle? topics, SubscriptionKey key, SubscriptionStart start, Action<SubscriptionGap> onGap)
    {
        NamedSubscriber.CheckName(key.Name, "name");
        ArgumentNullException.ThrowIfNull(onGap);

        // These rules set no time-out: a stream that crashes ends its subscriber, which releases its messages for redelivery.
        var window = peer.Log.Settings.SubscriberWindow;
        var setup = new SubscriberSetup(new HandlerRules { MaxUnconfirmed = window }, window) { Start = start };
        return Source.FromGraph(new SubscriberSource<T>(() => new SubscriberHost(peer.Messaging.Context, topics, key, setup), onGap));
    }
}
