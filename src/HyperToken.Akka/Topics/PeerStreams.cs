using Akka;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken;

/// <summary>Exposes peers and topics as sources and sinks of Akka.Streams.</summary>
public static class PeerStreams
{
    /// <summary>
    /// A source of the messages that a peer receives from now on. It completes when the peer stops, and fails with
    /// <see cref="BufferOverflowException"/> if a slow stream overflows the buffer. Messages that the peer itself has missed are
    /// logged as a warning, and do not fail the stream.
    /// </summary>
    /// <param name="peer">The peer.</param>
    /// <param name="bufferSize">The capacity of the buffer. It holds the peer's other events as well as its messages.</param>
    /// <returns>The source. Its materialized task completes when the peer has begun to send it messages.</returns>
    public static Source<MessageReceived, Task> ReceivedMessages(this HyperTokenPeer peer, int bufferSize = 1024)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentOutOfRangeException.ThrowIfLessThan(bufferSize, 1);
        return Source.ActorRef<IPeerEvent>(bufferSize, OverflowStrategy.Fail)
            .WatchTermination((source, ended) => SubscribeAsync(peer, peer.SubscribeAsync, source, ended))
            .Collect(static peerEvent => peerEvent is MessageReceived, static peerEvent => (MessageReceived)peerEvent);
    }

    /// <summary>
    /// A sink that publishes each element to every peer. It requests the next element when the peer has accepted the previous one.
    /// </summary>
    /// <returns>
    /// The sink. Its materialized task completes with the stream, and fails like
    /// <see cref="HyperTokenPeer.BroadcastAsync(string, ReadOnlyMemory{byte})"/>.
    /// </returns>
    public static Sink<(string Type, ReadOnlyMemory<byte> Payload), Task<Done>> Broadcasts(this HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        return Flow.Create<(string Type, ReadOnlyMemory<byte> Payload)>()
            .SelectAsync(1, message => peer.BroadcastAsync(message.Type, message.Payload))
            .ToMaterialized(Sink.Ignore<BroadcastReceipt>(), Keep.Right);
    }

    /// <summary>
    /// A source of the objects of type <typeparamref name="T"/> that are published to a topic from now on, in the order of each
    /// publisher. It completes when the peer stops. A slow reader does not slow down the publishers of a whole network, so objects
    /// wait for it in a buffer.
    /// </summary>
    /// <param name="topics">The topics of this node.</param>
    /// <param name="topic">The topic's name.</param>
    /// <param name="bufferSize">The capacity of the buffer, in objects of any type.</param>
    /// <param name="overflow">How to handle a full buffer: any strategy but <see cref="OverflowStrategy.Backpressure"/>.</param>
    /// <returns>The source. Its materialized task completes when the subscription has begun.</returns>
    public static Source<T, Task> AsSource<T>(this HyperTokenTopics topics, string topic, int bufferSize, OverflowStrategy overflow)
    {
        ArgumentNullException.ThrowIfNull(topics);
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentOutOfRangeException.ThrowIfLessThan(bufferSize, 1);
        return Source.ActorRef<object>(bufferSize, overflow)
            .WatchTermination((source, ended) => SubscribeAsync(topics.Peer, actor => topics.SubscribeAsync(topic, actor), source, ended))
            .Collect(static message => message is T, static message => (T)message);
    }

    /// <summary>
    /// A sink that publishes each element to a topic, in order. It applies back-pressure while the peer's links are full.
    /// </summary>
    /// <returns>
    /// The sink. Its materialized task completes with the stream, and fails like
    /// <see cref="HyperTokenTopics.PublishAsync(string, object, IActorRef)"/>.
    /// </returns>
    public static Sink<T, Task<Done>> AsSink<T>(this HyperTokenTopics topics, string topic)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(topics);
        ArgumentException.ThrowIfNullOrEmpty(topic);

        // Several publications are pending at once, so that they can share a pack. They still start in order.
        return Flow.Create<T>()
            .SelectAsync(Math.Clamp(topics.Peer.Settings.Publish.MaxWaiting, 1, Pack.MaxMessages), async message =>
            {
                await topics.PublishAsync(topic, message, ActorRefs.Nobody).ConfigureAwait(false);
                return Done.Instance;
            })
            .ToMaterialized(Sink.Ignore<Done>(), Keep.Right);
    }

    private static async Task SubscribeAsync(HyperTokenPeer peer, Func<IActorRef, Task> subscribe, IActorRef source, Task ended)
    {
        var completion = peer.Stopped.Register(() => source.Tell(new Status.Success(Done.Instance), ActorRefs.NoSender));
        _ = ended.ContinueWith(_ => completion.Dispose(), TaskScheduler.Default);
        try
        {
            await subscribe(source).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            source.Tell(new Status.Failure(e), ActorRefs.NoSender);
            throw;
        }
    }
}
