using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Streams.Dsl;
using HyperToken.Actors;
using HyperToken.Facade;
using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken;

/// <summary>Joins channels.</summary>
public static class PeerChannelExtensions
{
    /// <summary>
    /// Joins a channel: a scope for broadcasts that any peer of the network can join by its name. The task completes when this peer has
    /// met the other members, or found none. A peer that is offline joins after five seconds, and meets them when it is back.
    /// </summary>
    /// <param name="peer">The peer.</param>
    /// <param name="name">1 to 256 bytes in UTF-8. Every byte counts.</param>
    /// <param name="validator">
    /// Judges the channel's broadcasts, this peer's own too, and its requests, as <see cref="PeerOptions.Validator"/> does outside
    /// channels. Its verdicts and mutes stay in the channel, and the peer's validator sees nothing of it.
    /// </param>
    /// <param name="stop">Cancels the join.</param>
    /// <returns>The channel. Dispose it to leave.</returns>
    /// <exception cref="ArgumentException">No channel can have that name.</exception>
    /// <exception cref="InvalidOperationException">This peer is in the channel already.</exception>
    /// <exception cref="PeerBusyException">A limit of <c>hypertoken.channels</c> is reached, here or at this leaf's supernodes.</exception>
    public static async Task<PeerChannel> JoinChannelAsync(
        this HyperTokenPeer peer,
        string name,
        Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? validator = null,
        CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(peer);
        return new PeerChannel(peer, await peer.Channels.JoinAsync(name, validator, stop).ConfigureAwait(false));
    }
}

/// <summary>
/// A channel that a peer has joined. Its broadcasts reach only its members, with the guarantees of those for the whole network. Messages
/// have the forms of <see cref="PeerMessages"/>. It is thread-safe. After it has been left, its calls fail with
/// <see cref="ObjectDisposedException"/>.
/// </summary>
public sealed class PeerChannel : IAsyncDisposable
{
    private readonly HyperTokenPeer _peer;
    private readonly PeerSubscriptions _subscriptions;

    internal PeerChannel(HyperTokenPeer peer, ChannelSeat seat)
    {
        _peer = peer;
        _subscriptions = peer.Subscriptions.Of(seat.Subscribers);
        Seat = seat;
    }

    /// <summary>The channel's name.</summary>
    public string Name => Seat.Name;

    internal ChannelSeat Seat { get; }

    /// <summary>Publishes a message to all other members. The task waits under back-pressure.</summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">The message was not published: the queue is full, or the wait timed out.</exception>
    /// <exception cref="BroadcastRejectedException">This peer's own validator of the channel has not accepted the message.</exception>
    public Task BroadcastAsync(string type, ReadOnlyMemory<byte> payload)
    {
        ArgumentNullException.ThrowIfNull(type);
        return Seat.PublishAsync(new PlainPublication(type, payload));
    }

    /// <inheritdoc cref="BroadcastAsync(string, ReadOnlyMemory{byte})"/>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="message">The content.</param>
    /// <exception cref="SerializationException">The message would arrive changed.</exception>
    public Task BroadcastAsync(string type, object message) => BroadcastAsync(type, PeerMessages.PayloadOf(_peer, message));

    /// <summary>
    /// Returns the other members' broadcasts of one type. The first reader of a type gets all since the join, and later ones those after
    /// their call. Enumerate the result once. It ends when the channel is left. A message that is no <typeparamref name="T"/> is skipped
    /// with a warning.
    /// </summary>
    /// <inheritdoc cref="PeerMessages.ReadAsync{T}" path="/param[@name!='peer']"/>
    public IAsyncEnumerable<Received<T>> ReadAsync<T>(string type, Action<IPeerEvent>? onMissed = null, CancellationToken stop = default) =>
        OpenReader<T>(type).ReadAllAsync(onMissed, stop);

    /// <summary>The same as <see cref="ReadAsync{T}"/>, as a source of Akka.Streams.</summary>
    /// <inheritdoc cref="PeerMessages.ReceivedMessages{T}" path="/*[not(self::summary) and not(@name='peer')]"/>
    public Source<Received<T>, Task> ReceivedMessages<T>(string type, Action<IPeerEvent>? onMissed = null)
    {
        ArgumentNullException.ThrowIfNull(type);
        return PeerMessages.SourceOf(() => OpenReader<T>(type), onMissed);
    }

    /// <summary>The same as <see cref="ReadAsync{T}"/>, for an actor, until it stops. It gets the reports of losses too.</summary>
    /// <returns>The subscription; dispose it to end it.</returns>
    public IDisposable Subscribe<T>(string type, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return ActorFeed.Start(OpenReader<T>(type), subscriber);
    }

