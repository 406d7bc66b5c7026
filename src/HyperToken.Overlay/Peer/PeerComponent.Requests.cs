using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <content>The requests of the application.</content>
public sealed partial class PeerComponent
{
    /// <summary>Nobody waits for the messages of a peer that is alone, such as a single relay. It signs them only to keep them for repair.</summary>
    private static readonly TimeSpan LingerAlone = TimeSpan.FromMilliseconds(250);

    /// <summary>Numbers the messages that <see cref="Buffer"/> takes.</summary>
    internal OwnMessages Messages => _messages;

    /// <inheritdoc cref="BroadcastRouter.Unsent"/>
    internal int Unsent => _memory.Unsent?.Count ?? 0;

    /// <inheritdoc cref="BroadcastRouter.PackDueAt"/>
    internal Instant PackDueAt => Unsent == 0 ? Instant.Never : _broadcasts.PackDueAt(IsAlone && !_settings.HasLogFile ? LingerAlone : _settings.Broadcast.Linger);

    /// <summary>The number of contacts that the last pack or single broadcast was sent to.</summary>
    internal int LastSentTo { get; private set; }

    private bool IsAlone => LastSentTo == 0 && _signer is not null && _neighbours is { Linked.Count: 0, Table.Count: 0 };

    /// <summary>
    /// Joins a network through bootstrap peers. Without any, the peer is the first of its network. A
    /// <see cref="JoinCompleted"/> signal follows.
    /// </summary>
    public void Join(IReadOnlyList<Contact> seeds, Instant now, IPeerOutput output)
    {
        var turn = BeginTurn(now, output);
        _repair.Started(now);

        // With the automatic strategy, a peer starts as a server and may have become a leaf since.
        var isServer = !_strategy.StartsAsLeaf && !_neighbours.IsLeaf;
        if (_strategy.HasRole)
            output.Signal(new RoleStarted(seeds, _strategy.Current, isServer));
        if (isServer)
            _membership.Join(seeds, turn);
    }

    /// <summary>Sends the messages that still wait, and tells all linked peers that this one leaves.</summary>
    public void Leave(Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        SendAllPacks(now, output);
        _signer?.SignAll(now, output);
        foreach (var contact in _neighbours.Linked)
            output.Send(contact, GoodbyeFrame.Instance);
    }

    /// <summary>Runs one maintenance round. A <see cref="MaintenanceCompleted"/> signal follows.</summary>
    public void Maintain(IPeerOutput output)
    {
        // A leaf has no routing table to maintain.
        if (_neighbours.IsLeaf)
            output.Signal(new MaintenanceCompleted(0, 0, 0, 0));
        else
            _membership.Maintain(output);
    }

