using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// A subscriber that pulls the messages of one type, and the reports of losses. Other messages take no room in its backlog. The peer's
/// actor fills it, and one task at a time reads it.
/// </summary>
internal sealed class MessageReader : IRecipient, IDisposable
{
    private readonly HandlerBacklog _backlog;
    private readonly IActorRef _peer;
    private readonly CancellationTokenRegistration _peerStopped;
    private readonly Channel<bool> _wakeUps = Channel.CreateBounded<bool>(1);

    public MessageReader(string type, Subscribers source, BacklogLimit limit, PeerRequester peer)
    {
        Type = type;
        Source = source;
        _peer = peer.Actor;
        _backlog = new HandlerBacklog(_ => _wakeUps.Writer.TryWrite(true), limit);

        // The peer may stop before it hears of this reader.
        _peerStopped = peer.Stopped.UnsafeRegister(_ => _backlog.End(), state: null);
    }

    public string Type { get; }

    /// <summary>The subscribers of the peer, or of one of its channels.</summary>
    public Subscribers Source { get; }

    public long BacklogBytes => _backlog.BacklogBytes;

    /// <summary>Returns the next event, or null after the last one of a peer that has stopped.</summary>
    public async ValueTask<IPeerEvent?> ReadAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        while (true)
        {
            if (_backlog.TryTake(out var next) || _backlog.IsFinished)
                return next;

            await _wakeUps.Reader.ReadAsync(stop).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _peerStopped.Dispose();
        _backlog.End();
        _peer.Tell(new Closed(this), ActorRefs.NoSender);
    }

    void IRecipient.Deliver(EnvelopeBody body, int hops)
    {
        if (body.Type == Type)
            _backlog.Deliver(body, hops);
    }

    void IRecipient.Tell(IPeerEvent peerEvent)
    {
        if (peerEvent is MessagesMissed or MessagesPossiblyMissed)
            _backlog.Tell(peerEvent);
    }

    void IRecipient.Flush() => _backlog.Flush();

    void IRecipient.End()
    {
        _peerStopped.Unregister();
        _backlog.End();
    }

    /// <summary>Asks the peer's actor to fill a reader from now on.</summary>
    internal sealed record Opened(MessageReader Reader) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>Asks the peer's actor to forget a reader.</summary>
    internal sealed record Closed(MessageReader Reader) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
