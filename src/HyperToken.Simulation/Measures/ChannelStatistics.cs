using HyperToken.Overlay;
using HyperToken.Simulation.Channels;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Measures;

/// <summary>The figures of channels. They are about the honest peers that are members at the end.</summary>
internal static class ChannelStatistics
{
    /// <summary>The workers add up fractions of payloads in any order, which must not show in a result.</summary>
    private const int Digits = 6;

    /// <summary>Returns the figures of the small channels or of the large one, or null if there is none.</summary>
    public static ChannelFigures? Of(SimulationWorld world, bool isLarge)
    {
        if (world.Channels?.All.Where(channel => channel.IsLarge == isLarge).ToArray() is not [_, ..] channels)
            return null;

        var members = HonestMembers(world, channels).ToArray();
        var owed = members.SelectMany(
            member => member.Channel.OwedTo(member.Stay!), (member, each) => member.Stay!.LatencyMicros[each.Number]);
        var firstMessages = members.Where(member => member.IsLate && member.Stay!.FirstMessageAt != Instant.Never)
            .Select(member => int.CreateSaturating(member.Stay!.FirstMessageAt.Micros - member.Stay.BeganAt.Micros));
        var traffic = world.Channels.TrafficOf(isLarge);
        return new ChannelFigures
        {
            Expected = owed.LongCount(),
            UnexplainedMisses = UnexplainedMisses(world, channels).LongCount(),
            DeliveredTwice = traffic.DeliveredTwice,
            CopiesAtMember = Ratio(traffic.CopiesAt(ChannelPart.Member), traffic.Deliveries),
            AllCopies = Ratio(traffic.AllCopies, traffic.Deliveries),
            CopiesAtOtherLeaves = Math.Round(traffic.CopiesAt(ChannelPart.OtherLeaf), Digits),
            OtherServersRate = Ratio(traffic.CopiesAt(ChannelPart.OtherServer), traffic.AllCopies),
            LatencyMs = DeliveryStatistics.Percentiles([.. owed.Where(micros => micros > 0).Order()]),
            FirstMessageMs = DeliveryStatistics.Percentiles([.. firstMessages.Order()]),
            UpkeepBytes = isLarge ? null : world.Channels.Upkeep,
        };
    }

    /// <summary>Returns the broadcasts that members lack, although another member has them and nothing keeps them apart.</summary>
    public static IEnumerable<(SimulatedMember Member, Publication Broadcast)> UnexplainedMisses(
        SimulationWorld world, IEnumerable<SimulatedChannel> channels) =>
        from member in HonestMembers(world, channels)
        from owed in member.Channel.OwedTo(member.Stay!)
        where member.Stay!.LatencyMicros[owed.Number] == 0 && !world.IsKeptFrom(member.Peer, owed.Origin.Peer, owed.At, world.Loop.Now)
            && member.Channel.IsHeld(owed, holder => !world.Peers[holder.Peer].IsHostile)
        select (member, owed);

    private static IEnumerable<SimulatedMember> HonestMembers(SimulationWorld world, IEnumerable<SimulatedChannel> channels) =>
        channels.SelectMany(channel => channel.Members).Where(member => member.Stay is not null && !world.Peers[member.Peer].IsHostile);

    private static double? Ratio(double part, double whole) => whole == 0 ? null : Math.Round(part / whole, Digits);
}
