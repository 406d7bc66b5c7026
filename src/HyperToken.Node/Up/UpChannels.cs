using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up;

/// <summary>The channels that the peers of a run have joined, and the one that lines go to. Not thread-safe.</summary>
internal sealed class UpChannels(UpNetwork network)
{
    private readonly Dictionary<string, Dictionary<UpPeer, PeerChannel>> _joined = [];

    /// <summary>The channel that lines go to, or null for the whole network.</summary>
    public string? Current { get; set; }

    /// <summary>Returns the live members, sorted by index.</summary>
    public UpPeer[] MembersOf(string name) =>
        _joined.TryGetValue(name, out var members) ? [.. network.LivePeers.Where(members.ContainsKey)] : [];

    /// <summary>Chooses the publisher of the next line. Returns null if the current channel has no live member.</summary>
    public Audience? ChooseAudience()
    {
        if (Current is null)
            return new Audience(network.RandomPeer(), network.LivePeers, Channel: null);

        var members = MembersOf(Current);
        return network.Choose(members, count: 1) is [var from] ? new Audience(from, members, _joined[Current][from]) : null;
    }

    /// <summary>Lets random peers join. They do so in turn, so that each finds the earlier ones.</summary>
    public async Task JoinAsync(string name, int count, CancellationToken stop)
    {
        _joined.TryAdd(name, []);
        foreach (var peer in network.Choose(network.LivePeers.Except(MembersOf(name)), count))
            _joined[name][peer] = await peer.Peer.JoinChannelAsync(name, stop: stop);
    }

    /// <summary>Lets random members leave.</summary>
    public async Task LeaveAsync(string name, int count, CancellationToken stop)
    {
        foreach (var peer in network.Choose(MembersOf(name), count))
        {
            _joined[name].Remove(peer, out var channel);
            await channel!.DisposeAsync().AsTask().WaitAsync(stop);
        }
    }
}
