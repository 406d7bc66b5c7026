using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>The output of a channel's turns. It names the channel in each frame, and queues the signals for its scope.</summary>
internal sealed class ChannelOutput(ChannelId channel, ChannelLinks links) : IPeerOutput
{
    private readonly Queue<PeerSignal> _signals = [];

    /// <summary>The turn of the whole peer in which the channel's turn runs.</summary>
    public Turn Network { get; set; }

    /// <summary>Whether the application gets the channel's messages and signals. A mere carrier has none that would.</summary>
    public bool HasApplication { get; set; }

    public long Delivered { get; private set; }

    public void Send(Contact to, Frame frame) => links.Send(to, channel, frame, Network);

    public void Signal(PeerSignal signal) => _signals.Enqueue(signal);

    public void Deliver(EnvelopeBody body, int hops)
    {
        // It skips the queue, because a trace has to know of the message before this peer forwards it.
        if (body.Type == InternalMessageTypes.Status)
            Network.Signal(new ChannelStatusAsked(channel, body, hops, IsMember: HasApplication));

        if (!HasApplication)
            return;

        // The host needs the others too, because they take numbers for which a relay would wait.
        if (InternalMessageTypes.IsForApplication(body.Type, body.ClientId))
            Delivered++;

        Network.Signal(new ChannelDelivery(channel, body, hops));
    }

    public PeerSignal? TakeSignal() => _signals.TryDequeue(out var signal) ? signal : null;
}
