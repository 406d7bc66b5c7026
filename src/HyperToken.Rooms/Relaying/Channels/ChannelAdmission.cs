using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>Decides whether a page may join a channel.</summary>
internal sealed class ChannelAdmission(RelaySettings settings, PageChannelList channels, RelayCounters counters)
{
    /// <summary>An access check that was written for rooms knows nothing of channels, so its silence must not open them.</summary>
    private const string UncheckedRule = "This relay checks access to rooms, so it admits pages only to the channels that it is told to. "
        + "Set ClientSettings.AuthorizeChannel.";

    /// <summary>Returns why the page is refused, or null. It counts a refusal, and charges an admission to the page's rate.</summary>
    /// <param name="client">The page.</param>
    /// <param name="name">The channel's name.</param>
    /// <param name="permit">The decision of the application's access check for channels, or null if it has none.</param>
    /// <param name="now">The current time.</param>
    public ChannelError? TryAdmit(RelayClient client, string name, RoomPermit? permit, Instant now)
    {
        if (ChannelId.FindProblem(name) is { } problem)
        {
            counters.Unreadable++;
            return new ChannelError(ChannelErrorCode.Invalid, problem);
        }

        if (client.Traits.IsVisitor)
        {
            counters.Withheld++;
            return new ChannelError(ChannelErrorCode.Forbidden, Visitors.Rule);
        }

        if (CheckAccess(client, permit) is { } forbidden)
        {
            counters.Forbidden++;
            return forbidden;
        }

        var overLimit = CheckLimits(client, name, now);
        if (overLimit is not null)
            counters.OverLimit++;

        return overLimit;
    }

    private static ChannelError? CheckAccess(RelayClient client, RoomPermit? permit) => permit switch
    {
        null when client.Traits.RequiresAuthorization => new(ChannelErrorCode.Forbidden, UncheckedRule),
        { HasCheckFailed: true } => new(ChannelErrorCode.Failed, "The relay's access check has failed. Its log has the cause."),
        { MayEnter: false } => new(ChannelErrorCode.Forbidden, "This client may not join this channel."),
        _ => null,
    };

    private ChannelError? CheckLimits(RelayClient client, string name, Instant now)
    {
        var max = settings.MaxChannelsPerClient;
        var joined = client.Channels ??= new ClientChannels(max);
        if (joined.ByName.ContainsKey(name))
            return null;

        if (joined.ByName.Count >= max)
        {
            return new ChannelError(
                ChannelErrorCode.Limit, $"A page may be in {max} channels. Leave one, or raise hypertoken.relay.max-channels-per-client.");
        }

        return channels.Find(name) is not null || joined.TryChargeJoin(now)
            ? null
            : new ChannelError(ChannelErrorCode.Busy, "This page joins too many channels in a short time. Join again later.");
    }
}
