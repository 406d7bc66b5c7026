using Akka.Event;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>Tells the operator once that a crowded lobby is expensive. A lobby may stay crowded, and that may be intended.</summary>
internal sealed class CrowdWarning(RelaySettings settings, ILoggingAdapter log)
{
    private const int Crowd = 1000;

    private bool _hasWarned;

    public void Check(int clientsInLobby)
    {
        if (_hasWarned || clientsInLobby <= Crowd || settings.MaxLocalPresence < RelaySettings.AllClients)
            return;

        _hasWarned = true;
        log.Warning(
            "{Clients} clients are outside rooms, and each is told of every other. The cost grows with the square of their number; "
                + "hypertoken.relay.max-local-presence limits it.",
            clientsInLobby);
    }
}
