using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Carrying;

/// <summary>The channels that a supernode carries for each of its leaves, within its limits.</summary>
internal sealed class CarriedLeaves(ChannelSettings settings)
{
    private readonly Dictionary<PeerId, HashSet<ChannelId>> _channelsOf = [];
    private readonly Dictionary<ChannelId, int> _leafCounts = [];

    public int ChannelCount => _leafCounts.Count;

    /// <summary>Records a channel of a leaf. Returns the reason if it is refused, and otherwise null.</summary>
    public CarryOutcome? TryAdd(Contact leaf, ChannelId channel, RoleSnapshot? role)
    {
        var channels = _channelsOf.GetValueOrDefault(leaf.Id);
        if (channels is null && !LinkBudget.AttachedTo(role is { IsLeaf: false } ? role : null).Contains(leaf.Id))
            return CarryOutcome.NotAttached;
        if (channels?.Contains(channel) == true)
            return null;
        if ((channels?.Count ?? 0) >= settings.MaxCarriedPerLeaf
            || (ChannelCount >= settings.MaxCarried && !_leafCounts.ContainsKey(channel)))
            return CarryOutcome.Full;

        channels ??= [];
        channels.Add(channel);
        _channelsOf[leaf.Id] = channels;
        _leafCounts[channel] = _leafCounts.GetValueOrDefault(channel) + 1;
        return null;
    }

    /// <summary>Returns false if the channel was not carried for the leaf.</summary>
    public bool Remove(in PeerId leaf, ChannelId channel)
    {
        if (!_channelsOf.TryGetValue(leaf, out var channels) || !channels.Remove(channel))
            return false;

        if (channels.Count == 0)
            _channelsOf.Remove(leaf);
        if (--_leafCounts[channel] == 0)
            _leafCounts.Remove(channel);

        return true;
    }

    public ChannelId[] ChannelsOf(in PeerId leaf) => [.. _channelsOf.GetValueOrDefault(leaf) ?? []];

    /// <summary>Returns the leaves that are no longer attached to this peer.</summary>
    public PeerId[] Detached(RoleSnapshot role) =>
        _channelsOf.Count == 0 ? [] : [.. _channelsOf.Keys.Except(LinkBudget.AttachedTo(role.IsLeaf ? null : role))];
}
