using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The keepers that have vanished without leaving. The routing table evicts them within seconds, but they may only stall, and may have
/// claims that nobody else has. So they still count as keepers for a while. A leaf has no table, but if it is elected because all its
/// supernodes have vanished, the same holds for those.
/// </summary>
internal sealed class AbsentKeepers(PeerId self)
{
    /// <summary>As long as <c>status</c> counts a peer as missing.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>Only the closest ones share keys with this peer.</summary>
    private const int MaxCount = 64;

    private const int MaxFormerSupernodes = 8;

    private List<(Contact Supernode, Instant Until)>? _formerSupernodes;
    private RoleSnapshot? _role;
    private List<(PeerId Id, string? Address, Instant Until)>? _absent;

    /// <summary>Whether the peer has bootstrap peers, so that it is not the only keeper even before it has met one.</summary>
    public bool ExpectsOthers { get; set; }

    public IEnumerable<PeerId> At(Instant now)
    {
        _absent?.RemoveAll(each => each.Until <= now);
        return _absent?.Select(each => each.Id) ?? [];
    }

    /// <summary>The supernodes that this peer has as a leaf, or has had lately.</summary>
    public IEnumerable<Contact> SupernodesAt(Instant now) =>
        [.. _role?.Supernodes ?? [], .. _formerSupernodes?.Where(each => each.Until > now).Select(each => each.Supernode) ?? []];

    public void ForgetSupernodes() => _formerSupernodes = null;

    public void Add(PeerId keeper, string? address, Instant now)
    {
        (_absent ??= []).RemoveAll(each => each.Id == keeper);
        _absent.Add((keeper, address, now + Retention));
        if (At(now).Count() > MaxCount)
            _absent.Remove(_absent.MaxBy(each => self.DistanceTo(each.Id)));
    }

    public void OnSignal(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case NetworkExpected expected:
                ExpectsOthers = expected.IsExpected;
                break;
            // A peer without a key file has a new id after each start.
            case ContactAdded { Contact: var met }:
                _absent?.RemoveAll(each => each.Id == met.Id || (each.Address == met.Address && met.Address != Contact.InProcessAddress));
                break;
            case ContactEvicted { Contact: var keeper } evicted:
                ExpectsOthers = false;
                if (evicted.HasLeft)
                    _absent?.RemoveAll(each => each.Id == keeper.Id);
                else
                    Add(keeper.Id, keeper.Address, now);

                break;
            case RolePublished published:
                OnRole(published.Snapshot, now);
                break;
        }
    }

    private void OnRole(RoleSnapshot role, Instant now)
    {
        foreach (var lost in _role?.Supernodes.ExceptBy(role.Supernodes.Select(each => each.Id), each => each.Id) ?? [])
            (_formerSupernodes ??= []).Add((lost, now + Retention));

        _formerSupernodes?.RemoveRange(0, Math.Max(0, _formerSupernodes.Count - MaxFormerSupernodes));
        var isElected = !role.IsLeaf && _role is { IsLeaf: true, Supernodes.Count: 0 };
        foreach (var vanished in isElected ? SupernodesAt(now) : [])
            Add(vanished.Id, vanished.Address, now);

        _role = role;
    }
}
