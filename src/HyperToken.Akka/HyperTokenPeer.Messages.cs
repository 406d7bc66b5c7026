using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken;

/// <content>Broadcasts and direct messages.</content>
public sealed partial class HyperTokenPeer
{
    /// <summary>
    /// Publishes a message to every peer. Normally the task completes immediately, and the message is sent with the next pack. The task
    /// waits while the network applies back-pressure, until the first chunks of a large message are sent, and until the peer's log file, if
    /// any, has stored the message.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">
    /// The message was not published: too many messages are waiting (<c>hypertoken.publish.max-waiting</c>), or it has waited for too long
    /// (<c>publish.max-wait</c>).
    /// </exception>
    public Task<BroadcastReceipt> BroadcastAsync(string type, ReadOnlyMemory<byte> payload) => PublishAsync(new ReceiptedPublication(type, payload));

    /// <summary>
    /// Publishes a message to every peer, and reports the progress of the upload. The task completes when other peers have received all of
    /// the message and can spread it without this peer. A small message is reported once, when the links have accepted it.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="progress">Called on any thread, one report at a time. It may be slow; its exceptions are logged.</param>
    /// <param name="stop">Cancels only the wait. Once the call has started, the message is still published.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">The message was not published: see <see cref="BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    /// <exception cref="PeerUnavailableException">The peer stopped or crashed before other peers had received every chunk, so the message may not arrive.</exception>
    public async Task<BroadcastReceipt> BroadcastAsync(
        string type, ReadOnlyMemory<byte> payload, IProgress<BroadcastProgress> progress, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(progress);
        stop.ThrowIfCancellationRequested();
        var reports = new ProgressReports(progress, Logging.GetLogger(Extension.System, this));
        var publishing = PublishAsync(new ReceiptedPublication(type, payload) { Progress = reports });
        var receipt = await publishing.WaitAsync(stop).ConfigureAwait(false);

        // The upload has no time-out, so it must fail when the peer stops.
        using var end = _stopped.Register(() => reports.Fail(HasStopped()));
        await reports.RunAsync(stop).ConfigureAwait(false);
        return receipt;
    }

    /// <summary>Publishes a message to every peer and counts the peers it reaches: each peer reports the count of its subtree to its parent.</summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="limit">How long to wait for the reports: more than zero, and less than <c>hypertoken.ask-timeout</c>.</param>
    /// <returns>How many peers are known to have the message, and whether the whole network has reported.</returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The limit is out of range.</exception>
    /// <exception cref="PeerBusyException">The message was not published: see <see cref="BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    public Task<ReachKnown> BroadcastAcknowledgedAsync(string type, ReadOnlyMemory<byte> payload, TimeSpan limit) =>
        PublishAsync(new AcknowledgedPublication(type, payload, CheckReachLimit(limit)));

    internal TimeSpan CheckReachLimit(TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(limit, _timeout);
        return limit;
    }

    /// <inheritdoc cref="Publish"/>
    internal Task<TResult> PublishAsync<TResult>(Publication<TResult> publication)
    {
        Publish(publication);
        return publication.Task;
    }

    /// <summary>Queues a message for the peer's stream of broadcasts.</summary>
    internal void Publish(Publication publication) => _memory.Publications.Add(publication);

    /// <summary>Holds broadcasts back, in order, until a task completes or fails.</summary>
    internal async Task HoldBroadcastsAsync(Task until)
    {
        Pause(true);

        // Publishers must get a result before ask-timeout expires.
        await until.WaitAsync(_timeout / 2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Pause(false);

        // Wakes the peer, which notifies its topics whether it is still joining.
        void Pause(bool isPaused)
        {
            _memory.Publications.Pause(isPaused);
            Actor.Tell(PublishQueue.Filled.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>Caps a time-out for <see cref="BroadcastAcknowledgedAsync"/> at half of <c>hypertoken.ask-timeout</c>.</summary>
    internal TimeSpan ReachLimit(TimeSpan wanted) => wanted < _timeout / 2 ? wanted : _timeout / 2;

    /// <summary>Sends a message to one peer. Other peers forward it if this peer does not know the receiver.</summary>
    /// <param name="target">The receiver.</param>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <returns>
    /// Whether the message arrived; known after <c>hypertoken.route.timeout</c> at the latest. If the payload is longer than
    /// <c>hypertoken.broadcast.max-whole</c>, the time-out applies to each chunk.
    /// </returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    public Task<SendOutcome> SendAsync(PeerId target, string type, ReadOnlyMemory<byte> payload) => SendAsync(target, type, payload, clientId: null);

    /// <summary>
    /// Sends a message to a client of a relay, such as a browser. The client gets <c>{"type":…,"payload":…,"fromPeerId":…}</c> and can answer to this
    /// peer's id.
    /// </summary>
    /// <param name="clientId">The client's id, as in the <see cref="Overlay.Broadcast.EnvelopeBody.ClientId"/> of its messages.</param>
    /// <param name="type">The kind of message, at most 256 characters.</param>
    /// <param name="payload">The content: a JSON object or array, or text.</param>
    /// <returns>Whether the client's relay accepted the message; <see cref="SendOutcome.NoRoute"/> if there is no such relay.</returns>
    /// <exception cref="ArgumentException">The id is not a client's, or type or payload is too long.</exception>
    public async Task<SendOutcome> SendToClientAsync(string clientId, string type, ReadOnlyMemory<byte> payload)
    {
        var home = ClientLetter.HomeOf(clientId);
        var found = await FindNodeAsync(home).ConfigureAwait(false);
        return ClientId.RelayAmong(found.Closest, home.Prefix) is { } relay
            ? await SendAsync(relay, RelayComponent.MessageType, ClientLetter.Write(clientId, type, payload)).ConfigureAwait(false)
            : SendOutcome.NoRoute;
    }

    /// <summary>Sends a message to one peer, optionally on behalf of a client of this peer's relay.</summary>
    internal async Task<SendOutcome> SendAsync(PeerId target, string type, ReadOnlyMemory<byte> payload, string? clientId) =>
        (await AskAsync<SendCompleted>(new PeerRequests.Send(target, type, payload, clientId), WayOf(payload, Settings.Peer.RouteTimeout)).ConfigureAwait(false)).Outcome;

    /// <summary>A chunked message has no overall time-out, because its duration depends on the speed of the links.</summary>
    private TimeSpan WayOf(ReadOnlyMemory<byte> payload, TimeSpan whole) =>
        payload.Length > Settings.Peer.Broadcast.MaxWholeBytes ? Timeout.InfiniteTimeSpan : whole;
}
