using Akka.Actor;
using HyperToken.Relay.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Lets HyperToken's clients, such as browsers, take part in a peer's network. They connect by WebSocket, so something has to listen for them:
/// a <see cref="RelayServer"/>, or the web server of an application (see <see cref="RelayRoute"/>). When the actor system shuts down, the relay closes
/// the connections of its clients with 1012.
/// </summary>
public sealed class ClientRelay : IAsyncDisposable
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);
    private readonly IActorRef _actor;

    private ClientRelay(IActorRef actor, RelayMemory memory)
    {
        _actor = actor;
        Memory = memory;
        Endpoint = new ClientEndpoint(memory, actor);
    }

    /// <summary>How many clients are connected.</summary>
    public int Clients => Endpoint.Clients;

    /// <summary>Describes the relay and its network. The report is at most a second old.</summary>
    public RelayReport Report => Memory.Report;

    /// <summary>Cancelled when the relay has stopped: because somebody stopped it or its peer, or because it crashed too often.</summary>
    public CancellationToken Stopped => Memory.Stopped;

    internal IActorRef Actor => _actor;

    internal RelayMemory Memory { get; }

    internal ClientEndpoint Endpoint { get; }

    /// <summary>Starts a relay for a peer. It stops when the peer stops.</summary>
    /// <param name="peer">The peer that connects it to the network.</param>
    /// <param name="settings">Limits for clients, and how the relay works.</param>
    public static async Task<ClientRelay> StartAsync(HyperTokenPeer peer, ClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var memory = new RelayMemory(peer, settings ?? new ClientSettings());
        var relay = new ClientRelay(await peer.StartCompanionAsync(RelayActor.Props(memory), "relay").ConfigureAwait(false), memory);
        peer.CountClients = () => relay.Clients;
        RelayMeter.Add(relay);
        memory.Stopped.Register(() => RelayMeter.Remove(relay));
        peer.Extension.Relays.Add(relay, () => relay.DisposeAsync().AsTask(), memory.Stopped);
        return relay;
    }

    /// <summary>Lists the busiest clients.</summary>
    internal Task<ClientsView> ListClientsAsync() => Memory.Peer.AskAsync<ClientsView>(_actor, new RelayActor.ListClients());

    /// <summary>Has these limits, tokens, origins and TURN servers count for the next clients. The other settings need a restart.</summary>
    internal void Reload(ClientSettings settings, OverlayListenerSettings listener)
    {
        var running = Memory.Settings;
        Memory.Settings = settings with { MaxMessageBytes = running.MaxMessageBytes, Relay = running.Relay with { Ice = settings.Relay.Ice } };
        _actor.Tell(new RelayActor.Reloaded(), ActorRefs.NoSender);
        Endpoint.Reload(settings, listener);
    }

    /// <summary>Closes the connections of all clients with 1012, tells the other relays, and stops.</summary>
    public async ValueTask DisposeAsync()
    {
        _actor.Tell(RelayActor.Stop.Instance, ActorRefs.NoSender);
        await Task.Delay(StopLimit, Memory.Stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
