using Akka.Actor;
using HyperToken.Common;
using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Relay.Channels;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>Passes the requests of the relay's logic to the relay's peer, and reports the results to the relay's actor.</summary>
internal sealed class RelayOutput : IRelayOutput
{
    /// <summary>The number of pending publications at which back-pressure on clients begins.</summary>
    private const int MaxPending = 512;

    private readonly HyperTokenPeer _peer;
    private readonly IActorRef _relay;
    private int _pending;

    public RelayOutput(HyperTokenPeer peer, IActorRef relay)
    {
        _peer = peer;
        _relay = relay;
        Seats = new ChannelSeats(peer, relay);
    }

    public ChannelSeats Seats { get; }

    public IChannelOutput Channels => Seats;

    /// <summary>Whether the peer's publishing backlog is full, so that clients should send nothing more for now.</summary>
    public bool IsBacklogFull => Volatile.Read(ref _pending) >= MaxPending;

    /// <summary>Publishes a message. The relay's actor is notified only of a failure, or when back-pressure ends.</summary>
    public void Publish(string type, ReadOnlyMemory<byte> payload, string? clientId)
    {
        Interlocked.Increment(ref _pending);
        _peer.Sender.Publish(new RelayPublication(type, payload, this) { ClientId = clientId, WaitsIndefinitely = true });
    }

    public void Send(PeerId to, ReadOnlyMemory<byte> payload) => _ = SendAsync(to, payload);

    public void SendFor(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload) =>
        _ = SendForAsync(clientId, to, type, payload);

    public void Find(PeerId target) => _ = FindAsync(target);

    public bool TryAskKeepers(ulong number, PeerId key, Claim? claim)
    {
        _ = AskKeepersAsync(number, key, claim);
        return true;
    }

    /// <summary>Counts a completed publication, on any thread. Wakes the relay's actor only when the back-pressure ends.</summary>
    private void OnPublishCompleted()
    {
        if (Interlocked.Decrement(ref _pending) == MaxPending - 1)
            _relay.Tell(CaughtUp.Instance, ActorRefs.NoSender);
    }

    private async Task SendAsync(PeerId to, ReadOnlyMemory<byte> payload)
    {
        var isDelivered = await TrySendAsync(to, RelayComponent.MessageType, payload, clientId: null).ConfigureAwait(false);
        _relay.Tell(new SendCompleted(to, isDelivered), ActorRefs.NoSender);
    }

    private async Task SendForAsync(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload)
    {
        if (!await TrySendAsync(to, type, payload, clientId).ConfigureAwait(false))
            _relay.Tell(PeerSendFailed.Instance, ActorRefs.NoSender);
    }

    private async Task<bool> TrySendAsync(PeerId to, string type, ReadOnlyMemory<byte> payload, string? clientId)
    {
        try
        {
            return await _peer.Sender.SendAsync(to, type, payload, clientId).ConfigureAwait(false) == SendOutcome.Delivered;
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
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException or PeerBusyException)
        {
            // Treat a failed lookup as an empty result.
        }

        _relay.Tell(new LookupCompleted(target, closest), ActorRefs.NoSender);
    }

    private async Task AskKeepersAsync(ulong number, PeerId key, Claim? claim)
    {
        try
        {
            var call = claim is null ? _peer.Claims.FindAsync(key, ClaimCaller.Page) : _peer.Claims.MakeAsync(claim, ClaimCaller.Page);
            var result = await call.ConfigureAwait(false);
            _relay.Tell(new KeepersAnswered(number, result), ActorRefs.NoSender);
        }
        catch (PeerBusyException)
        {
            _relay.Tell(new ClaimRequestDeferred(number), ActorRefs.NoSender);
        }
        catch (Exception refusal) when (refusal is ArgumentException or ClaimRefusedException)
        {
            _relay.Tell(new ClaimRequestFailed(number, refusal.Message), ActorRefs.NoSender);
        }
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException)
        {
            _relay.Tell(new ClaimRequestFailed(number, "The relay's peer does not answer."), ActorRefs.NoSender);
        }
    }

    /// <summary>A message of the relay or of a client.</summary>
    private sealed class RelayPublication(string type, ReadOnlyMemory<byte> payload, RelayOutput output) : Publication(type, payload)
    {
        public override void Succeed(EnvelopeBody message, int sentTo) => output.OnPublishCompleted();

        public override void Fail(Exception cause)
        {
            output._relay.Tell(new Status.Failure(cause), ActorRefs.NoSender);
            output.OnPublishCompleted();
        }
    }

    /// <summary>The peer's publishing backlog has dropped below the limit.</summary>
    internal sealed class CaughtUp : IInternalMessage
    {
        public static readonly CaughtUp Instance = new();

        private CaughtUp()
        {
        }
    }

    /// <summary>A message for another relay has arrived, or got lost.</summary>
    internal sealed record SendCompleted(PeerId To, bool IsDelivered) : IInternalMessage;

    /// <summary>A client's message for a peer got lost.</summary>
    internal sealed class PeerSendFailed : IInternalMessage
    {
        public static readonly PeerSendFailed Instance = new();

        private PeerSendFailed()
        {
        }
    }

    /// <summary>The peers that store the claims for a key (its keepers) have responded.</summary>
    internal sealed record KeepersAnswered(ulong Number, ClaimResult Result) : IInternalMessage;

    /// <summary>The keepers of a key were not asked, or the peer crashed before they had answered.</summary>
    internal sealed record ClaimRequestFailed(ulong Number, string Reason) : IInternalMessage;

    /// <summary>The peer was too busy to ask the keepers of a key.</summary>
    internal sealed record ClaimRequestDeferred(ulong Number) : IInternalMessage;

    internal sealed record LookupCompleted(PeerId Target, IReadOnlyList<Contact> Closest) : IInternalMessage;
}
