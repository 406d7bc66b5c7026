using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>Finds contacts that could forward a broadcast to a subtree in place of its unresponsive delegate.</summary>
internal sealed class Substitutes
{
    private readonly ResponseTimeouts _timeouts;
    private readonly RandomSource _random;

    public Substitutes(ResponseTimeouts timeouts, RandomSource random)
    {
        _timeouts = timeouts;
        _random = random;
    }

    /// <summary>
    /// Returns the contact in the subtree that was offered the message least often, and not in the current <see cref="OfferRound"/>.
    /// <see cref="Trust"/> breaks ties. Null if all have been asked <paramref name="maxTries"/> times.
    /// </summary>
    public Contact? FindInSubtree(SubtreeTask task, ReadOnlySpan<TableEntry> entries, int maxTries)
    {
        Contact? least = null;
        var leastRank = int.MaxValue;
        var start = entries.IsEmpty ? 0 : _random.Next(entries.Length);
        for (var i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[(start + i) % entries.Length];
            if (!IsEligible(task, entry) || task.Offers!.IsInRound(entry.Contact))
                continue;

            var tries = task.Offers.TriesOf(entry.Contact);
            var rank = (2 * tries) + (_timeouts.TrustIn(entry) == Trust.Doubtful ? 1 : 0);
            if (tries >= maxTries || rank >= leastRank)
                continue;

            least = entry.Contact;
            leastRank = rank;
        }

        return least;
    }

    /// <summary>
    /// Returns the nearest delegate of another subtree that has acknowledged the message. It knows other peers in this subtree.
    /// Null if there is none, if one was asked before, or if this peer already knows all peers of the subtree.
    /// </summary>
    public static Contact? FindSiblingDelegate(SubtreeTask task)
    {
        if (task.AreAllPeersKnown || task.Offers!.HasAskedSibling)
            return null;

        Contact? nearest = null;
        var point = task.Subtree.Point;
        foreach (var other in task.Message.Subtrees)
        {
            if (other is { Phase: SubtreePhase.Served, Delegate: { } sibling, NeedsOutOfScopeDelegate: false }
                && other.Scope == task.Scope
                && (nearest is null || point.CompareDistance(sibling.Id, nearest.Id) < 0))
                nearest = sibling;
        }

        return nearest;
    }

    private bool IsEligible(SubtreeTask task, in TableEntry entry) =>
        _timeouts.TrustIn(entry) != Trust.Dead && task.CanDelegateTo(entry.Contact);
}
