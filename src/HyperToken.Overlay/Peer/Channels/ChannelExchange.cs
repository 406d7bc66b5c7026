using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer.Channels.Carrying;
using HyperToken.Overlay.Peer.Channels.Meeting;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// A peer's feature for channels (docs/explanation/channels.md). It passes each input to the <see cref="ChannelScope"/> that it concerns,
/// and creates and removes those. Every turn here is one of the whole peer.
/// </summary>
internal sealed class ChannelExchange : IPeerFeature
{
    private readonly ChannelContext _context;
    private readonly RoutedFrames _routed;
    private readonly ChannelTable _channels;
    private readonly CarriedLeaves _carried;
    private bool _isLeaf;

    /// <param name="settings">The peer's settings.</param>
    /// <param name="incarnation">A number that is higher on every start of this peer.</param>
    /// <param name="self">Returns the peer's latest contact record.</param>
    /// <param name="network">Forwards the broadcasts of the whole network.</param>
    /// <param name="authentication">Signs and verifies for the whole network.</param>
    /// <param name="routed">Sends frames where there is no link.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="counters">The counters to update.</param>
    /// <param name="scratch">Working memory.</param>
    public ChannelExchange(
        PeerSettings settings,
        ulong incarnation,
        Func<Contact> self,
        BroadcastRouter network,
        MessageAuthentication authentication,
        RoutedFrames routed,
        RandomSource random,
        PeerCounters counters,
        PeerScratch scratch)
    {
        var links = new ChannelLinks(settings.Channels.MaxLinks, routed, counters);
        _routed = routed;
        _channels = new ChannelTable(settings.Broadcast.Repair.MaxBytes);
        _carried = new CarriedLeaves(settings.Channels);
        _context = new ChannelContext(settings, incarnation, random, counters, scratch)
        {
            Self = self,
            ExpectsNetwork = () => network.Offline.ExpectsOthers,
            Authentication = authentication,
            Links = links,
            Rendezvous = new Rendezvous(self().Id, links, random, counters, CrowdOf),
        };
        network.ShareChunkWindow(_context.ChunksInFlight);
    }

    public Instant NextDeadline => Instant.EarliestOf(_channels.NextDeadline, Links.NextDeadline, Rendezvous.NextDeadline);

    public ChannelLinks Links => _context.Links;

    /// <summary>The channels that this peer has joined or carries.</summary>
    public IEnumerable<ChannelScope> All => _channels.All;

    /// <summary>The number of channels that this peer carries for leaves.</summary>
    public int CarriedCount => _carried.ChannelCount;

    /// <inheritdoc cref="Rendezvous.KeptCount"/>
    public int KeptCount => Rendezvous.KeptCount;

    /// <summary>The memory that the channels' messages take.</summary>
    public long Bytes => _channels.Bytes;

    private Rendezvous Rendezvous => _context.Rendezvous;

    public ChannelScope? Find(ChannelId channel) => _channels.Find(channel);

    /// <summary>Makes the application a member. A <see cref="ChannelJoined"/> signal follows.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="hasValidator">Whether the host answers the channel's requests for verdicts.</param>
    /// <param name="turn">The current turn.</param>
    /// <param name="memory">The <see cref="ChannelScope.Memory"/> from before a crash of the peer, or null.</param>
    public ChannelScope Join(ChannelId channel, bool hasValidator, Turn turn, MessageMemory? memory = null)
    {
        var scope = Open(channel, turn, memory);
        scope.IsListed = true;
        Run(scope, turn, inner => scope.Join(hasValidator, inner));
        return scope;
    }

    /// <summary>Gives a channel a turn.</summary>
    public void Run(ChannelScope scope, Turn turn, Action<Turn> input)
    {
        var inner = scope.BeginTurn(turn);
        input(inner);
        EndTurn(scope, inner);
    }

    /// <summary>Ends a turn that has begun with <see cref="ChannelScope.BeginTurn"/>.</summary>
    public void EndTurn(ChannelScope scope, Turn inner)
    {
        scope.EndTurn(inner);
        if (scope is { IsUnused: true, IsForwarding: false } or { IsUnused: true, Role: LeafRole })
            Close(scope, inner);
        else
            _channels.Update(scope);

        if (_channels.FindExcess() is { } largest)
            Shrink(largest, scope.Network);
    }

