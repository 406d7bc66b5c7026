using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer.Channels.Carrying;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// One channel at one peer, which is a member, a carrier, or both. It runs a <see cref="BroadcastScope"/> in turns of its own: their
/// neighbours are only the peers of the channel, and their output names the channel in each frame.
/// </summary>
internal sealed class ChannelScope
{
    private readonly ChannelContext _context;
    private readonly ChannelOutput _output;
    private readonly ScopeLinks _links;
    private readonly PeerNeighbours _neighbours;

    /// <param name="id">The channel.</param>
    /// <param name="context">The parts that all channels share.</param>
    /// <param name="memory">The messages that an earlier run of the peer had in this channel, or null.</param>
    /// <param name="network">The peer's current turn.</param>
    public ChannelScope(ChannelId id, ChannelContext context, MessageMemory? memory, Turn network)
    {
        var self = network.Neighbours.Table.Self;
        var settings = context.Settings;
        Id = id;
        _context = context;
        _output = new ChannelOutput(id, context.Links);
        _links = new ScopeLinks(network.Neighbours);
        _neighbours = new PeerNeighbours(NeighbourSnapshot.Empty(self, settings.Kademlia.K))
        {
            Region = network.Neighbours.Region,
            AreLinksCostly = network.Neighbours.AreLinksCostly,
            IsClusterMember = network.Neighbours.IsClusterMember,
        };
        _neighbours.ReadLinksFrom(_links);
        Memory = memory ?? new MessageMemory(settings.Broadcast.Repair);
        Memory.Counters = context.Counters;
        Broadcasts = new BroadcastScope(
            settings, context.CreateMessageFactory(self), context.Authentication.Within(id), _neighbours, strategy: null, Memory,
            context.Random, context.Scratch);
        Broadcasts.Repair.OnStarted(network.Now);
        context.ShareLimits(Broadcasts, areShared: true);
        Role = CreateRole(BeginTurn(network));
    }

    public ChannelId Id { get; }

    public BroadcastScope Broadcasts { get; }

    public MessageMemory Memory { get; }

    public IChannelRole Role { get; private set; }

    public ChannelMembership Membership { get; } = new();

    /// <summary>Whether other members are told of this one. A peer that has joined only for a relay's pages answers no requests.</summary>
    public bool IsListed { get; set; }

    /// <summary>
    /// Is called after each turn if the host decides when the packs leave, as <see cref="PeerComponent.PackDueAt"/> describes. Without it,
    /// they leave when they are due.
    /// </summary>
    public Action? OnTurnEnded { get; set; }

    /// <inheritdoc cref="ChannelOutput.Network"/>
    public Turn Network => _output.Network;

    public long Delivered => _output.Delivered;

    public bool HasMessages => Memory.Count > 0;

    /// <summary>The scope is owed the messages from this time on.</summary>
    public Instant BeganAt => Memory.StartedAt!.Value;

    /// <summary>Whether the peer has no reason left to take part.</summary>
    public bool IsUnused => Membership.HasEnded && Role is not ServerRole { Leaves.Count: > 0 };

    /// <summary>Whether other peers rely on this one to forward a message.</summary>
    public bool IsForwarding => Broadcasts.Router.OpenRegions > 0;

    public Instant NextDeadline => Instant.EarliestOf(
        Broadcasts.NextDeadline,
        Role.NextDeadline,
        Membership.NextDeadline,
        OnTurnEnded is null ? Broadcasts.Outbox.PackDueAt : Instant.Never);

    public bool HasNeighbour(PeerId id) => _neighbours.Table.Contains(id) || _links.Any(contact => contact.Id == id);

    /// <summary>Begins a turn of the channel within one of the peer. <see cref="EndTurn"/> has to follow.</summary>
    public Turn BeginTurn(Turn network)
    {
        _output.Network = network;
        _neighbours.Bans = network.Neighbours.Bans;
        _neighbours.QueuedBytesTo = network.Neighbours.QueuedBytesTo;
        if (!_neighbours.Bans.IsEmpty)
            Broadcasts.StartFilter();

        return new Turn(_neighbours, network.Now, _output);
    }

    /// <summary>Dispatches the signals of a turn.</summary>
    public void EndTurn(Turn turn)
    {
        while (OnTurnEnded is null && Broadcasts.Outbox.PackDueAt <= turn.Now)
            Broadcasts.Outbox.SendPack(turn);

        Dispatch(turn);
        if (Membership.TakeSignal(Id, Role.IsSettled, Broadcasts.Outbox, turn.Now) is { } signal)
        {
            Network.Signal(signal);

            // Messages of the first moments may have come before the others knew of this peer.
            if (signal is ChannelJoined)
                Broadcasts.OnSignal(new JoinCompleted(_neighbours.Table.Count, Lookups: 0, Queries: 0), turn);
        }

        OnTurnEnded?.Invoke();
    }

