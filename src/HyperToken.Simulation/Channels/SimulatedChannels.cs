using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Channels;

/// <summary>Plays the applications in the channels of a simulation, and records what arrives where.</summary>
internal sealed class SimulatedChannels
{
    private static readonly PublishSettings Publishing = new();

    private readonly SimulationWorld _world;
    private readonly Dictionary<ChannelId, SimulatedChannel> _channels;
    private readonly Dictionary<(int Peer, ChannelId Channel), SimulatedMember> _members;
    private readonly ILookup<int, SimulatedMember> _membersAt;
    private readonly ChannelTraffic _small = new(), _large = new();

    public SimulatedChannels(SimulationWorld world, IReadOnlyList<SimulatedChannel> channels)
    {
        _world = world;
        All = channels;
        _channels = channels.ToDictionary(channel => channel.Id);
        _members = Members.ToDictionary(member => (member.Peer, member.Channel.Id));
        _membersAt = Members.ToLookup(member => member.Peer);
    }

    public IReadOnlyList<SimulatedChannel> All { get; }

    public IEnumerable<SimulatedMember> Members => All.SelectMany(channel => channel.Members);

    /// <summary>The bytes a second that the silent channels have cost the whole network for each member, if that was measured.</summary>
    public double? Upkeep { get; set; }

    public ChannelTraffic TrafficOf(bool isLarge) => isLarge ? _large : _small;

    public void ScheduleJoin(SimulatedMember member, Instant at) => Schedule(member, at, (peer, now) =>
    {
        member.IsWanted = true;
        Join(member, peer, now);
    });

    public void ScheduleLeave(SimulatedMember member, Instant at) => Schedule(member, at, (peer, now) =>
    {
        member.IsWanted = false;
        member.IsLeaving |= member.Stay is not null;
        Run(member, peer, now, static (scope, turn) => scope.Leave(turn));
        member.Stay = null;
    });

    public void ScheduleBroadcast(SimulatedMember member, int number, Instant at) =>
        Schedule(member, at, (peer, now) => Run(member, peer, now, (scope, turn) => Publish(member, number, now, scope, turn)));

    public void ScheduleListing(SimulatedMember member, Instant at) => Schedule(member, at, (peer, now) => List(member, peer, now));

    public void OnStarted(SimulatedPeer peer, Instant now)
    {
        foreach (var member in _membersAt[peer.Index])
            Join(member, peer, now);
    }

    public void OnCrashed(SimulatedPeer peer)
    {
        foreach (var member in _membersAt[peer.Index])
        {
            member.Stay = null;
            member.IsLeaving = false;
        }
    }

    public void OnFrame(SimulatedPeer peer, int sender, Frame frame)
    {
        if (frame is ChannelFrame { Content: CarryReplyFrame } reply && _world.Peers[sender].IsHostile)
            _members[(peer.Index, reply.Channel)].Stay?.HadHostileCarrier = true;

        if (Unwrap(frame) is not { Payload: { } payload, Channel: var id })
            return;

        var scope = peer.Local!.Peer.Features.ChannelsIfStarted?.Find(id);
        var member = _members.GetValueOrDefault((peer.Index, id));
        var part = member?.Stay is not null ? ChannelPart.Member
            : scope?.Role is ServerRole { Leaves.Count: > 0 } ? ChannelPart.Carrier
            : peer.IsLeaf ? ChannelPart.OtherLeaf
            : ChannelPart.OtherServer;
        TrafficOf(_channels[id].IsLarge).CountCopies(part, Traffic.PayloadsIn(payload));
    }

    public void OnSignal(SimulatedPeer peer, ChannelSignal signal, Instant now)
    {
        var member = _members[(peer.Index, signal.Channel)];
        switch (signal)
        {
            case ChannelJoined:
                member.Stay!.JoinedAt = now;
                break;
            case ChannelLeft:
                member.IsLeaving = false;
                if (member.IsWanted)
                    peer.CallLater(TimeSpan.Zero, (same, later) => Join(member, same, later));
                break;
            case ChannelDelivery delivery:
                OnDelivered(member, delivery.Body, now);
                break;
            case MembersListed { IsInconclusive: true }:
                peer.CallLater(MembersListed.RetryPause, (same, later) => List(member, same, later));
                break;
            case MembersListed listed:
                member.Listed = listed.Members;
                break;
        }
    }

    private static ChannelFrame? Unwrap(Frame frame) =>
        frame is RouteFrame routed && routed.Envelope.TryOpen(out var message) && message.Type == InternalMessageTypes.Channel
            ? RoutedFrames.Read(message)?.Frame
            : frame as ChannelFrame;

    private static void Join(SimulatedMember member, SimulatedPeer peer, Instant now)
    {
        if (member is not { IsWanted: true, Stay: null, IsLeaving: false } || !peer.IsUp)
            return;

        member.Stay = new Stay(member.Peer, now, member.Channel.Publications.Length);
        peer.Run(turn => peer.Local!.Peer.Features.Channels.Join(member.Channel.Id, hasValidator: false, turn), now);
    }

    private static void List(SimulatedMember member, SimulatedPeer peer, Instant now) =>
        Run(member, peer, now, static (scope, turn) => scope.Role.ListMembers(turn));

    private static void Run(SimulatedMember member, SimulatedPeer peer, Instant now, Action<ChannelScope, Turn> input)
    {
        if (member.Stay is null)
            return;

        var channels = peer.Local!.Peer.Features.Channels;
        var scope = channels.Find(member.Channel.Id)!;
        peer.Run(turn => channels.Run(scope, turn, inner => input(scope, inner)), now);
    }

    private void Schedule(SimulatedMember member, Instant at, Action<SimulatedPeer, Instant> input) =>
        _world.Commands.Add(member.Peer, at, new PeerCommand.Call(input));

    /// <summary>An application has its channel only once the join has completed.</summary>
    private void Publish(SimulatedMember member, int number, Instant now, ChannelScope scope, Turn turn)
    {
        var payload = _world.PayloadOf(number);
        var outbox = scope.Broadcasts.Outbox;
        if (member.Stay!.JoinedAt > now || !outbox.CapacityWithin(Publishing).Admits(payload.Length))
            return;

        member.Channel.Publications[number] = new Publication(number, member.Stay, now);
        outbox.Add(DeliveryLog.MessageTypeOf(number), payload, clientId: null, turn);
    }

    private void OnDelivered(SimulatedMember member, EnvelopeBody message, Instant now)
    {
        var number = DeliveryLog.NumberOf(message);
        var traffic = TrafficOf(member.Channel.IsLarge);
        if (member.Stay is not { } stay || member.Channel.Publications[number] is not { } published
            || message.Origin != _world.Contacts[published.Origin.Peer].Id
            || !message.Payload.Span.SequenceEqual(_world.PayloadOf(number).Span))
        {
            traffic.CountWrongDelivery();
            return;
        }

        var isFirst = stay.LatencyMicros[number] == 0;
        traffic.CountDelivery(isFirst);
        stay.FirstMessageAt = Instant.Min(stay.FirstMessageAt, now);
        if (isFirst)
            stay.LatencyMicros[number] = int.CreateSaturating(now.Micros - published.At.Micros);
    }
}
