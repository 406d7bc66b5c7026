using HyperToken.Common;
using HyperToken.FanOut;
using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>
/// Assigns a broadcast its sequence number on the caller's thread, so that the publish call completes at once. A caller that needs more,
/// such as a write to a file or a count of receivers, waits for the actor.
/// </summary>
internal sealed class BroadcastAdmission : IAdmission
{
    private const int Unknown = -1;

    private readonly MessageFactory _messageFactory;
    private readonly PeerProtocols _protocols;
    private readonly PeerClock _clock;
    private volatile int _fanOut = Unknown;
    private ulong _lastNumber;

    public BroadcastAdmission(MessageFactory messageFactory, PeerProtocols protocols, PeerClock clock)
    {
        _messageFactory = messageFactory;
        _protocols = protocols;
        _clock = clock;

        // The peer's actor numbers broadcasts too. A channel that is joined again while it is carried goes on with its numbers.
        messageFactory.SharedCounter ??= () => Interlocked.Increment(ref _lastNumber);
    }

    /// <summary>The number of contacts that the next pack goes to, or null if they may have changed since the last pack.</summary>
    public int? FanOut
    {
        set => _fanOut = value ?? Unknown;
    }

    public bool TryAdmit(Publication publication)
    {
        var fanOut = _fanOut;

        // A receipt states the number of contacts, so its caller waits for the actor while that number is unknown.
        var isResultKnown = publication is PlainPublication || (publication is ReceiptedPublication && fanOut != Unknown);
        if (!isResultKnown || publication is not { RequiredDiskCopies: null, Progress: null, WaitsIndefinitely: false }
            || !_protocols.MayAdmit(publication)
            || !_messageFactory.MayBuffer(publication.Type, publication.Payload))
            return false;

        var message = _messageFactory.Compose(publication.Type, publication.PayloadToKeep(), target: null, _clock.Now);
        publication.NumberedMessage = message;
        _protocols.OnAdmitted(publication);
        publication.Succeed(message, fanOut);
        return true;
    }
}
