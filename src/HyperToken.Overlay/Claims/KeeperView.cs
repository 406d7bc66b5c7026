using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Claims;

/// <summary>The keepers in one snapshot of a peer's routing table.</summary>
internal sealed class KeeperView
{
    /// <summary>The number of neighbours with which a keeper shares keys.</summary>
    public const int NeighbourCount = 2 * ClaimResult.MaxKeepers;

    public KeeperView(NeighbourSnapshot table, ClaimSettings settings)
    {
        Table = table;
        var closest = table.Closest(table.Self, KeeperRange.CandidateCount, skipSuspects: true);
        Nearby = [.. closest.Take(NeighbourCount)];
        Range = settings.UsesKeeperRange ? KeeperRange.Of(table.Self, closest) : KeeperRange.None;
    }

    public NeighbourSnapshot Table { get; }

    /// <summary>The closest keepers that respond, closest first.</summary>
    public Contact[] Nearby { get; }

    /// <summary>The nearby keepers whose last exchange has failed.</summary>
    public Contact[] Suspects =>
        field ??= [.. Table.Closest(Table.Self, NeighbourCount).Where(contact => !Table.Trusts(contact.Id))];

    /// <summary>The range around each key in which this peer expects the keepers.</summary>
    public KeeperRange Range { get; }

    /// <summary>The keys whose claims this peer should keep.</summary>
    public IdRange[] OwnKeys => field ??= KeptRanges.Of(
        Table.Self,
        Table.Entries.Where(entry => !entry.IsSuspect).Select(entry => entry.Contact.Id),
        ClaimResult.MaxKeepers,
        Range.Radius);

    /// <summary>The ids of all keepers in the table, including suspects.</summary>
    public PeerId[] All => field ??= [.. Table.Entries.Select(entry => entry.Contact.Id)];

    public bool ShouldKeep(PeerId key) => Array.Exists(OwnKeys, range => range.Contains(key));

    public bool IsNear(in PeerId peer) => Nearby.Length < NeighbourCount || Table.Self.CompareDistance(peer, Nearby[^1].Id) <= 0;

    /// <inheritdoc cref="KeeperRange.RankOf"/>
    public int RankFor(PeerId key) => Range.RankOf(key, Table.Self, Nearby.Count(other => key.CompareDistance(other.Id, Table.Self) < 0));
}
