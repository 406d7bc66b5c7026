using System.Runtime.Serialization;
using Akka.Actor;
using HyperToken.Facade;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Serialization;

namespace HyperToken;

/// <summary>
/// Asks other peers, and answers them. Requests and answers are private, as direct messages are, and have the forms of
/// <see cref="PeerMessages"/>. A request is handled at most once.
/// </summary>
public static class PeerAsking
{
    /// <summary>Asks another peer, and returns its answer.</summary>
    /// <param name="peer">The peer that asks.</param>
    /// <param name="target">The peer to ask.</param>
    /// <param name="type">The application's name for the kind of request, at most 256 characters.</param>
    /// <param name="request">The content, at most <c>hypertoken.broadcast.max-payload</c>.</param>
    /// <param name="timeout">How long to wait, at most an hour. By default, <c>hypertoken.ask-timeout</c>.</param>
    /// <param name="stop">Cancels the wait. The request may be handled nevertheless.</param>
    /// <exception cref="RequestException">There is no answer. <see cref="RequestException.Failure"/> says why.</exception>
    /// <exception cref="ArgumentException">The type or the request is too long, or the time-out is out of range.</exception>
    /// <exception cref="SerializationException">The request would arrive changed.</exception>
    public static Task<TAnswer> AskAsync<TAnswer>(
        this HyperTokenPeer peer, PeerId target, string type, object request, TimeSpan? timeout = null, CancellationToken stop = default) =>
        AskAsync<TAnswer>(peer, target, type, request, timeout, channel: null, stop);

    /// <summary>
    /// Answers the requests of one type from now on. Calls of the handler run on the thread pool, and may overlap. To refuse a request,
    /// throw a <see cref="RequestException"/>.
    /// </summary>
    /// <param name="peer">The peer that answers.</param>
    /// <param name="type">The application's name for the kind of request.</param>
    /// <param name="handler">
    /// Gets the request, the peer that asks, and a token that is cancelled at the asker's time-out. Its answer must not be null.
    /// </param>
    /// <returns>Dispose it to remove the handler.</returns>
    /// <exception cref="InvalidOperationException">The type has a handler.</exception>
    public static IDisposable Answer<TRequest, TAnswer>(
        this HyperTokenPeer peer, string type, Func<TRequest, PeerId, CancellationToken, Task<TAnswer>> handler)
        where TAnswer : notnull => new Answering(peer, channel: null).Add(type, handler);

    /// <inheritdoc cref="Answer{TRequest, TAnswer}(HyperTokenPeer, string, Func{TRequest, PeerId, CancellationToken, Task{TAnswer}})"/>
    /// <param name="peer">The peer that answers.</param>
    /// <param name="type">The application's name for the kind of request.</param>
    /// <param name="handler">Gets the request and the peer that asks. Its answer must not be null.</param>
    public static IDisposable Answer<TRequest, TAnswer>(this HyperTokenPeer peer, string type, Func<TRequest, PeerId, TAnswer> handler)
        where TAnswer : notnull => new Answering(peer, channel: null).Add(type, handler);

    /// <summary>
    /// Lets an actor answer the requests of one type, until it stops. It gets each as a <see cref="Received{T}"/>, and answers with
    /// <c>Sender.Tell</c>. To refuse a request, it sends a <see cref="Status.Failure"/> with a <see cref="RequestException"/>.
    /// </summary>
    /// <returns>Dispose it to remove the actor.</returns>
    /// <exception cref="InvalidOperationException">The type has a handler.</exception>
    public static IDisposable Answer<TRequest>(this HyperTokenPeer peer, string type, IActorRef actor) =>
        new Answering(peer, channel: null).Add<TRequest>(type, actor);

    internal static async Task<TAnswer> AskAsync<TAnswer>(
        HyperTokenPeer peer, PeerId target, string type, object request, TimeSpan? timeout, ChannelId? channel, CancellationToken stop)
    {
        var payload = PeerMessages.PayloadOf(peer, request);
        var answer = await peer.Requests.AskAsync(target, type, payload, TimeoutOf(peer, timeout), stop, channel).ConfigureAwait(false);
        return ReadAnswer<TAnswer>(peer, answer, $"peer {target.ShortId}", type);
    }

    internal static TimeSpan TimeoutOf(HyperTokenPeer peer, TimeSpan? timeout)
    {
        var limit = timeout ?? peer.Settings.AskTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero, nameof(timeout));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, RequestExchange.MaxTimeout, nameof(timeout));
        return limit;
    }

    internal static TAnswer ReadAnswer<TAnswer>(HyperTokenPeer peer, ReadOnlyMemory<byte> answer, string author, string type)
    {
        try
        {
            return Payloads.For(peer.Extension.System).Read<TAnswer>(answer);
        }
        catch (SerializationException unreadable)
        {
            var message = $"The answer of {author} to '{type}' cannot be read. {unreadable.Message}";
            throw new RequestException(RequestFailure.Failed, message, unreadable);
        }
    }
}
