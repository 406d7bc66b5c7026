using System.Collections.Concurrent;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Links;

/// <summary>
/// The open links a peer's actor knows of, so that frames go straight to them. The transport owns them. The peer's actor alone
/// writes here; its children may send.
/// </summary>
internal sealed class LinkBook
{
    private readonly ConcurrentDictionary<PeerId, ILink> _links = new(concurrencyLevel: 1, capacity: 31);
    private readonly List<ILink> _closing = [];
    private LinkTraffic _closed;
    private (Frame Frame, EncodedFrame Bytes)? _last;

    /// <summary>Sends over the link to this peer, from any actor of the peer; false when there is none, or it has closed.</summary>
    public bool TrySend(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.IsOpen && link.TrySend(FrameCodec.Encode(frame) with { Decoded = frame }, now);

    /// <summary>The same for the peer's own actor, which sends one broadcast to many.</summary>
    public bool Send(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.TrySend(Encode(frame), now);

    /// <summary>Takes up a link of the transport. It may have closed already: then the news of that follows, and is to be heard.</summary>
    /// <returns>True when no link to this peer was known before.</returns>
    public bool Adopt(ILink link)
    {
        var isKnown = _links.TryGetValue(link.Remote.Id, out var current);
        if (ReferenceEquals(current, link) || (isKnown && !link.IsOpen))
            return false;

        if (current is not null)
            Retire(current);

        link.IsAdopted = true;
        _links[link.Remote.Id] = link;
        return !isKnown;
    }

    /// <summary>Takes up an open link that the other side has opened, unless another one to the same peer is to be kept.</summary>
    /// <returns>True when no link to this peer was known before.</returns>
    public bool AdoptIfNeeded(ILink link)
    {
        if (link.IsAdopted || !link.IsOpen)
            return false;
        if (Find(link.Remote.Id) is not { IsOpen: true } current)
            return Adopt(link);
        if (ReferenceEquals(current, link) || current is not InProcessLink || link is not InProcessLink)
            return false;

        // Both sides have dialled at once. Both see both links, and keep the one that the smaller id dialled.
        var isKept = ((InProcessLink)link).DialledBy.CompareTo(((InProcessLink)current).DialledBy) <= 0;
        (isKept ? current : link).Close(LinkCloseReason.Surplus);
        return isKept && Adopt(link);
    }

    /// <summary>Drops the link to a peer; false when another one has taken over, or none was known.</summary>
    public bool Forget(in PeerId id)
    {
        if (!_links.TryGetValue(id, out var link) || link.IsOpen)
            return false;

        _links.TryRemove(id, out _);
        Retire(link);
        return true;
    }

    /// <summary>Links in use.</summary>
    public int Count => _links.Count;

    /// <summary>When each link was last used.</summary>
    public IEnumerable<(Contact Contact, Instant LastUsed)> LastUses => _links.Values.Select(link => (link.Remote, link.LastUsed));

    /// <summary>The link to a peer.</summary>
    public ILink? Find(in PeerId id) => _links.GetValueOrDefault(id);

    /// <summary>How the contacts with a link are known now.</summary>
    public IEnumerable<Contact> Remotes => _links.Values.Select(link => link.Remote);

    /// <summary>Every link in use.</summary>
    public IReadOnlyList<LinkReport> Report() => [.. _links.Values.Select(link => link.Report())];

    /// <summary>What all links have carried since the peer started, those that are closed included.</summary>
    public LinkTraffic Total()
    {
        CountEnded();
        return _links.Values.Concat(_closing).Aggregate(_closed, (sum, link) => sum + link.Report().Traffic);
    }

    /// <summary>A link is no longer used; it may still have something to carry.</summary>
    private void Retire(ILink link)
    {
        link.IsAdopted = false;
        CountEnded();
        _closing.Add(link);
    }

    private void CountEnded() => _closing.RemoveAll(link =>
    {
        if (!link.IsEnded)
            return false;

        _closed += link.Report().Traffic;
        return true;
    });

    /// <summary>A broadcast goes to many contacts with the same header: it is encoded once.</summary>
    private EncodedFrame Encode(Frame frame)
    {
        if (_last is { } last && ReferenceEquals(last.Frame, frame))
            return last.Bytes;

        var bytes = FrameCodec.Encode(frame) with { Decoded = frame };
        _last = frame is BroadcastFrame ? (frame, bytes) : null;
        return bytes;
    }
}