    /// <summary>
    /// Looks for other members, and returns up to 64 of them in random order. That is all of them in a channel of up to 20, unless some
    /// cannot be reached now. A relay's pages are not among them.
    /// </summary>
    /// <exception cref="RequestException">Within <c>hypertoken.ask-timeout</c>, the peer could not tell whether it is alone.</exception>
    public Task<IReadOnlyList<PeerId>> GetMembersAsync(CancellationToken stop = default) =>
        MemberAsking.FindMembersAsync(_peer, Seat, stop);

    /// <summary>
    /// Asks any other member, and returns its answer. If that one fails, refuses or is silent for some seconds, the next is asked, so
    /// several may handle the request.
    /// </summary>
    /// <param name="type">The application's name for the kind of request, at most 256 characters.</param>
    /// <param name="request">The content, at most <c>hypertoken.broadcast.max-payload</c>.</param>
    /// <param name="timeout">How long to wait for all of them, at most an hour. By default, <c>hypertoken.ask-timeout</c>.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="RequestException">
    /// No member has answered. Its failure is that of the last one, or <see cref="RequestFailure.NoRoute"/> if no other was found.
    /// </exception>
    public async Task<TAnswer> AskAsync<TAnswer>(string type, object request, TimeSpan? timeout = null, CancellationToken stop = default)
    {
        var payload = PeerMessages.PayloadOf(_peer, request);
        return await MemberAsking.AskAsync<TAnswer>(_peer, Seat, type, payload, timeout, stop).ConfigureAwait(false);
    }

    /// <summary>Asks one member, which handles the request at most once.</summary>
    /// <param name="member">The member to ask, from <see cref="GetMembersAsync"/> or <see cref="Received{T}.From"/>.</param>
    /// <param name="type">The application's name for the kind of request, at most 256 characters.</param>
    /// <param name="request">The content, at most <c>hypertoken.broadcast.max-payload</c>.</param>
    /// <param name="timeout">How long to wait, at most an hour. By default, <c>hypertoken.ask-timeout</c>.</param>
    /// <param name="stop">Cancels the wait. The request may be handled nevertheless.</param>
    /// <exception cref="RequestException">There is no answer. <see cref="RequestException.Failure"/> says why.</exception>
    public Task<TAnswer> AskAsync<TAnswer>(
        PeerId member, string type, object request, TimeSpan? timeout = null, CancellationToken stop = default) =>
        Seat.RefusalIfLeft() is { } refusal
            ? Task.FromException<TAnswer>(refusal)
            : PeerAsking.AskAsync<TAnswer>(_peer, member, type, request, timeout, Seat.Id, stop);

    /// <summary>Answers the channel's requests of one type, until it is left. Other channels have handlers of their own.</summary>
    /// <param name="type">The application's name for the kind of request. It can have one handler.</param>
    /// <param name="handler">Gets the request and the id of the member that asks, as a handler of <see cref="PeerAsking"/> does.</param>
    /// <returns>Dispose it to remove the handler.</returns>
    public IDisposable Answer<TRequest, TAnswer>(string type, Func<TRequest, PeerId, CancellationToken, Task<TAnswer>> handler)
        where TAnswer : notnull => Answering.Add(type, handler);

    /// <summary>Answers the channel's requests of one type with a handler that returns at once.</summary>
    /// <returns>Dispose it to remove the handler.</returns>
    public IDisposable Answer<TRequest, TAnswer>(string type, Func<TRequest, PeerId, TAnswer> handler)
        where TAnswer : notnull => Answering.Add(type, handler);

    /// <summary>Lets an actor answer the channel's requests of one type; see <see cref="PeerAsking.Answer{TRequest}"/>.</summary>
    /// <returns>Dispose it to remove the actor.</returns>
    public IDisposable Answer<TRequest>(string type, IActorRef actor) => Answering.Add<TRequest>(type, actor);

    /// <summary>
    /// Leaves the channel, and ends its readers and handlers. The task completes when other peers have this one's last broadcasts, or
    /// when these have made no progress for ten seconds.
    /// </summary>
    /// <returns>The number of broadcasts that this peer has given up, because no other peer has acknowledged them.</returns>
    /// <exception cref="PeerUnavailableException">The peer has stopped or crashed first.</exception>
    public Task<int> LeaveAsync() => Seat.LeaveAsync();

    /// <summary>Leaves as <see cref="LeaveAsync"/> does, and never throws.</summary>
    public ValueTask DisposeAsync() => Seat.DisposeAsync();

    private Answering Answering => Seat.RefusalIfLeft() is { } refusal ? throw refusal : new(_peer, Seat);

    private TypedReader<T> OpenReader<T>(string type)
    {
        ArgumentNullException.ThrowIfNull(type);
        return new TypedReader<T>(_peer, _subscriptions, type);
    }
}
