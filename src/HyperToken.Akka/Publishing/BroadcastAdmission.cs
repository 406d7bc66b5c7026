using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;

namespace HyperToken.Publishing;

/// <summary>Numbers a broadcast in its caller's thread. A caller that waits for more, such as a file or a count, waits for the actor.</summary>
internal sealed class BroadcastAdmission(OwnMessages messages, PeerBlueprint blueprint) : IAdmission
{
    private const int Unknown = -1;

    private volatile int _sentTo = Unknown;

    /// <summary>The number of contacts that the next pack goes to, or null if they may be others than those of the last one.</summary>
    public int? SentTo
    {
        set => _sentTo = value ?? Unknown;
    }

    public bool TryAdmit(Publication publication)
    {
        var (sentTo, settings) = (_sentTo, blueprint.Settings.Peer);
        var endsEarly = publication is PlainPublication { OnDisk: null } || (publication is ReceiptedPublication { OnDisk: null } && sentTo != Unknown);
        if (!endsEarly || settings.HasLogFile || publication.Progress is not null || publication.IsPatient
            || !messages.MayBuffer(publication.Type, publication.Payload))
            return false;

        var message = publication.Message = messages.Compose(publication.Type, publication.PayloadToKeep(), target: null, blueprint.Clock.Now);
        if (publication.Echo is OwnObjectBroadcast echo)
            blueprint.Memory.Topics!.TellOfOwn(echo);

        publication.Succeed(message, sentTo);
        return true;
    }
}
