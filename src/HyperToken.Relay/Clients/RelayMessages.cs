using HyperToken.Common;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>The messages of the <see cref="RelayActor"/>.</summary>
internal static class RelayMessages
{
    /// <summary>A client has connected.</summary>
    internal sealed record Connected(ClientConnection Connection) : IInternalMessage;

    /// <summary>Answered with a <see cref="ClientsView"/>.</summary>
    internal sealed record ListClients : IInternalMessage;

    /// <summary>Answered with <see cref="UserRemoved"/>.</summary>
    internal sealed record RemoveUser(string User, TimeSpan RefuseFor) : IInternalMessage;

    /// <param name="IsRefused">False if the list of refused users is full.</param>
    /// <param name="Silence">A clause that names the relays which cannot be told now, or null.</param>
    /// <param name="SaveFailure">A sentence that says why the relay's folder lacks the removal, or null.</param>
    internal sealed record UserRemoved(bool IsRefused, string? Silence, string? SaveFailure) : IInternalMessage;

    /// <summary>Answered with <see cref="ErasureEnded"/>.</summary>
    internal sealed record EraseRoom(string Code) : IInternalMessage;

    internal sealed record ErasureEnded(Erasure Erasure) : IInternalMessage;

    /// <summary>The settings in <see cref="SharedRelayState"/> have changed.</summary>
    internal sealed record SettingsReloaded : IInternalMessage;

    /// <summary>A client's message or disconnection. The relay handles each client's events in order.</summary>
    internal interface IClientEvent : IInternalMessage;

    /// <summary>A client has sent something: a message, or bytes that the relay cannot read.</summary>
    internal sealed record Received(ClientConnection From, int Bytes, MessageFormat Format, ClientMessage? Message, string? Error)
        : IClientEvent;

    /// <summary>Asks whether the relay holds back the client's last message for the validator.</summary>
    internal sealed record FetchSubmission(ClientConnection From, TaskCompletionSource<Fetched> Response) : IClientEvent;

    /// <param name="Submission">What has to be validated, or null.</param>
    /// <param name="WaitsForRoom">Whether the message is still queued behind a room request, so that the reader has to ask again.</param>
    internal readonly record struct Fetched(Submission? Submission, bool WaitsForRoom);

    /// <summary>A client's submission has its verdicts.</summary>
    internal sealed record Validated(ClientConnection From, Submission Submission) : IClientEvent;

    /// <summary>Send a control frame to a client.</summary>
    internal sealed record ControlFrame(ClientConnection Connection, Opcode Opcode, ReadOnlyMemory<byte> Content) : IInternalMessage;

    /// <summary>Close the connection of a client that has broken a rule.</summary>
    internal sealed record CloseConnection(ClientConnection Connection, CloseReason Reason) : IClientEvent;

    /// <summary>The web server of a connection is about to stop, so its client has to be gone within the given time.</summary>
    internal sealed record WebServerStopping(ClientConnection Connection, TimeSpan Limit) : IClientEvent;

    /// <summary>Reading from a client has ended. If the client sent a close frame, the relay echoes it.</summary>
    internal sealed record Disconnected(ClientConnection Connection, ReadEnd End, ReadOnlyMemory<byte> ClosePayload) : IClientEvent;

    /// <summary>A pending write has completed. The connection is writable again, unless it is lost.</summary>
    internal sealed record WriteCompleted(ClientConnection Connection, bool IsLost) : IInternalMessage;

    /// <summary>
    /// Flush the clients' queues. The actor sends this to itself, so that it first routes everything already in its mailbox.
    /// </summary>
    internal sealed class Flush : IInternalMessage
    {
        public static readonly Flush Instance = new();

        private Flush()
        {
        }
    }

    /// <summary>Send all clients away and hand over, in at most the given time. Then stop.</summary>
    internal sealed record Stop(TimeSpan DrainLimit) : IInternalMessage;
}
