using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Peers;

namespace HyperToken.Simulation.Engine;

/// <summary>
/// Prefetches what the next events will read. In a large network each event meets a peer that has left the CPU's cache, and the peer would
/// wait for one object after the other. Here each coming event is taken one reference further, so the waits overlap.
/// </summary>
/// <remarks>
/// This changes no result. It reads private fields so that the protocol needs no code for it. If one is renamed, every simulation throws.
/// </remarks>
internal static class LookAhead
{
    private const int CacheLine = 64;

    /// <summary>A peer allocates its components one after the other, and the garbage collector keeps them in that order.</summary>
    private const int ComponentBytes = 3_900;

    /// <summary>A bucket of 20 entries, or a lookup.</summary>
    private const int LargeBytes = 340;
    private const int SmallBytes = 100;

    /// <summary>Prefetches for the events that follow a position.</summary>
    public static void After(int position, WindowOrder events, SimulatedPeer[] peers)
    {
        if (!Sse.IsSupported)
            return;

        for (var ahead = 1; ahead <= 5 && position + ahead < events.Count; ahead++)
        {
            ref readonly var item = ref events[position + ahead];
            var machine = peers[item.Receiver];
            switch (ahead)
            {
                case 5:
                    Fetch(machine, SmallBytes);
                    Fetch(item.Content, SmallBytes);
                    break;
                case 4:
                    Fetch(machine.Local, ComponentBytes);
                    Fetch(item.Content is Frame ? machine.SenderOf(item) : null, SmallBytes);
                    break;
                case 3 when item.Content is Frame && machine.Local is { } peer:
                    FetchCollections(peer);
                    break;
                case 2 when item.Content is Frame frame && machine.Local is { } peer:
                    FetchElements(peer, machine.SenderOf(item), frame);
                    break;
                case 1 when item.Content is Frame frame && machine.Local is { } peer:
                    FetchEntries(peer, machine.SenderOf(item), frame);
                    break;
            }
        }
    }

    private static void FetchCollections(LocalPeer peer)
    {
        var seen = SeenOf(peer.Peer);
        Fetch(peer.Peer.Neighbours.Table, SmallBytes);
        Fetch(BucketsOf(peer), SmallBytes);
        Fetch(SlotsOf(LinksOf(peer)), 1);
        Fetch(ContactsOf(ref WaitingOf(seen)), SmallBytes);
        Fetch(ReportedOf(seen), 1);
        Fetch(LookupsOf(peer), SmallBytes);
    }

    private static void FetchElements(LocalPeer peer, Contact from, Frame frame)
    {
        FetchAt(in LinksOf(peer).FirstSlotOf(from.Id), 1);
        Fetch(ViewsOf(peer.Peer.Neighbours.Table), SmallBytes);
        if (frame is not (FindNodeFrame or FindNodeReplyFrame))
            return;

        Fetch(ReportedOf(SeenOf(peer.Peer)) is { } reported ? SlotsOf(reported) : null, LargeBytes);
        foreach (var bucket in BucketsOf(peer))
            Fetch(bucket, CacheLine);
        foreach (var lookup in CollectionsMarshal.AsSpan(LookupsOf(peer)))
            Fetch(lookup, LargeBytes);
    }

    private static void FetchEntries(LocalPeer peer, Contact from, Frame frame)
    {
        var table = peer.Peer.Neighbours.Table;
        Fetch(At(ViewsOf(table), table.Self.DistanceTo(from.Id)), LargeBytes);
        if (frame is FindNodeFrame query && At(BucketsOf(peer), table.Self.DistanceTo(query.Target)) is { } bucket)
            Fetch(EntriesOf(bucket), LargeBytes);
    }

    private static T? At<T>(T?[] byDepth, in Distance distance)
        where T : class => distance.LeadingZeros is var depth && depth < byDepth.Length ? byDepth[depth] : null;

    private static void Fetch(object? start, int bytes) => Fetch(Unsafe.As<object?, nint>(ref start), bytes);

    private static unsafe void FetchAt<T>(in T start, int bytes) => Fetch((nint)Unsafe.AsPointer(in start), bytes);

    /// <summary>A prefetch is only a hint, so it does no harm if the object is shorter or has just been moved.</summary>
    private static unsafe void Fetch(nint start, int bytes)
    {
        for (var line = start & -CacheLine; start != 0 && line < start + bytes; line += CacheLine)
            Sse.Prefetch0((void*)line);
    }

    private static KBucket?[] BucketsOf(LocalPeer peer) => BucketsOf(TableOf(TableOf(peer)));

    private static ContactSet LinksOf(LocalPeer peer) => (ContactSet)peer.Peer.Neighbours.Linked;

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_table")]
    private static extern ref RoutingTableComponent TableOf(LocalPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_table")]
    private static extern ref RoutingTable TableOf(RoutingTableComponent component);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_buckets")]
    private static extern ref KBucket?[] BucketsOf(RoutingTable table);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_entries")]
    private static extern ref TableEntry[] EntriesOf(KBucket bucket);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_byDepth")]
    private static extern ref TableEntry[]?[] ViewsOf(NeighbourSnapshot snapshot);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_lookups")]
    private static extern ref List<LookupComponent>? LookupsOf(LocalPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_seenContacts")]
    private static extern ref SeenContacts SeenOf(PeerComponent peer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_waiting")]
    private static extern ref ContactSample WaitingOf(SeenContacts seen);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_reported")]
    private static extern ref ContactSet? ReportedOf(SeenContacts seen);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_contacts")]
    private static extern ref Contact[]? ContactsOf(ref ContactSample sample);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_slots")]
    private static extern ref Contact?[] SlotsOf(ContactSet set);
}
