using System.Runtime.Intrinsics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Ordering;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>A channel in which this relay has a seat. It passes the channel's broadcasts on to the pages that have joined it.</summary>
internal sealed class PageChannel(string name, ulong seat, PeerId self, RelaySettings settings, RelayCounters counters)
{
    /// <summary>The maximum number of broadcasts that wait for earlier ones.</summary>
    public const int MaxHeldBack = 1000;

    private const int MaxOrigins = 1024;

    /// <summary>A repaired broadcast arrives after later ones, and pages rely on each sender's order.</summary>
    private readonly OriginOrder<EnvelopeBody> _order = new(settings.OrderPatience, MaxHeldBack, MaxOrigins, () => counters.GapsGivenUp++);

    public string Name => name;

    public ulong Seat => seat;

    public bool IsJoined { get; set; }

    /// <summary>The pages, including those that wait for the relay's join.</summary>
    public HashSet<PageMembership> Pages { get; } = [];

    /// <summary>The number of the pages' broadcasts that the peer has yet to take. Leaving would lose them.</summary>
    public int Unpublished { get; set; }

    public long UnpublishedBytes { get; set; }

    public bool IsUnused => IsJoined && Pages.Count == 0 && Unpublished == 0;

    public Instant NextDeadline => _order.NextDeadline;

    public void Receive(EnvelopeBody body, Instant now)
    {
        // The broadcasts of the peer's own application are in order, and share their numbers with those of the pages.
        if (body.Origin == self)
            Deliver(body);
        else
            _order.Add(SenderOf(body), body.Incarnation, body.Sequence, body, now, Deliver);
    }

    public void Advance(Instant now) => _order.Advance(now, Deliver);

    /// <summary>Nothing is dropped for a slow page. It is disconnected, and so knows that it may have missed messages.</summary>
    public void Send(ServerMessage message, RelayClient? except = null)
    {
        foreach (var page in Pages)
        {
            if (page.Client != except)
                page.Client.Send(message, Urgency.Certain);
        }
    }

    /// <summary>Each join of an origin counts as a sender of its own, because its incarnations in a channel do not grow.</summary>
    private static PeerId SenderOf(EnvelopeBody body)
    {
        var stream = StreamId.Of(body.Origin, body.Incarnation);
        return new PeerId(Vector256.Create(stream.High, stream.Low, 0, 0));
    }

    private void Deliver(EnvelopeBody body)
    {
        // It has only filled a gap in its origin's numbers.
        if (!InternalMessageTypes.IsForApplication(body.Type, body.ClientId))
            return;

        if (body.ClientId is not { } client)
            Send(ChannelNotices.FromPeer(name, body));
        else if (ClientId.TryReadHome(client, out var home) && home == body.Origin.Prefix
            && ChannelContent.Read(body.Payload) is { } content && content.Type == body.Type)
            Send(ChannelNotices.FromPage(name, body, content.Json.Span));
        else
            counters.Refused++;
    }
}

/// <summary>One page in one channel. It lasts no longer than the page's connection.</summary>
internal sealed class PageMembership(RelayClient client, PageChannel channel)
{
    public RelayClient Client => client;

    public PageChannel Channel => channel;

    /// <summary>The decision of the application's access check for channels, or null if it has none.</summary>
    public RoomPermit? Permit { get; set; }

    public bool MayPublish => Permit?.MayPublish != false;

    /// <summary>The number of the page's request to join.</summary>
    public double JoinCall { get; set; }
}
