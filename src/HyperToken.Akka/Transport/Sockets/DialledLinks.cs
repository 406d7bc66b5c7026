using HyperToken.Overlay;
using HyperToken.Overlay.Identity;

namespace HyperToken.Transport.Sockets;

/// <summary>Reports to <see cref="Dials"/> how outgoing links ended, because a link can close right after a successful dial.</summary>
/// <param name="dials">Decides when an address is dialled again.</param>
/// <param name="isLinked">Whether some link to a peer is open.</param>
internal sealed class DialledLinks(Dials dials, Func<PeerId, bool> isLinked)
{
    private static readonly TimeSpan MinUsefulLifetime = TimeSpan.FromSeconds(2);

    private readonly Dictionary<PeerId, (StreamLink Link, string Address, Instant At)> _latest = [];

    public void Add(StreamLink link, Contact dialled, Instant now)
    {
        ReportIfClosed(dialled.Id, now);
        _latest[dialled.Id] = (link, dialled.Address, now);
    }

    /// <summary>
    /// Reports the link last dialled to <paramref name="peer"/>, if it has closed. Call it when a link ends, and also before a dial,
    /// because the actor of a closed link takes time to stop.
    /// </summary>
    public void ReportIfClosed(in PeerId peer, Instant now)
    {
        if (!_latest.TryGetValue(peer, out var latest) || latest.Link.IsOpen)
            return;

        _latest.Remove(peer);

        // A short life is no reason to back off if this side closed the link as unneeded, or if another link to the peer is open.
        if (latest.Link.IsClosedAsUnneeded || now - latest.At >= MinUsefulLifetime || isLinked(peer))
            dials.OnUsefulLink(latest.Address);
        else
            dials.OnShortLivedLink(latest.Address, now);
    }

    /// <summary>
    /// Reports the closed links to an address, then returns whether short-lived links have put it in back-off. For a caller that does not
    /// know the peer's id.
    /// </summary>
    public bool UpdateAndCheckBackoff(string address, Instant now)
    {
        foreach (var (peer, _) in _latest.Where(each => each.Value.Address == address).ToArray())
            ReportIfClosed(peer, now);

        return dials.IsInShortLivedBackoff(address, now);
    }
}
