using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken;

/// <content>Messages to every peer, and to one.</content>
public sealed partial class HyperTokenPeer
{
    /// <summary>
    /// Publishes a message to every peer. While the send buffer has capacity, the task completes at once, and the message leaves with the
    /// next pack. The task waits under back-pressure, until the first parts of a large message are sent, and until the message is in the
    /// peer's log file, if there is one.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">
    /// The message was not published: too many others are waiting (<c>hypertoken.publish.max-waiting</c>), or it has waited for too long
    /// (<c>publish.max-wait</c>).
    /// </exception>
    public Task<BroadcastReceipt> BroadcastAsync(string type, ReadOnlyMemory<byte> payload) => PublishAsync(new ReceiptedPublication(type, payload));

    /// <summary>
    /// Publishes a message to every peer, and reports the progress. The task completes when other peers have all of the message and can
    /// spread it without this peer. A small message is reported once, when the links have accepted it.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="progress">Called on any thread, one report at a time. It may be slow; its exceptions are logged.</param>
    /// <param name="stop">Cancels the wait. Once the call has begun, the message is published nevertheless.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">The message was not published: see <see cref="BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    /// <exception cref="PeerUnavailableException">The peer stopped or crashed during the transfer; the message may be lost.</exception>
    public async Task<BroadcastReceipt> BroadcastAsync(
        string type, ReadOnlyMemory<byte> payload, IProgress<BroadcastProgress> progress, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(progress);
        stop.ThrowIfCancellationRequested();
        var reports = new ProgressReports(progress, Logging.GetLogger(Extension.System, this));
        var publishing = PublishAsync(new ReceiptedPublication(type, payload) { Progress = reports });
        var receipt = await publishing.WaitAsync(stop).ConfigureAwait(false);

        // The transfer has no time-out, so it must fail when the peer stops.
        using var end = _stopped.Register(() => reports.Fail(HasStopped()));
        await reports.RunAsync(stop).ConfigureAwait(false);
        return receipt;
    }

    /// <summary>Publishes a message to every peer and counts the receivers: each reports its subtree to its parent.</summary>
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

    /// <summary>Queues broadcasts, in order, until a task completes or fails.</summary>
    internal async Task HoldBroadcastsAsync(Task until)
    {
        Pause(true);

        // Their callers must get an answer before ask-timeout is over.
        await until.WaitAsync(_timeout / 2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Pause(false);

        // Wake the peer's actor, which notifies the topics whether the peer is still joining.
        void Pause(bool isPaused)
        {
            _memory.Publications.Pause(isPaused);
            Actor.Tell(PublishQueue.Filled.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>Caps the time-out of an acknowledged broadcast at half of <c>hypertoken.ask-timeout</c>.</summary>
    internal TimeSpan ReachLimit(TimeSpan wanted) => wanted < _timeout / 2 ? wanted : _timeout / 2;

    /// <summary>Sends a message to one peer. Other peers forward it if this peer does not know the receiver.</summary>
    /// <param name="target">The receiver.</param>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <returns>
    /// Whether the message arrived; known after <c>hypertoken.route.timeout</c> at the latest. If the payload is longer than
    /// <c>hypertoken.broadcast.max-whole</c>, that time counts for each chunk of it.
    /// </returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    public Task<SendOutcome> SendAsync(PeerId target, string type, ReadOnlyMemory<byte> payload) => SendAsync(target, type, payload, clientId: null);

    /// <summary>
    /// Sends a message to a client of a relay, such as a browser. The client gets <c>{"type":…,"payload":…,"fromPeerId":…}</c> and can answer to this
    /// peer's id.
    /// </summary>
    /// <param name="clientId">The <see cref="Overlay.Broadcast.EnvelopeBody.ClientId"/> of a message from the client.</param>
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

    /// <summary>A large message has no overall time-out: only the links know how long its chunks take.</summary>
    private TimeSpan WayOf(ReadOnlyMemory<byte> payload, TimeSpan whole) =>
        payload.Length > Settings.Peer.Broadcast.MaxWholeBytes ? Timeout.InfiniteTimeSpan : whole;
}
