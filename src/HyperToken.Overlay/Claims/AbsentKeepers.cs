using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The keepers that have vanished without leaving. The routing table evicts them within seconds, but they may only stall, and may have
/// claims that nobody else has. So they still count as keepers for a while.
/// </summary>
internal sealed class AbsentKeepers(PeerId self)
{
    /// <summary>As long as <c>status</c> counts a peer as missing.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>Only the closest ones share keys with this peer.</summary>
    private const int MaxCount = 64;

    private List<(Contact Keeper, Instant Until)>? _absent;

    /// <summary>Whether the peer has bootstrap peers, but has met nobody yet.</summary>
    public bool ExpectsOthers { get; set; }

    public IEnumerable<PeerId> At(Instant now)
    {
        _absent?.RemoveAll(each => each.Until <= now);
        return _absent?.Select(each => each.Keeper.Id) ?? [];
    }

    public void OnSignal(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case NetworkExpected expected:
                ExpectsOthers = expected.IsExpected;
                break;
            case ContactAdded { Contact: var met }:
                ExpectsOthers = false;
                _absent?.RemoveAll(each => each.Keeper.Id == met.Id || HasReplaced(met, each.Keeper));
                break;
            case ContactEvicted { HasLeft: true }:
                ExpectsOthers = false;
                break;
            case ContactEvicted { Contact: var keeper } when keeper.Plans.HasFlag(PlanSet.Claims):
                (_absent ??= []).Add((keeper, now + Retention));
                if (At(now).Count() > MaxCount)
                    _absent.Remove(_absent.MaxBy(each => self.DistanceTo(each.Keeper.Id)));
                break;
        }
    }

    /// <summary>A peer without a key file has a new id after each start.</summary>
    private static bool HasReplaced(Contact met, Contact absent) =>
        met.Address == absent.Address && met.Address != Contact.InProcessAddress;
}
