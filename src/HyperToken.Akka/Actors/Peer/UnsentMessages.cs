using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Actors;

/// <summary>Tells which of a peer's own broadcasts would be lost if it stopped now. For the peer's actor alone.</summary>
internal sealed class UnsentMessages(PeerComponent peer, Publisher publisher, ChannelProtocol channels, LinkBook links)
{
    /// <summary>Links share the line, so each may have to wait while all others send a first window at 500 kbit/s.</summary>
    private static readonly TimeSpan TimePerLink = TimeSpan.FromSeconds(SendWindow.InitialBytes / 62_500.0);

    /// <summary>The messages that the links have not been given.</summary>
    public int Queued => Publishers.Sum(each => each.QueuedCount) + Outboxes.Sum(outbox => outbox.UnsentCount);

    /// <inheritdoc cref="UnconfirmedMessages.GivenUp"/>
    public int GivenUp => Outboxes.Sum(outbox => outbox.Unconfirmed.GivenUp);

    /// <summary>The messages that are queued, or that no other peer has acknowledged.</summary>
    public int Count => Queued + Unconfirmed;

    /// <inheritdoc cref="Publisher.IsFlowing"/>
    public bool AreFlowing => Publishers.Any(each => each.IsFlowing);

    /// <summary>Whether the queues are empty, all receivers have acknowledged, and no direct message waits its turn.</summary>
    public bool AreAllAcknowledged => Queued == 0 && Outboxes.All(outbox => outbox.IsAllAcknowledged)
        && peer.Features.DirectRouter.OwnWaiting == 0;

    private int Unconfirmed => Outboxes.Sum(outbox => outbox.Unconfirmed.Count);

    private IEnumerable<Publisher> Publishers => channels.Publishers.Prepend(publisher);

    private IEnumerable<BroadcastOutbox> Outboxes =>
        (peer.Features.ChannelsIfStarted?.All ?? []).Select(channel => channel.Broadcasts.Outbox).Prepend(peer.Outbox);

    public SendProgress Measure()
    {
        SendProgress[] scopes = [.. Outboxes.Select(outbox => outbox.MeasureUnsent())];
        var pending = scopes.Sum(scope => scope.PendingBytes);
        var confirmed = scopes.Sum(scope => scope.ConfirmedBytes);
        var patience = scopes.Max(scope => scope.Patience);
        var timeOfLinks = TimeSpan.Zero;
        foreach (var link in StreamLinks())
        {
            var own = link.OwnPayloads;
            pending += own.PendingBytes;
            confirmed += own.ConfirmedBytes;
            if (own.PendingBytes > 0)
                timeOfLinks += TimePerLink;
        }

        return new SendProgress(pending, confirmed, Longer(patience, Congestion.Capped(timeOfLinks)));
    }

    /// <summary>Describes what others lack, for a warning; null if they lack nothing.</summary>
    /// <param name="givenUp">The messages that were given up.</param>
    public string? Describe(int givenUp)
    {
        if (Count + givenUp > 0)
            return $"{Count + givenUp} of its messages were not sent, or not acknowledged";

        long[] lacking = [.. StreamLinks().Select(link => link.OwnPayloads.PendingBytes).Where(bytes => bytes > 0)];
        return lacking.Length == 0
            ? null
            : $"up to {(lacking.Max() + 1023) >> 10} KiB of its messages have not reached {lacking.Length} of its neighbours";
    }

    /// <summary>
    /// Describes what a peer loses that stops without leaving. A few bytes fit into a socket, and within a process a message arrives when
    /// it is sent. Only their acknowledgements come too late, which is no reason for a warning.
    /// </summary>
    public string? DescribeAtStop() =>
        GivenUp > 0 || (StreamLinks().Any() ? Measure().PendingBytes > UplinkBacklog.BurstBytes : links.Count == 0 && Unconfirmed > 0)
            ? Describe(GivenUp)
        : Queued > 0 ? $"{Queued} of its messages were not sent"
        : null;

    /// <summary>Lets the links pass on all that their sockets take, which is sent even after the peer has stopped.</summary>
    public void ReleaseToSockets()
    {
        foreach (var link in StreamLinks())
            link.EndPacing();
    }

    private IEnumerable<StreamLink> StreamLinks() => links.All.OfType<StreamLink>();
}
