using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Spends idle bandwidth on latency (docs/explanation/low-latency.md): unacknowledged copies of a small message race its tree. They are
/// epidemic frames without hops left, which every peer delivers, and only peers that send extra copies themselves pass on.
/// </summary>
/// <remarks>
/// Unless the user has set a <c>fanOut</c>, all peers send them while the network loses frames. Otherwise only supernodes do, to each
/// other. A frame that a supernode misses delays all its leaves, and beside their payloads a few more cost little.
/// </remarks>
internal sealed class ExtraCopies(
    int? fanOut, Congestion congestion, BroadcastSignatures signatures, RandomSource random, PeerCounters counters, PeerScratch scratch)
{
    /// <summary>A longer envelope could fill a line with its copies before congestion control notices.</summary>
    public const int MaxBytes = 2 << 10;

    public const int FanOutUnderLoss = 4;

    private const int LeavesPerCopy = 36;

    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>Whether leaves and their standby supernodes send each other copies too.</summary>
    public bool IncludeLeaves(PeerNeighbours neighbours) => FanOutOfAll(neighbours) is not null;

    public static bool IsExtraCopy(in HopHeader header) => header is { Plan: BroadcastPlan.Epidemic, TimeToLive: 0 };

    /// <summary>Whether other peers with these settings may have sent copies of a message.</summary>
    public static bool MayRace(TreeSettings settings, BroadcastPlan plan, HeldMessage held, Turn turn) =>
        (settings.ConfiguredExtraCopies is { } count ? count > 0 : plan == BroadcastPlan.Supernode || turn.Neighbours.IsLossy)
        && IsSmallAndFresh(held, turn.Now);

    public bool AreWanted(HeldMessage held, Instant now) => IsSmallAndFresh(held, now) && !congestion.IsCongested;

    /// <summary>Whether this peer sends copies under a plan. By default it sends none with regions, which they would cross.</summary>
    public bool AreSentFor(BroadcastPlan plan, PeerNeighbours neighbours) =>
        FanOutOfAll(neighbours) is not null
        || (plan != BroadcastPlan.Tree && neighbours is { Role.PrimaryLeaves.Count: > 0, Region.IsSet: false });

    public void SendToRandomContacts(HeldMessage held, in PeerId origin, Contact from, Turn turn)
    {
        var count = FanOutOfAll(turn.Neighbours) ?? (turn.Neighbours.Role!.PrimaryLeaves.Count / LeavesPerCopy);
        if (count == 0 || !AreWanted(held, turn.Now))
            return;

        new EpidemicPlan(count).ChooseNextHops(turn.Neighbours, origin, from, random, scratch.Recipients);
        SendTo(scratch.Recipients, held, turn);
        scratch.Recipients.Clear();
    }

    public void SendTo(IEnumerable<Contact> contacts, HeldMessage held, Turn turn)
    {
        if (!AreWanted(held, turn.Now) || !signatures.TryPrepareForward(held))
            return;

        var header = new HopHeader(held.Id, BroadcastPlan.Epidemic, TimeToLive: 0, byte.CreateSaturating(held.Hops + 1));
        var frame = new BroadcastFrame(header, held.Envelope);
        foreach (var contact in contacts)
        {
            // A copy that has to wait for a new link would lose the race.
            if (!turn.Neighbours.HasLink(contact.Id) || !held.MaySend(signatures.AcceptsUnsigned(contact)))
                continue;

            turn.Send(contact, frame);
            counters.PayloadsSent += held.Count;
        }
    }

    /// <summary>Returns null if only supernodes send copies.</summary>
    private int? FanOutOfAll(PeerNeighbours neighbours) => fanOut ?? (neighbours.IsLossy ? FanOutUnderLoss : null);

    private static bool IsSmallAndFresh(HeldMessage held, Instant now) =>
        held is { IsChunk: false, Length: <= MaxBytes } && held.AgeAt(now) < MaxAge;
}