    public void Join(bool hasValidator, Turn turn)
    {
        Membership.Begin(turn.Now);
        _output.HasApplication = true;
        UseValidator(hasValidator);
    }

    /// <summary>Stops the deliveries. A <see cref="ChannelLeft"/> signal follows once others have this peer's last messages.</summary>
    public void Leave(Turn turn)
    {
        Broadcasts.Outbox.SendAllPacks(turn);
        Membership.End(turn.Now);
        _output.HasApplication = false;
        IsListed = false;
        OnTurnEnded = null;
        UseValidator(false);
    }

    public void UseValidator(bool hasValidator)
    {
        var filter = hasValidator ? Broadcasts.StartFilter() : Broadcasts.Filter;
        filter?.HasValidator = hasValidator;
        _context.ShareLimits(Broadcasts, areShared: true);
    }

    /// <summary>Returns null if the frame's sender does not belong to the channel.</summary>
    public FrameVerdict? OnFrame(Contact from, Frame frame, LinkTrust trust, Turn turn)
    {
        // An unused scope only finishes its forwarding.
        if (!Role.Accepts(from, frame) || (IsUnused && frame is BroadcastFrame or OfferFrame or ServeFrame or GreetingFrame))
            return null;

        Role.OnFrame(from, frame, turn);
        if (frame is GoodbyeFrame)
            return FrameVerdict.Accepted;

        Broadcasts.Repair.Absence.OnHeard(from, turn);
        Broadcasts.Router.Timeouts.MarkAlive(from);
        if (frame is BroadcastFrame payload)
            return Broadcasts.OnPayload(from, payload, trust, turn);

        return !BroadcastScope.Handles(frame) || Broadcasts.OnFrame(from, frame, turn) ? FrameVerdict.Accepted : FrameVerdict.Malformed;
    }

    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        Role.OnSignal(new ContactSuspected(contact), turn);
        if (BroadcastScope.Handles(frame))
            Broadcasts.OnSendFailed(contact, frame, turn);
    }

    /// <summary>Handles a signal of the peer.</summary>
    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (Network.Neighbours.IsLeaf != Role is LeafRole)
        {
            Role.End(turn);
            Role = CreateRole(turn);
        }

        // The broadcasts know only the role within the channel.
        if (signal is not (RolePublished or JoinCompleted))
            Broadcasts.OnSignal(signal, turn);

        Role.OnSignal(signal, turn);
    }

    public void Advance(Turn turn)
    {
        Role.Advance(turn);
        Broadcasts.Advance(turn);
    }

    /// <summary>Shows the broadcasts this peer's carrier, or its leaves. Null stands for a server without leaves.</summary>
    public void UseRole(RoleSnapshot? role, Turn turn)
    {
        _neighbours.Role = role;
        _links.Attached = role is null ? [] : role.IsLeaf ? role.Supernodes : role.PrimaryLeaves;
        if (role is not null)
            Broadcasts.OnSignal(new RolePublished(role), turn);
    }

    /// <summary>Lets repair fetch the messages that a leaf is owed.</summary>
    public void BeginNoLaterThan(Instant time) => Memory.StartedAt = Instant.Min(BeganAt, time);

    public void ExpireMessages(Instant now) => Memory.Expire(now);

    private IChannelRole CreateRole(Turn turn) =>
        Network.Neighbours.IsLeaf ? new LeafRole(this, _context, turn) : new ServerRole(this, _context, turn);

    private void Dispatch(Turn turn)
    {
        while (_output.TakeSignal() is { } signal)
        {
            if (signal is ChannelSignal)
            {
                Network.Signal(signal);
            }
            else if (signal is SendQueuesWanted)
            {
                if (_context.AwaitingSample.Add(Id) && _context.AwaitingSample.Count == 1)
                    Network.Signal(signal);
            }
            else if (signal is ContactAdded or ContactEvicted || !PeerWiring.AddresseesOf(signal).HasFlag(PeerPart.Application))
            {
                Broadcasts.OnSignal(signal, turn);
                Role.OnSignal(signal, turn);
            }
            else if (_output.HasApplication || signal is Broadcast.Validation.ValidationWanted)
            {
                Network.Signal(new ScopedSignal(Id, signal));
            }
        }
    }
}
