using Akka;
using Akka.Actor;
using Akka.Streams.Dsl;
using HyperToken.Facade;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;
using HyperToken.Serialization;

namespace HyperToken;

/// <summary>
/// Sends and reads a peer's messages as the application's own types. Bytes travel as they are, a string as UTF-8, and all else as JSON.
/// A sender cannot choose the class that its receiver creates.
/// </summary>
public static class PeerMessages
{
    /// <inheritdoc cref="HyperTokenPeer.BroadcastAsync(string, ReadOnlyMemory{byte})"/>
    /// <param name="peer">The peer.</param>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="message">The content.</param>
    /// <exception cref="System.Runtime.Serialization.SerializationException">The message would arrive changed.</exception>
    public static Task<BroadcastReceipt> BroadcastAsync(this HyperTokenPeer peer, string type, object message) =>
        peer.BroadcastAsync(type, PayloadOf(peer, message));

    /// <inheritdoc cref="HyperTokenPeer.SendAsync"/>
    /// <param name="peer">The peer.</param>
    /// <param name="target">The receiver.</param>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="message">The content.</param>
    /// <exception cref="System.Runtime.Serialization.SerializationException">The message would arrive changed.</exception>
    public static Task<SendOutcome> SendAsync(this HyperTokenPeer peer, PeerId target, string type, object message) =>
        peer.SendAsync(target, type, PayloadOf(peer, message));

    /// <summary>
    /// Returns the broadcasts and direct messages of one type that arrive after this call. Enumerate the result once. It ends when the
    /// peer stops. A message that is no <typeparamref name="T"/> is skipped with a warning.
    /// </summary>
    /// <param name="peer">The peer.</param>
    /// <param name="type">The application's name for the kind of message.</param>
    /// <param name="onMissed">
    /// Gets <see cref="MessagesMissed"/> or <see cref="MessagesPossiblyMissed"/> at the place of a loss, and reading goes on. A slow reader
    /// loses its oldest messages beyond <c>hypertoken.subscriber-backlog</c>. A loss is logged in any case.
    /// </param>
    /// <param name="stop">Cancels the enumeration.</param>
    public static IAsyncEnumerable<Received<T>> ReadAsync<T>(
        this HyperTokenPeer peer, string type, Action<IPeerEvent>? onMissed = null, CancellationToken stop = default)
    {
        Check(peer, type);
        return new TypedReader<T>(peer, peer.Subscriptions, type).ReadAllAsync(onMissed, stop);
    }

    /// <summary>The same as <see cref="ReadAsync{T}"/>, as a source of Akka.Streams.</summary>
    /// <inheritdoc cref="ReadAsync{T}" path="/param[@name!='stop']"/>
    /// <returns>The source. Its materialized task completes when it has begun to collect messages.</returns>
    public static Source<Received<T>, Task> ReceivedMessages<T>(this HyperTokenPeer peer, string type, Action<IPeerEvent>? onMissed = null)
    {
        Check(peer, type);
        return SourceOf(() => new TypedReader<T>(peer, peer.Subscriptions, type), onMissed);
    }

    /// <summary>
    /// The same as <see cref="ReadAsync{T}"/>, for an actor. It gets each <see cref="Received{T}"/> and each report of a loss, until it
    /// stops.
    /// </summary>
    /// <returns>The subscription; dispose it to end it.</returns>
    public static IDisposable Subscribe<T>(this HyperTokenPeer peer, string type, IActorRef subscriber)
    {
        Check(peer, type);
        ArgumentNullException.ThrowIfNull(subscriber);
        return ActorFeed.Start(new TypedReader<T>(peer, peer.Subscriptions, type), subscriber);
    }

    internal static Source<Received<T>, Task> SourceOf<T>(Func<TypedReader<T>> openReader, Action<IPeerEvent>? onMissed)
    {
        return Source.Setup((_, _) => StartSource()).MapMaterializedValue(Task (started) => started);

        Source<Received<T>, NotUsed> StartSource()
        {
            // A stream may end before its first demand, and then never enumerates.
            var reader = openReader();
            return Source.From(() => reader.ReadAllAsync(onMissed, CancellationToken.None)).WatchTermination((unused, ended) =>
            {
                ended.ContinueWith(_ => reader.Dispose(), TaskScheduler.Default);
                return unused;
            });
        }
    }

    internal static ReadOnlyMemory<byte> PayloadOf(HyperTokenPeer peer, object message)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentNullException.ThrowIfNull(message);
        return Payloads.For(peer.Extension.System).Write(message);
    }

    private static void Check(HyperTokenPeer peer, string type)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentNullException.ThrowIfNull(type);
    }
}
