using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Publishing;

namespace HyperToken.Relay.Clients;

/// <summary>Lets the relay's peer carry out what the relay's logic has decided, and reports the results to the relay's actor.</summary>
internal sealed class RelayOutput : IRelayOutput
{
    /// <summary>How many messages the peer may have to publish before clients have to wait.</summary>
    private const int MaxUnanswered = 512;

    private readonly HyperTokenPeer _peer;
    private readonly IActorRef _relay;
    private int _unanswered;

    public RelayOutput(HyperTokenPeer peer, IActorRef relay) => (_peer, _relay) = (peer, relay);

    /// <summary>Whether the peer is behind, so that clients should send nothing more for now.</summary>
    public bool IsBehind => _unanswered >= MaxUnanswered;

    /// <summary>Publishes a message. The peer answers the relay's actor with <see cref="Published"/> or a failure; call <see cref="Answered"/> for either.</summary>
    public void Publish(string type, ReadOnlyMemory<byte> payload, string? clientId)
    {
        _unanswered++;
        _peer.Publish(new Published(type, payload, _relay) { ClientId = clientId, IsPatient = true });
    }

    /// <summary>Notes that the peer has answered. The question may come from the actor before a crash, so the count never falls below zero.</summary>
    public void Answered() => _unanswered = Math.Max(0, _unanswered - 1);

    public void Send(PeerId to, ReadOnlyMemory<byte> payload) => _ = SendAsync(to, payload);

    public void SendFor(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload) => _ = SendForAsync(clientId, to, type, payload);

    public void Find(PeerId target) => _ = FindAsync(target);

    public bool TryAskKeepers(ulong number, PeerId key, Claim? claim)
    {
        _ = AskKeepersAsync(number, key, claim);
        return true;
    }

    private async Task SendAsync(PeerId to, ReadOnlyMemory<byte> payload)
    {
        var isDelivered = await TrySendAsync(to, RelayComponent.MessageType, payload, clientId: null).ConfigureAwait(false);
        _relay.Tell(new Sent(to, isDelivered), ActorRefs.NoSender);
    }

    private async Task SendForAsync(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload)
    {
        if (!await TrySendAsync(to, type, payload, clientId).ConfigureAwait(false))
            _relay.Tell(Unsent.Instance, ActorRefs.NoSender);
    }

    private async Task<bool> TrySendAsync(PeerId to, string type, ReadOnlyMemory<byte> payload, string? clientId)
    {
        try
        {
            return await _peer.SendAsync(to, type, payload, clientId).ConfigureAwait(false) == SendOutcome.Delivered;
        }
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException or ArgumentException)
        {
            return false;
        }
    }

    private async Task FindAsync(PeerId target)
    {
        IReadOnlyList<Contact> closest = [];
        try
        {
            closest = (await _peer.FindNodeAsync(target).ConfigureAwait(false)).Closest;
        }
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException)
        {
            // The lookup counts as one that found nobody.
        }

        _relay.Tell(new Found(target, closest), ActorRefs.NoSender);
    }

    private async Task AskKeepersAsync(ulong number, PeerId key, Claim? claim)
    {
        try
        {
            var result = await (claim is null ? _peer.FindClaimAsync(key) : _peer.ClaimAsync(claim)).ConfigureAwait(false);
            _relay.Tell(new KeepersAnswered(number, result), ActorRefs.NoSender);
        }
        catch (ArgumentException wrong)
        {
            var reason = wrong.Message.Replace($" (Parameter '{wrong.ParamName}')", "", StringComparison.Ordinal);
            _relay.Tell(new KeepersNotAsked(number, reason), ActorRefs.NoSender);
        }
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException)
        {
            _relay.Tell(new KeepersNotAsked(number, "The relay's peer does not answer."), ActorRefs.NoSender);
        }
    }

    /// <summary>A message of the relay or of a client. The relay's actor gets it back when it is on its way.</summary>
    internal sealed class Published(string type, ReadOnlyMemory<byte> payload, IActorRef relay) : Publication(type, payload), INoSerializationVerificationNeeded
    {
        public override void Succeed(EnvelopeBody message, int sentTo) => relay.Tell(this, ActorRefs.NoSender);

        public override void Fail(Exception cause) => relay.Tell(new Status.Failure(cause), ActorRefs.NoSender);
    }

    /// <summary>A message for another relay has arrived, or got lost.</summary>
    internal sealed record Sent(PeerId To, bool IsDelivered) : INoSerializationVerificationNeeded;

    /// <summary>A client's message for a peer got lost.</summary>
    internal sealed class Unsent : INoSerializationVerificationNeeded
    {
        public static readonly Unsent Instance = new();

        private Unsent()
        {
        }
    }

    /// <summary>The keepers of a key have answered.</summary>
    internal sealed record KeepersAnswered(ulong Number, ClaimResult Result) : INoSerializationVerificationNeeded;

    /// <summary>The keepers of a key were not asked, or the peer crashed before they had answered.</summary>
    internal sealed record KeepersNotAsked(ulong Number, string Reason) : INoSerializationVerificationNeeded;

    /// <summary>A lookup has ended.</summary>
    internal sealed record Found(PeerId Target, IReadOnlyList<Contact> Closest) : INoSerializationVerificationNeeded;
}
