using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>A client's request for a room.</summary>
/// <param name="Code">The room.</param>
/// <param name="NameDigest">The digest of the <see cref="RoomName"/> that the client gave, or empty.</param>
/// <param name="IsNew">Whether the relay has chosen the code.</param>
/// <param name="MayCreate">Whether to create the room if it does not exist.</param>
/// <param name="Entry">The client's identity as a member, or null if it does not enter as a <see cref="RoomMember"/>.</param>
/// <param name="Permit">The client's permissions in the room, or null if there is no authorization.</param>
internal sealed record RoomRequest(string Code, string NameDigest, bool IsNew, bool MayCreate, EnterRequest? Entry, RoomPermit? Permit)
{
    /// <summary>The response to a successful request.</summary>
    public ServerMessage Response => IsNew ? ServerNotices.RoomCreated(Code) : ServerNotices.RoomJoined(Code);
}

/// <summary>
/// A client's request to enter a room, waiting for the relay's start-up or for another relay to announce the room. The client's further
/// messages are meant for that room, so they wait too.
/// </summary>
internal sealed class PendingRoomRequest
{
    private const int MaxMessages = 1000;

    /// <summary>The maximum total length of the waiting messages.</summary>
    private const int MaxBytes = 1 << 20;

    private long _bytes;

    public PendingRoomRequest(RoomRequest request, Instant deadline)
    {
        Request = request;
        Deadline = deadline;
    }

    public RoomRequest Request { get; }

    public Instant Since { get; init; }

    /// <summary>When other relays were first asked for the room.</summary>
    public Instant? FetchedSince { get; set; }

    /// <summary>The time at which the room counts as nonexistent.</summary>
    public Instant Deadline { get; }

    /// <summary>The client's messages since the request, oldest first.</summary>
    public Queue<ClientMessage> QueuedMessages { get; } = [];

    /// <summary>
    /// Joins and departures at the place that the client is leaving. It would take them for the list of its new room, so it gets them only
    /// if it stays.
    /// </summary>
    public List<MessageBatch> HeldNotices { get; } = [];

    public bool TryHoldNotices(MessageBatch notices)
    {
        if (HeldNotices.Count == MaxMessages)
            return false;

        HeldNotices.Add(notices);
        return true;
    }

    /// <summary>Queues a message until the request is resolved. A single message may exceed the total limit.</summary>
    /// <returns>False if the queue is full. All further messages are rejected too.</returns>
    public bool TryQueueMessage(ClientMessage message)
    {
        if (_bytes > MaxBytes || QueuedMessages.Count == MaxMessages)
            return false;

        _bytes += message.Length;
        if (_bytes > MaxBytes && QueuedMessages.Count > 0)
            return false;

        QueuedMessages.Enqueue(message);
        return true;
    }
}
