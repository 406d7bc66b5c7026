using HyperToken.Operations;

namespace HyperToken.Commands;

/// <summary>The result of the Petabridge.Cmd command <c>hypertoken peers</c>.</summary>
/// <param name="Running">How many peers the actor system runs.</param>
/// <param name="Peers">
/// The first peers in order of id. The list is capped, because each of possibly thousands of peers must be queried.
/// </param>
internal sealed record PeerList(int Running, IReadOnlyList<PeerLine> Peers)
{
    private const int MaxListed = 100;

    public static async Task<object> OfAsync(IReadOnlyList<HyperTokenPeer> running)
    {
        var views = await Task.WhenAll(running.Take(MaxListed).Select(peer => new PeerInspector(peer).PeerAsync())).ConfigureAwait(false);
        return new PeerList(running.Count, [.. views.Select(PeerLine.Of)]);
    }
}

/// <summary>The summary of one peer in <c>peers</c>. The command <c>status</c> shows the details.</summary>
internal sealed record PeerLine(string Id, string Strategy, string? Role, int EstimatedPeers, int Contacts, int Connections)
{
    public static PeerLine Of(PeerView peer) =>
        new(peer.Id, peer.Strategy, peer.Role, peer.EstimatedPeers, peer.Contacts, peer.Connections);
}
