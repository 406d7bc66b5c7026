using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;

namespace HyperToken.Links.Sockets;

/// <summary>Tells <see cref="Dials"/> how the links have ended that this peer has dialled: a dial can succeed and be in vain.</summary>
/// <param name="dials">Decides when an address is dialled again.</param>
/// <param name="isLinked">Whether some link to a peer is open.</param>
/// <param name="log">The transport's log.</param>
internal sealed class DialledLinks(Dials dials, Func<PeerId, bool> isLinked, ILoggingAdapter log)
{
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(2);

    private readonly Dictionary<PeerId, (StreamLink Link, string Address, Instant At)> _latest = [];

    public void Add(StreamLink link, Contact dialled, Instant now)
    {
        Review(dialled.Id, now);
        _latest[dialled.Id] = (link, dialled.Address, now);
    }

    /// <summary>Judges the latest link to a peer if it has closed. A new dial may come before the link has ended, so both call it.</summary>
    public void Review(in PeerId peer, Instant now)
    {
        if (!_latest.TryGetValue(peer, out var latest) || latest.Link.IsOpen)
            return;

        _latest.Remove(peer);
        if (latest.Link.IsClosedByChoice || now - latest.At >= Brief || isLinked(peer))
            dials.OnUsefulLink(latest.Address);
        else if (dials.OnBriefLink(latest.Address, now))
            log.Debug("Links to {Address} close at once, so it is not dialled for a while", latest.Address);
    }
}
