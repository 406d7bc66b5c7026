using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Peer.Channels.Carrying;

namespace HyperToken.Actors;

/// <summary>The channels' section of a <see cref="Peers.PeerReport"/>. A peer that has never met a channel has none.</summary>
/// <param name="Joined">The channels of the application and of the relay's pages.</param>
/// <param name="Carried">The number of channels that the peer carries for leaves. It knows only their hashes.</param>
/// <param name="Kept">The number of channels whose keeper it is.</param>
/// <param name="Bytes">The memory that all channels take for repair.</param>
internal sealed record ChannelsReport(IReadOnlyList<JoinedChannel> Joined, int Carried, int Kept, long Bytes)
{
    /// <summary>Returns the section of a report, or an empty one.</summary>
    public static ChannelsReport In(Peers.PeerReport report) =>
        report.Sections.OfType<ChannelsReport>().FirstOrDefault() ?? new([], Carried: 0, Kept: 0, Bytes: 0);

    public static ChannelsReport Of(ChannelExchange channels, IEnumerable<ChannelHost> joined) =>
        new([.. joined.Select(JoinedChannel.Of)], channels.CarriedCount, channels.KeptCount, channels.Bytes);
}

/// <param name="Name">The channel's name.</param>
/// <param name="Id">Its hash.</param>
/// <param name="IsForPagesOnly">Whether only the relay's pages have joined it.</param>
/// <param name="Participants">The other members and carriers in this server's table. A leaf has none.</param>
/// <param name="Carrier">The supernode that carries the channel for this leaf, or null.</param>
/// <param name="Published">The number of broadcasts of this peer since it joined.</param>
/// <param name="Delivered">The number of those of others.</param>
internal sealed record JoinedChannel(
    string Name, ChannelId Id, bool IsForPagesOnly, int Participants, PeerId? Carrier, long Published, long Delivered)
{
    public static JoinedChannel Of(ChannelHost host) => new(
        host.Name,
        host.Id,
        host.Seats.TrueForAll(seat => seat.Kind == SeatKind.Relay),
        (host.Scope!.Role as ServerRole)?.Participants.Table.Count ?? 0,
        (host.Scope.Role as LeafRole)?.Carrier?.Id,
        host.Published,
        host.Scope.Delivered);
}
