using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>The parts of a peer that its channels need.</summary>
/// <param name="Runtime">The clock and the log.</param>
/// <param name="Self">The contact record with which the peer has started.</param>
/// <param name="Settings">The peer's settings.</param>
/// <param name="Subscribers">Those outside channels, which count the drops of all.</param>
/// <param name="Publications">The queue for the whole network, which knows whether the peer is stopping.</param>
internal sealed record ChannelSetup(
    PeerRuntime Runtime, Contact Self, HyperTokenSettings Settings, Subscribers Subscribers, PublishQueue Publications)
{
    public PeerClock Clock => Runtime.Clock;
}
