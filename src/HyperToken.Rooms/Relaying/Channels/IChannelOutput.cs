using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The requests of a relay to its peer about channels. The relay has one <i>seat</i> in a channel for all its pages, and numbers its seats
/// and its calls. The host passes each <see cref="ChannelReport"/> to <see cref="RelayComponent.HearChannel"/>.
/// </summary>
internal interface IChannelOutput
{
    /// <summary>Joins a channel. <see cref="ChannelReport.Joined"/> or <see cref="ChannelReport.JoinFailed"/> follows.</summary>
    void Join(ulong seat, string name);

    /// <summary>Gives a seat up, after its join has ended in either way.</summary>
    void Leave(ulong seat);

    /// <summary>Broadcasts for a page. <see cref="ChannelReport.Published"/> or <see cref="ChannelReport.CallFailed"/> follows.</summary>
    void Publish(ulong seat, ulong call, string clientId, ChannelContent content);

    /// <summary>Asks the members in turn. <see cref="ChannelReport.Answered"/> or <see cref="ChannelReport.CallFailed"/> follows.</summary>
    void Ask(ulong seat, ulong call, string clientId, ChannelContent content, TimeSpan timeout);
}

/// <summary>An outcome of a request to <see cref="IChannelOutput"/>, or news from a channel.</summary>
internal abstract record ChannelReport
{
    internal sealed record Joined(ulong Seat) : ChannelReport;

    internal sealed record JoinFailed(ulong Seat, ChannelError Error) : ChannelReport;

    /// <summary>A broadcast of anybody but this relay's pages.</summary>
    internal sealed record Received(ulong Seat, EnvelopeBody Body) : ChannelReport;

    /// <summary>Broadcasts are lost, or may be. The origin and the count are null if they are not known.</summary>
    internal sealed record Missed(ulong Seat, PeerId? Origin, long? Count) : ChannelReport;

    /// <summary>The peer has given a page's broadcast its number. These reports come in the order of those numbers.</summary>
    internal sealed record Published(ulong Call, EnvelopeBody Body) : ChannelReport;

    internal sealed record Answered(ulong Call, ReadOnlyMemory<byte> Payload) : ChannelReport;

    internal sealed record CallFailed(ulong Call, ChannelError Error) : ChannelReport;
}
