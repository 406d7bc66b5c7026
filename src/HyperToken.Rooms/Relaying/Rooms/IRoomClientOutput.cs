using System.Text.Json;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Receives the outgoing messages and the events of a <see cref="RoomClient"/>. JSON values are valid only during the call.
/// </summary>
internal interface IRoomClientOutput
{
    /// <summary>Sends a message to the relay.</summary>
    void Send(ReadOnlyMemory<byte> message);

    /// <summary>Calls <see cref="RoomClient.OnTimer"/> after a delay.</summary>
    void StartTimer(TimeSpan delay);

    /// <summary>Answers <see cref="RoomClient.RequestSave"/>, with the reason if the writes cannot be saved.</summary>
    void Saved(ulong number, string? failure);

    /// <summary>The client is in the room, for the first time or again, and has its state.</summary>
    void Entered();

    /// <summary>The relay has rejected the request to enter.</summary>
    void Refused(string reason);

    /// <summary>The relay has not carried out a request.</summary>
    void Failed(string reason);

    void Received(string from, string? user, string type, JsonElement payload, bool isBroadcast);

    /// <summary>A page waits for a response, which goes to it as a message of the type <see cref="AskedByPage.ResponseType"/>.</summary>
    void Asked(AskedByPage request);

    /// <summary>At least <paramref name="count"/> broadcasts of an author are lost.</summary>
    void Missed(string from, ulong count);

    /// <summary>
    /// A peer has changed. <paramref name="before"/> is null if it has joined, and <paramref name="now"/> is null if it has left.
    /// </summary>
    void PeerChanged(KnownPeer? before, KnownPeer? now);

    /// <summary>A key has a new value: JSON, or empty if deleted. Values from a snapshot have no author.</summary>
    void StateChanged(string key, string value, string? from, string? user);
}
