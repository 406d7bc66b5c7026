using HyperToken.Actors;
using HyperToken.Inspection;

namespace HyperToken.Operations;

/// <summary>Shows the channels of one peer.</summary>
internal sealed class ChannelsQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public const string QueryName = "channels";

    private const int MaxRows = 1024;

    public string Name => QueryName;

    public string Does => "the channels that it has joined, and how many it carries or keeps";

    public async Task<object> AnswerAsync(string argument, CancellationToken stop)
    {
        if (argument.Length > 0)
            throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

        var (joined, carried, kept, bytes) = ChannelsReport.In(await peer.InspectAsync().ConfigureAwait(false));
        var busiest = joined.OrderByDescending(each => each.Published + each.Delivered).ThenBy(each => each.Id.Hash).Take(MaxRows);
        return new ChannelsView(peer.Id.ToString(), joined.Count, carried, kept, bytes, [.. busiest.Select(ChannelView.Of)]);
    }
}

/// <summary>The answer to <c>channels</c>; see <see cref="ChannelsReport"/>. It lists the busiest of the joined channels.</summary>
internal sealed record ChannelsView(string Id, int Joined, int Carried, int Kept, long Bytes, IReadOnlyList<ChannelView> Channels);

/// <summary>Shows a <see cref="JoinedChannel"/>. Its name admits anybody, so <see cref="ViewFormat.PublicJson"/> leaves it out.</summary>
internal sealed record ChannelView(
    string Name, string Hash, bool IsForPagesOnly, int Participants, string? Carrier, long Published, long Delivered)
{
    public static ChannelView Of(JoinedChannel channel) => new(
        channel.Name,
        channel.Id.ShortId,
        channel.IsForPagesOnly,
        channel.Participants,
        channel.Carrier?.ToString(),
        channel.Published,
        channel.Delivered);
}