    public FrameVerdict OnFrame(Contact from, ChannelFrame frame, LinkTrust trust, Turn turn)
    {
        var (channel, content) = frame;

        // A leaf that greets has become a server.
        if (content is GreetingFrame)
            TryStopCarrying(from.Id, channel, turn);

        if (Rendezvous.Handles(content))
            Rendezvous.OnFrame(from, channel, content, turn);
        else if (content is CarryFrame carry)
            OnCarry(from, channel, carry, turn);
        else if (content is not GoodbyeFrame || !TryStopCarrying(from.Id, channel, turn))
            return PassToScope(from, frame, trust, turn);

        return FrameVerdict.Accepted;
    }

    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is ChannelFrame failed && !Rendezvous.Handles(failed.Content) && Find(failed.Channel) is { } scope)
            Run(scope, turn, inner => scope.OnSendFailed(contact, failed.Content, inner));
    }

    /// <inheritdoc cref="BroadcastRouter.SendOfferedMessages"/>
    public void SendOfferedMessages(Turn turn)
    {
        foreach (var scope in All.Where(scope => scope.IsForwarding).ToArray())
            Run(scope, turn, scope.Broadcasts.Router.SendOfferedMessages);
    }

    /// <summary>Removes a neighbour that leaves the network from all channels.</summary>
    public void OnGoodbye(Contact from, Turn turn)
    {
        StopCarryingFor(from.Id, turn);
        TellAll(new ContactFailed(from, Refused: true), turn);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        Links.OnSignal(signal, turn);
        switch (signal)
        {
            case ChannelValidated validated:
                Tell(validated.Channel, validated.Answer, turn);
                break;
            case ParticipantsNamed named:
                Tell(named.Channel, named, turn);
                break;
            case ChannelSendFailed failed:
                OnSendFailed(failed.Contact, failed.Frame, turn);
                break;
            case RoutedFrameArrived arrived:
                OnRoutedFrame(arrived.Message, turn);
                break;
            case RolePublished role:
                OnRolePublished(role, turn);
                break;
            case ContactAdded added when !turn.Neighbours.IsLeaf:
                Rendezvous.HandOverTo(added.Contact, turn);
                break;
            case LinkOpened opened when KeptCount > 0 && turn.Neighbours.Table.Contains(opened.Contact.Id):
                Rendezvous.HandOverTo(opened.Contact, turn);
                break;
            case LinkClosed closed:
                OnLinkClosed(closed, turn);
                break;
            case SendQueuesSampled { ForBroadcasts: true }:
                ChannelId[] awaiting = [.. _context.AwaitingSample];
                _context.AwaitingSample.Clear();
                Array.ForEach(awaiting, channel => Tell(channel, signal, turn));
                break;
            case PeerWoke or JoinCompleted:
                TellAll(signal, turn);
                break;
        }
    }

    public void Advance(Turn turn)
    {
        Links.Advance(turn);
        Rendezvous.Advance(turn.Now);

        // A channel that is due again at once waits for the peer's next turn, in which the signals of this one have arrived.
        List<ChannelScope> due = [];
        while (_channels.TakeDue(turn.Now) is { } scope)
            due.Add(scope);

        foreach (var scope in due.Where(IsOpen))
            Run(scope, turn, scope.Advance);
    }

    private bool IsOpen(ChannelScope scope) => Find(scope.Id) == scope;

    private IEnumerable<Contact>? CrowdOf(ChannelId channel) => (Find(channel)?.Role as ServerRole)?.Crowd;

    private ChannelScope Open(ChannelId channel, Turn turn, MessageMemory? memory = null)
    {
        var known = Find(channel);
        if (known is { IsUnused: false })
            return known;

        // It has begun to say goodbye.
        if (known is not null)
            Close(known, known.BeginTurn(turn));

        var scope = new ChannelScope(channel, _context, memory, turn);
        _isLeaf = _channels.Count == 0 ? turn.Neighbours.IsLeaf : _isLeaf;
        _channels.Add(scope);
        return scope;
    }

    private void Close(ChannelScope scope, Turn inner)
    {
        foreach (var leaf in (scope.Role as ServerRole)?.Leaves ?? [])
            _carried.Remove(leaf.Id, scope.Id);

        scope.Role.End(inner);
        _channels.Remove(scope);
        _context.AwaitingSample.Remove(scope.Id);
        _context.ShareLimits(scope.Broadcasts, areShared: false);
    }

    private void Shrink(ChannelScope scope, Turn turn)
    {
        var inner = scope.BeginTurn(turn);
        if (!scope.Broadcasts.TryShrink(inner) && scope.Membership.HasEnded)
        {
            // Only its streams are left. Its leaves ask again, and so get a carrier without them.
            Close(scope, inner);
            return;
        }

        scope.EndTurn(inner);
        _channels.Update(scope);
    }

    private FrameVerdict PassToScope(Contact from, ChannelFrame frame, LinkTrust trust, Turn turn)
    {
        if (Find(frame.Channel) is { } scope)
        {
            var inner = scope.BeginTurn(turn);
            var verdict = scope.OnFrame(from, frame.Content, trust, inner);
            if (verdict is not null && from.Mode == ContactMode.Server && !turn.Neighbours.IsLeaf)
                Links.MarkUsed(from, turn);

            EndTurn(scope, inner);
            if (verdict is not null)
                return verdict.Value;
        }

        AnswerStranger(from, frame, turn);
        return frame.Payload is null ? FrameVerdict.Accepted : FrameVerdict.DuplicatePayload;
    }

    /// <summary>Tells a peer that this one takes no part in its channel. Responses get none, or two peers would never stop.</summary>
    private void AnswerStranger(Contact from, ChannelFrame frame, Turn turn)
    {
        if (frame.Payload is { Header: { Height: > 0 } header })
            Links.Send(from, frame.Channel, new DeclineFrame(header.Id, IsJunk: false), turn);
        if (frame.Content is BroadcastFrame or OfferFrame or ServeFrame or DigestFrame or FetchFrame or GreetingFrame or GreetingReplyFrame
            or ListMembersFrame or CarryReplyFrame { Outcome: CarryOutcome.Accepted or CarryOutcome.Settled })
            Links.Send(from, frame.Channel, GoodbyeFrame.Instance, turn);
    }

    /// <summary>A direct message may be longer than a frame, and links would close at a payload that is forwarded from it.</summary>
    private void OnRoutedFrame(EnvelopeBody message, Turn turn)
    {
        if (_routed.Open(message, turn.Now) is var (from, frame)
            && !(frame.Payload?.Envelope.Length > _context.Settings.Broadcast.MaxFramePayloadBytes)
            && _context.Authentication.Check(from, frame, turn.Now) is ChannelFrame known)
            OnFrame(from, known, LinkTrust.None, turn);
        else
            _context.Counters.Refused++;
    }

    private void OnCarry(Contact leaf, ChannelId channel, CarryFrame request, Turn turn)
    {
        if (_carried.TryAdd(leaf, channel, turn.Neighbours.Role) is { } refusal)
        {
            if (refusal == CarryOutcome.Full)
                _context.Counters.ChannelsRefused++;

            Links.Send(leaf, channel, new CarryReplyFrame(refusal), turn);
            return;
        }

        var scope = Open(channel, turn);
        Run(scope, turn, inner => (scope.Role as ServerRole)?.AddLeaf(leaf, request.JoinedAgo, inner));
    }

    private bool TryStopCarrying(PeerId leaf, ChannelId channel, Turn turn)
    {
        if (!_carried.Remove(leaf, channel))
            return false;

        if (Find(channel) is { } scope)
            Run(scope, turn, inner => (scope.Role as ServerRole)?.RemoveLeaf(leaf, inner));

        return true;
    }

    private void StopCarryingFor(PeerId leaf, Turn turn)
    {
        foreach (var channel in _carried.ChannelsOf(leaf))
            TryStopCarrying(leaf, channel, turn);
    }

    private void OnRolePublished(RolePublished published, Turn turn)
    {
        var isLeaf = published.Snapshot.IsLeaf;
        if (isLeaf && !_isLeaf)
            Rendezvous.HandOverAll(turn);

        // A supernode's role changes with every leaf, which concerns only that leaf's channels.
        if (isLeaf || _isLeaf)
            TellAll(published, turn);

        _isLeaf = isLeaf;
        foreach (var leaf in _carried.Detached(published.Snapshot))
            StopCarryingFor(leaf, turn);
    }

    private void OnLinkClosed(LinkClosed closed, Turn turn)
    {
        StopCarryingFor(closed.Contact.Id, turn);
        if (closed.Lost || turn.Neighbours.IsLeaf)
            TellAll(closed, turn, scope => scope.HasNeighbour(closed.Contact.Id));
    }

    private void Tell(ChannelId channel, PeerSignal signal, Turn turn)
    {
        if (Find(channel) is { } scope)
            Run(scope, turn, inner => scope.OnSignal(signal, inner));
    }

    private void TellAll(PeerSignal signal, Turn turn, Func<ChannelScope, bool>? isConcerned = null)
    {
        foreach (var scope in All.Where(isConcerned ?? (_ => true)).ToArray())
            Tell(scope.Id, signal, turn);
    }
}
