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
/// A live peer's <see cref="LinkTable{TLink}"/>, with the traffic of its links. Only <see cref="PeerLinks"/> changes it, inside the peer's
/// actor. The protocol logic and the peer's child actors read it, without a lock.
/// </summary>
internal sealed class LinkBook : ILinkedContacts
{
    private readonly ConcurrentDictionary<PeerId, ILink> _links = new(concurrencyLevel: 1, capacity: 31);
    private readonly LinkTable<ILink> _table;
    private readonly List<ILink> _closing = [];
    private LinkTraffic _endedTraffic;
    private (Frame Frame, EncodedFrame Bytes)? _lastBroadcast;

    public LinkBook(PeerId self) => _table = new LinkTable<ILink>(self, _links);

    /// <summary>
    /// Sends a frame over the link to a peer. Any of this peer's actors may call it. Returns false if there is no open link.
    /// </summary>
    public bool TrySend(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.IsOpen && link.TrySend(FrameCodec.Encode(frame) with { Decoded = frame }, now);

    /// <summary>Like <see cref="TrySend"/>, but reuses the encoding of a broadcast. Only the peer's own actor may call it.</summary>
    public bool TrySendReusingEncoding(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.TrySend(Encode(frame), now);

    /// <inheritdoc cref="ILink.TrySendInline"/>
    public bool TrySendInline(in PeerId to, Frame frame, Instant now) =>
        _links.TryGetValue(to, out var link) && link.TrySendInline(Encode(frame), now);

    /// <inheritdoc cref="LinkTable{TLink}.Adopt"/>
    public (ILink Rival, DuplicateLink.Verdict Verdict)? Adopt(ILink link)
    {
        var duplicate = _table.Adopt(link);
        if (duplicate is (var replaced, DuplicateLink.Verdict.Replaces))
            Retire(replaced);

        return duplicate;
    }

    /// <inheritdoc cref="LinkTable{TLink}.Remove"/>
    public bool Remove(ILink link)
    {
        if (!_table.Remove(link))
            return false;

        Retire(link);
        return true;
    }

    public int Count => _table.Count;

    public IEnumerable<ILink> All => _table.All;

    /// <inheritdoc cref="LinkTable{TLink}.LastUses"/>
    public IEnumerable<(Contact Contact, Instant LastUsed)> LastUses => _table.LastUses;

    /// <inheritdoc cref="LinkTable{TLink}.ExcessBeside"/>
    public IReadOnlyList<Contact> ExcessBeside(in PeerId newest, int maxLinks, PeerNeighbours neighbours) =>
        _table.ExcessBeside(newest, maxLinks, neighbours);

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
        _lastBroadcast = frame.Payload is null ? null : (frame, bytes);
        return bytes;
    }
}
