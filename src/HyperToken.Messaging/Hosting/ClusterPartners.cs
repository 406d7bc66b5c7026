using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Hosting;

/// <summary>
/// Lists the members of the cluster that have to respond before a node may be stopped: those that are known to run a peer, and those that
/// the cluster cannot reach. A member without a peer keeps nothing, but its silence still counts against the cluster's majority.
/// </summary>
internal sealed class ClusterPartners
{
    /// <summary>The latest peer at each member's address. It stays when its link breaks, because that is how a crash looks.</summary>
    private readonly Dictionary<string, MemberPeer> _peers = [];
    private IReadOnlyList<string> _members = [];
    private IReadOnlyCollection<string> _unreachable = [];

    /// <summary>Returns a member's address without its scheme, which is the default name of its process.</summary>
    public static string NameOf(string member) => member.Split("://")[^1];

    public Partner[] List() => [.. _members.Select(Describe).OfType<Partner>()];

    public void OnMembers(IReadOnlyList<string> others)
    {
        foreach (var removed in _members.Except(others))
            _peers.Remove(removed);

        _members = others;
    }

    public void OnUnreachable(IReadOnlyCollection<string> members) => _unreachable = members;

    public void OnLinkOpened(PeerId id, string member) => _peers[member] = new MemberPeer(id);

    public void OnLinkClosed(PeerId id) => Update(id, peer => peer with { IsLinked = false });

    /// <summary>A peer that has become a leaf says goodbye too, but keeps its link.</summary>
    public void OnGoodbye(PeerId id) => Update(id, peer => peer with { HasSaidGoodbye = true });

    private void Update(PeerId id, Func<MemberPeer, MemberPeer> change)
    {
        var member = _peers.Keys.FirstOrDefault(address => _peers[address].Id == id);
        if (member is null)
            return;

        var peer = change(_peers[member]);
        if (peer.IsLinked || (!peer.HasSaidGoodbye && _members.Contains(member)))
            _peers[member] = peer;
        else
            _peers.Remove(member);
    }

    private Partner? Describe(string member)
    {
        var peer = _peers.GetValueOrDefault(member);
        var isUnreachable = _unreachable.Contains(member);
        return peer is null && !isUnreachable ? null : new Partner(NameOf(member), peer?.Id.Prefix ?? 0, IsSilent: isUnreachable);
    }

    private sealed record MemberPeer(PeerId Id, bool IsLinked = true, bool HasSaidGoodbye = false);
}
