using System.Collections;
using System.Collections.Concurrent;
using HyperToken.Actors;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport;

/// <summary>
/// The registry of a peer's links: the one link in use for each neighbour. Only <see cref="PeerLinks"/> changes it, inside the peer's
/// actor. The protocol logic and the peer's child actors read it, without a lock.
/// </summary>
internal sealed class LinkBook : ILinkedContacts
{
    private readonly ConcurrentDictionary<PeerId, ILink> _links = new(concurrencyLevel: 1, capacity: 31);
    private readonly List<ILink> _closing = [];
    private LinkTraffic _endedTraffic;
    private (Frame Frame, EncodedFrame Bytes)? _lastBroadcast;

    /// <summary>
    /// Sends a frame over the link to a peer. Any of this peer's actors may call it. Returns false if there is no open link.
    /// </summary>
    public bool TrySend(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.IsOpen && link.TrySend(FrameCodec.Encode(frame) with { Decoded = frame }, now);

    /// <summary>Like <see cref="TrySend"/>, but reuses the encoding of a broadcast. Only the peer's own actor may call it.</summary>
    public bool TrySendReusingEncoding(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.TrySend(Encode(frame), now);

    /// <summary>Adds a link, replacing any earlier link to the same peer.</summary>
    public void Set(ILink link)
    {
        if (Find(link.Remote.Id) is { } replaced)
            Retire(replaced);
        else
            Count++;

        _links[link.Remote.Id] = link;
    }

    /// <summary>Removes a link. Returns false if it is not the one in use.</summary>
    public bool Remove(ILink link)
    {
        if (!_links.TryRemove(KeyValuePair.Create(link.Remote.Id, link)))
            return false;

        Count--;
        Retire(link);
        return true;
    }

    /// <summary>The number of links in use. It is tracked here because the dictionary's own count takes a lock.</summary>
    public int Count { get; private set; }

    /// <summary>When each link was last used.</summary>
    public IEnumerable<(Contact Contact, Instant LastUsed)> LastUses => _links.Values.Select(link => (link.Remote, link.LastUsed));

    public ILink? Find(in PeerId id) => _links.GetValueOrDefault(id);

    Contact? ILinkedContacts.Find(in PeerId id) => Find(id)?.Remote;

    LinkAbilities ILinkedContacts.AbilitiesOf(in PeerId id) => Find(id)?.Abilities ?? LinkAbilities.None;

    bool ILinkedContacts.HasRoomFor(in PeerId id, int bytes) => Find(id)?.HasRoomForMessage(bytes) != false;

    LinkEnds? ILinkedContacts.EndsOf(in PeerId id) => (Find(id) as StreamLink)?.Ends;

    public IEnumerator<Contact> GetEnumerator()
    {
        foreach (var (_, link) in _links)
            yield return link.Remote;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Every link in use.</summary>
    public IReadOnlyList<LinkReport> Report() => [.. _links.Values.Select(link => link.Report())];

    /// <summary>Returns the traffic of all links since the peer started or last crashed, including closed links.</summary>
    public LinkTraffic TotalTraffic()
    {
        TallyAndForgetEndedLinks();
        return _links.Values.Concat(_closing).Aggregate(_endedTraffic, (sum, link) => sum + link.Report().Traffic);
    }

    /// <summary>Keeps a removed link until it ends, because it may still carry traffic that must be counted.</summary>
    private void Retire(ILink link)
    {
        TallyAndForgetEndedLinks();
        _closing.Add(link);
    }

    private void TallyAndForgetEndedLinks() => _closing.RemoveAll(link =>
    {
        if (!link.IsEnded)
            return false;

        _endedTraffic += link.Report().Traffic;
        return true;
    });

    /// <summary>Encodes a frame. Caches the last broadcast, because the same frame goes to many contacts.</summary>
    private EncodedFrame Encode(Frame frame)
    {
        if (_lastBroadcast is { } last && ReferenceEquals(last.Frame, frame))
            return last.Bytes;

        var bytes = FrameCodec.Encode(frame) with { Decoded = frame };
        _lastBroadcast = frame is BroadcastFrame ? (frame, bytes) : null;
        return bytes;
    }
}
