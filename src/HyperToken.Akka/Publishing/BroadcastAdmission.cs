using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;

namespace HyperToken.Publishing;

/// <summary>
/// Assigns a broadcast its sequence number on the caller's thread, so that the publish call completes at once. A caller that needs more,
/// such as a commit or a count of receivers, waits for the actor.
/// </summary>
internal sealed class BroadcastAdmission : IAdmission
{
    private const int Unknown = -1;

    private readonly MessageFactory _messages;
    private readonly PeerBlueprint _blueprint;
    private volatile int _sentTo = Unknown;
    private ulong _lastNumber;

    public BroadcastAdmission(MessageFactory messages, PeerBlueprint blueprint)
    {
        (_messages, _blueprint) = (messages, blueprint);

        // The peer's actor numbers broadcasts too.
        messages.SharedCounter = () => Interlocked.Increment(ref _lastNumber);
    }

    /// <summary>The number of contacts that the next pack goes to, or null if they may have changed since the last pack.</summary>
    public int? FanOut
    {
        set => _sentTo = value ?? Unknown;
    }

    public bool TryAdmit(Publication publication)
    {
        var sentTo = _sentTo;

        // A receipt states the number of contacts, so its caller waits for the actor while that number is unknown.
        var needsOnlyCapacity = publication is PlainPublication || (publication is ReceiptedPublication && sentTo != Unknown);
        if (!needsOnlyCapacity || publication is not { RequiredDiskCopies: null, Progress: null, WaitsIndefinitely: false }
            || _blueprint.Settings.Peer.HasLogFile
            || !_messages.MayBuffer(publication.Type, publication.Payload))
            return false;

        var message = _messages.Compose(publication.Type, publication.PayloadToKeep(), target: null, _blueprint.Clock.Now);
        publication.NumberedMessage = message;
        if (publication.SignalForTopics is OwnObjectBroadcast ownObject)
            _blueprint.Memory.Topics!.DeliverLocally(ownObject);

        publication.Succeed(message, sentTo);
        return true;
    }
}
