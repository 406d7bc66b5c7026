using Akka.Actor;
using HyperToken.Links.Sockets;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;
using HyperToken.Publishing;
using Serialization = Akka.Serialization.Serialization;

namespace HyperToken.Topics;

/// <summary>
/// Publishes objects to every node of a network, and delivers them to the actors that have subscribed to their topic. Each subscriber gets an object
/// once, also if its node was cut off for up to two minutes when the object was published. Any thread may call it.
/// </summary>
/// <remarks>
/// Objects travel through the serializers that the actor system is configured with, actor references included. Every node must be able to read them.
/// </remarks>
/// <example><code>
/// var topics = await HyperTokenTopics.StartAsync(peer);
/// topics.Subscribe("prices", actor);
/// await topics.PublishAsync("prices", new PriceChanged("ACME", 12.5m));
/// </code></example>
public sealed partial class HyperTokenTopics
{
    private readonly HyperTokenPeer _peer;
    private readonly ExtendedActorSystem _system;
    private readonly IActorRef _actor;
    private readonly TopicReader _reader;

    private HyperTokenTopics(HyperTokenPeer peer, IActorRef actor, TopicReader reader)
    {
        _peer = peer;
        _system = (ExtendedActorSystem)peer.Extension.System;
        _actor = actor;
        _reader = reader;
    }

    /// <summary>How many objects arrived that no serializer of this node could read. The log says which.</summary>
    public long Unreadable => _reader.Unreadable;

    /// <summary>Delivers the objects.</summary>
    internal IActorRef Actor => _actor;

    internal HyperTokenPeer Peer => _peer;

    /// <summary>Starts the topics of a peer. They stop when the peer stops.</summary>
    /// <param name="peer">The peer that connects this node to the others.</param>
    /// <exception cref="InvalidOperationException">Strangers could join the peer's network, and have it create objects.</exception>
    public static async Task<HyperTokenTopics> StartAsync(HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        if (IsOpenToStrangers(peer))
            throw new InvalidOperationException("Topics create objects from what other peers send. Set hypertoken.network-secret or hypertoken.allowed-peers, so that strangers cannot send any.");

        var reader = new TopicReader((ExtendedActorSystem)peer.Extension.System);
        var props = Props.Create<TopicActor>(peer.Actor, new PeerClock(), new TopicSubscriptions(), reader, peer.Settings.Peer.Broadcast.CatchUp).WithDeploy(Deploy.Local);
        return new HyperTokenTopics(peer, await peer.StartCompanionAsync(props, "topics", new Interest(WantsBatches: true)).ConfigureAwait(false), reader);
    }

    /// <summary>Has an actor get every object that is published to a topic from now on, by this node or another. It ends when the actor stops.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="subscriber">The actor, which may call this for itself. It receives the objects themselves.</param>
    /// <param name="delivery">Whether it gets them in order or at once.</param>
    /// <param name="withRecent">
    /// Whether to begin with earlier objects: those that this node still keeps for others, from up to two minutes ago. The node keeps none from before its
    /// own start.
    /// </param>
    public void Subscribe(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder, bool withRecent = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(subscriber);
        _actor.Tell(new TopicActor.Subscribe(topic, subscriber, delivery, withRecent), ActorRefs.Nobody);
    }

    /// <summary>Does the same as <see cref="Subscribe"/>. The task ends when the subscription has begun.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="subscriber">The actor. It receives the objects themselves.</param>
    /// <param name="delivery">Whether it gets them in order or at once.</param>
    public Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(subscriber);
        return _peer.AskAsync<PeerRequests.Done>(_actor, new TopicActor.Subscribe(topic, subscriber, delivery, WithRecent: false));
    }

    /// <summary>Ends a subscription.</summary>
    public void Unsubscribe(string topic, IActorRef subscriber)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(subscriber);
        _actor.Tell(new TopicActor.Unsubscribe(topic, subscriber), ActorRefs.Nobody);
    }

    /// <summary>Ends a subscription. The task ends when nothing more will come.</summary>
    public async Task UnsubscribeAsync(string topic, IActorRef subscriber)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(subscriber);
        try
        {
            await _peer.AskAsync<PeerRequests.Done>(_actor, new TopicActor.Unsubscribe(topic, subscriber)).ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            // The topics have stopped with their peer, so nothing more will come.
        }
    }

    /// <summary>Publishes an object. The task ends when it is on its way, and in this node's log file if there is one; it waits while most links are full.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="sender">The sender that subscribers see; by default the actor that calls this, as with <c>Tell</c>.</param>
    /// <exception cref="PeerBusyException">The object was not published: see <see cref="HyperTokenPeer.BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    /// <exception cref="PeerUnavailableException">The peer has stopped, as it does when the node shuts down.</exception>
    /// <exception cref="Storage.LogFileException">The object was sent, but the log file cannot be written.</exception>
    /// <exception cref="ArgumentException">The object is longer than <c>hypertoken.broadcast.max-payload</c>.</exception>
    public Task PublishAsync(string topic, object message, IActorRef? sender = null)
    {
        sender ??= ActorCell.GetCurrentSelfOrNoSender();
        return _peer.PublishAsync(new PlainPublication(TopicMessage.MessageType, Write(topic, message, sender))
        {
            Echo = (_actor, new TopicActor.Published(topic, message, sender)),
        });
    }

    /// <summary>Publishes an object, and counts the nodes that have it.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="limit">How long to wait for the nodes: more than zero, and less than <c>hypertoken.ask-timeout</c>.</param>
    /// <param name="sender">The sender that subscribers see; by default the actor that calls this, as with <c>Tell</c>.</param>
    /// <returns>How many other nodes are known to have the object, and whether all have reported.</returns>
    /// <exception cref="PeerBusyException">The object was not published: see <see cref="HyperTokenPeer.BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    public Task<ReachKnown> PublishAcknowledgedAsync(string topic, object message, TimeSpan limit, IActorRef? sender = null)
    {
        sender ??= ActorCell.GetCurrentSelfOrNoSender();
        return _peer.PublishAcknowledgedAsync(
            TopicMessage.MessageType, Write(topic, message, sender), limit, (_actor, new TopicActor.Published(topic, message, sender)));
    }

    /// <summary>Whether anybody can be linked to a peer: it has a key for links over a network, and neither a secret nor a cluster around it.</summary>
    private static bool IsOpenToStrangers(HyperTokenPeer peer) =>
        peer.Keys is not null && peer.Settings.NetworkSecret is null && peer.Settings.AllowedPeers.Count == 0
        && (!peer.Contact.IsDialable || UrlDialler.Reaches(peer.Contact.Address));

    private byte[] Write(string topic, object message, IActorRef? sender)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(message);

        // Actor references get the address at which other nodes reach this one.
        return Serialization.WithTransport(_system, (_system.Serialization, topic, message, sender), static state =>
        {
            var (serialization, topic, message, sender) = state;
            var serializer = serialization.FindSerializerFor(message);
            var path = sender is null || sender.IsNobody() ? "" : Serialization.SerializedActorPath(sender);
            return new TopicMessage(topic, serializer.Identifier, Serialization.ManifestFor(serializer, message), serializer.ToBinary(message), path).ToPayload();
        });
    }
}

/// <summary>When a subscriber gets a message.</summary>
public enum TopicDelivery
{
    /// <summary>In the order in which its publisher published it. If an earlier message is missing, it waits for up to 15 seconds.</summary>
    InOrder = 0,

    /// <summary>As soon as it arrives, perhaps before an earlier one.</summary>
    AtOnce,
}