    /// <summary>Broadcasts a message to all peers.</summary>
    /// <param name="type">The application's name for this type of message, at most 256 characters.</param>
    /// <param name="payload">The content.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <param name="clientId">The relay's client that sent the message, or null.</param>
    /// <returns>The message's id, and the number of contacts it was sent to.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public (MessageId Id, int SentTo) Broadcast(
        string type, ReadOnlyMemory<byte> payload, Instant now, IPeerOutput output, string? clientId = null)
    {
        var body = _messages.Compose(type, payload, target: null, now, clientId);
        return Publish(body, _strategy.Plan, reachLimit: null, BeginTurn(now, output));
    }

    /// <summary>
    /// Broadcasts a message and counts the peers it reaches. It always uses the tree plan. A <see cref="ReachKnown"/> signal
    /// follows.
    /// </summary>
    /// <param name="type">The application's name for this type of message, at most 256 characters.</param>
    /// <param name="payload">The content.</param>
    /// <param name="limit">The time after which the count is reported even if it is incomplete.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <returns>The message's id, and the number of contacts it was sent to.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public (MessageId Id, int SentTo) BroadcastAcknowledged(
        string type, ReadOnlyMemory<byte> payload, TimeSpan limit, Instant now, IPeerOutput output)
    {
        var body = _messages.Compose(type, payload, target: null, now);
        return Publish(body, BroadcastPlan.Tree, limit, BeginTurn(now, output));
    }

    /// <summary>Sends a message to one peer. A <see cref="SendCompleted"/> signal follows.</summary>
    /// <returns>The message's id.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId Send(in PeerId target, string type, ReadOnlyMemory<byte> payload, Instant now, IPeerOutput output, string? clientId = null)
    {
        var body = _messages.Compose(type, payload, target, now, clientId);
        var turn = BeginTurn(now, output);

        // The receiver should get earlier broadcasts first, as far as their ways allow.
        SendAllPacks(turn);
        Sender.Send(body, turn);
        return body.Id;
    }

    /// <summary>
    /// Changes the strategy, or lets it follow the size of the network. Broadcasts under way continue with the plan they name,
    /// and links stay open for one repair window, so nothing is lost or delivered twice. If the strategy changes, a
    /// <see cref="StrategyChanged"/> signal follows.
    /// </summary>
    /// <exception cref="InvalidOperationException">The peer cannot be dialled, so it always stays a leaf.</exception>
    public void SwitchStrategy(RoutingStrategy wanted, Instant now, IPeerOutput output)
    {
        if (!Self.IsDialable)
            throw new InvalidOperationException("This peer has no address that others can dial, so it stays a leaf and follows the strategy of its supernodes.");

        _strategy.Follow(wanted, _membership.Seeds, BeginTurn(now, output));
    }

    /// <summary>Looks up the peers closest to an id. A <see cref="LookupCompleted"/> signal follows.</summary>
    /// <returns>The lookup's number.</returns>
    public uint FindNode(in PeerId target, IPeerOutput output) =>
        _lookups.Start(LookupPurpose.Application, target, _settings.Kademlia.K, _neighbours, output);

    /// <summary>Searches for the supernodes that a leaf is attached to. A <see cref="LocateCompleted"/> signal follows.</summary>
    /// <returns>The search's number.</returns>
    public uint Locate(in PeerId leaf, Instant now, IPeerOutput output) => _records.Locate(leaf, BeginTurn(now, output));

    /// <summary>Asks the peers closest to a claim's key to keep the claim. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    /// <exception cref="ArgumentException">The claim has ended, or ends too late.</exception>
    public uint MakeClaim(Claim claim, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(claim);
        return Claims.Make(claim, BeginTurn(now, output));
    }

    /// <summary>Asks the peers closest to a key for the claims of that key. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    public uint FindClaims(in PeerId key, Instant now, IPeerOutput output) => Claims.Find(key, BeginTurn(now, output));

    /// <summary>Keeps claims again that this peer kept before a restart. Those that have ended, and those for which there is no room, are left out.</summary>
    /// <param name="claims">The claims.</param>
    /// <param name="now">The current time.</param>
    public void RestoreClaims(IReadOnlyCollection<Claim> claims, Instant now)
    {
        ArgumentNullException.ThrowIfNull(claims);
        _featuresDue = null;
        if (claims.Count > 0)
            Claims.Restore(claims, now);
    }

    /// <inheritdoc cref="BroadcastRouter.RoomWithin"/>
    internal PublishRoom RoomToPublish(PublishSettings limits) => _broadcasts.RoomWithin(limits);

    /// <summary>
    /// Broadcasts a message through the send buffer, unless it is too long for that. The host calls <see cref="SendPack(Instant,
    /// IPeerOutput)"/> from <see cref="PackDueAt"/> on, when its links have room. It unpacks for peers whose hello lacks <see
    /// cref="LinkAbilities.Packs"/>. The payload must not change afterwards.
    /// </summary>
    /// <returns>The message with its number.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    internal EnvelopeBody BroadcastPacked(string type, ReadOnlyMemory<byte> payload, string? clientId, Instant now, IPeerOutput output)
    {
        var message = _messages.Compose(type, payload, target: null, now, clientId);
        if (_messages.MayBuffer(type, payload))
            Buffer(message);
        else
            Publish(message, _strategy.Plan, reachLimit: null, BeginTurn(now, output));

        return message;
    }

    /// <summary>The same for a message that the host has numbered, in this life of the peer or an earlier one.</summary>
    internal void Buffer(EnvelopeBody message) => _broadcasts.Buffer(message);

    /// <summary>Sends the next pack. The send buffer must not be empty.</summary>
    internal void SendPack(Instant now, IPeerOutput output) => SendPack(BeginTurn(now, output));

    /// <summary>Empties the send buffer, whatever is under way.</summary>
    internal void SendAllPacks(Instant now, IPeerOutput output) => SendAllPacks(BeginTurn(now, output));

    private void SendPack(Turn turn) => Published(_broadcasts.SendPack(_strategy.Plan, turn), turn);

    private void SendAllPacks(Turn turn)
    {
        while (Unsent > 0)
            SendPack(turn);
    }

    private (MessageId Id, int SentTo) Publish(EnvelopeBody body, BroadcastPlan plan, TimeSpan? reachLimit, Turn turn)
    {
        // Earlier messages go first, or receivers would have to hold this one back.
        SendAllPacks(turn);
        Published(_broadcasts.Publish(body, plan, reachLimit, turn), turn);
        return (body.Id, LastSentTo);
    }

    private void Published(int sentTo, Turn turn)
    {
        LastSentTo = sentTo;
        _repair.OnNewMessage(turn);
        _broadcasts.Archive();
    }
}
