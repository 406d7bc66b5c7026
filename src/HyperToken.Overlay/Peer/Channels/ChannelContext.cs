using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer.Channels.Meeting;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>The parts of a peer that all its channels share.</summary>
internal sealed class ChannelContext(
    PeerSettings settings, ulong incarnation, RandomSource random, PeerCounters counters, PeerScratch scratch)
{
    /// <summary>A peer holds thousands of channels, and a hostile member could fill each with streams.</summary>
    private const int MaxStreams = 16_384;

    /// <summary>A thousand channels that change their carrier or look for each other at once would overflow a link.</summary>
    private TokenBucket _pace = new(burst: 128, TimeSpan.FromMilliseconds(4));

    private ulong _streams;

    /// <summary>The peer's settings, as they apply within a channel. Its participants may all be strangers to a cluster.</summary>
    public PeerSettings Settings { get; } = settings with
    {
        DelaysAcks = false,
        KnowsWhoIsLeft = settings.KnowsWhoIsLeft,
        StoresBroadcasts = false,
        Kademlia = new KademliaSettings { DormantSize = 20 },
        Broadcast = settings.Broadcast with
        {
            Plan = null,
            CatchUp = false,
            Repair = settings.Broadcast.Repair with { MaxStreams = Math.Min(MaxStreams, settings.Broadcast.Repair.MaxStreams) },
        },
    };

    public RandomSource Random => random;

    public PeerCounters Counters => counters;

    public PeerScratch Scratch => scratch;

    /// <summary>Returns the peer's latest contact record.</summary>
    public required Func<Contact> Self { get; init; }

    public required MessageAuthentication Authentication { get; init; }

    public required ChannelLinks Links { get; init; }

    public required Rendezvous Rendezvous { get; init; }

    /// <summary>Returns the time at which a channel may send its next request, and counts that request.</summary>
    public Instant ReserveRequest(Instant now)
    {
        var at = Instant.Max(now, _pace.NextTokenAt);
        _pace.Take(1, now);
        return at;
    }

    /// <summary>Begins a new <see cref="StreamId">stream</see>, because others may remember the numbers of an earlier join.</summary>
    public MessageFactory CreateMessageFactory(in PeerId self) =>
        new(self, RandomSource.Mix(RandomSource.Mix(incarnation) + ++_streams), Settings.Broadcast);
}
