using System.Runtime.CompilerServices;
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

    /// <summary>Up to this many participants all know each other, even if they share a subnet.</summary>
    private const int SmallChannel = 20;

    /// <summary>A thousand channels that change their carrier or look for each other at once would overflow a link.</summary>
    private TokenBucket _pace = new(burst: 128, TimeSpan.FromMilliseconds(4));

    private ulong _streams;

    // The bytes that wait in all channels together: for the end of an outage, and for verdicts on small and on large messages.
    private readonly StrongBox<long> _offline = new(), _unjudged = new(), _unjudgedLarge = new();

    /// <summary>The peer's settings, as they apply within a channel. Its participants may all be strangers to a cluster.</summary>
    public PeerSettings Settings { get; } = settings with
    {
        DelaysAcks = false,
        StoresBroadcasts = false,
        Kademlia = new KademliaSettings
        {
            DormantSize = SmallChannel,
            MaxPerNetworkInBucket = Math.Max(SmallChannel, settings.Kademlia.MaxPerNetworkInBucket),
            MaxPerNetwork = Math.Max(SmallChannel, settings.Kademlia.MaxPerNetwork),
        },
        Broadcast = settings.Broadcast with
        {
            Plan = null,
            CatchUp = false,
            Repair = settings.Broadcast.Repair with { MaxStreams = Math.Min(MaxStreams, settings.Broadcast.Repair.MaxStreams) },
        },
    };

    /// <summary>The peer's own chunks in flight, in all channels and in the whole network. They may all wait for one link.</summary>
    public StrongBox<long> ChunksInFlight { get; } = new();

    public RandomSource Random => random;

    public PeerCounters Counters => counters;

    public PeerScratch Scratch => scratch;

    /// <summary>Returns the peer's latest contact record.</summary>
    public required Func<Contact> Self { get; init; }

    /// <summary>Returns whether the peer should be in a network, even if it reaches nobody now.</summary>
    public required Func<bool> ExpectsNetwork { get; init; }

    /// <summary>The channels that have asked for a sample of the send queues. One sample serves them all.</summary>
    public HashSet<ChannelId> AwaitingSample { get; } = [];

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

    /// <summary>Takes back a reservation that was not used. Otherwise a leaf could delay all channels by joining and leaving.</summary>
    public void CancelRequest(Instant now) => _pace.Take(-1, now);

    /// <summary>Lets the waiting messages of a channel count against the limits of all channels, or no longer.</summary>
    public void ShareLimits(BroadcastScope broadcasts, bool areShared)
    {
        broadcasts.Router.ShareChunkWindow(areShared ? ChunksInFlight : null);
        broadcasts.Router.Offline.ShareLimit(areShared ? _offline : null);
        broadcasts.Filter?.ShareLimits(areShared ? _unjudged : null, areShared ? _unjudgedLarge : null);
    }

    /// <summary>Begins a new <see cref="StreamId">stream</see>, because others may remember the numbers of an earlier join.</summary>
    public MessageFactory CreateMessageFactory(in PeerId self) =>
        new(self, RandomSource.Mix(RandomSource.Mix(incarnation) + ++_streams), Settings.Broadcast);
}
