using System.Text.Json;
using HyperToken.Rooms.Clients;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Delivers the messages between a <see cref="RoomClient"/> and single members once and in order, although they can be lost with the
/// connection of either side. The sender numbers and keeps them, and asks once a second which have arrived.
/// </summary>
/// <param name="send">Sends a message to a member.</param>
internal sealed class Unicasts(Action<string, ReadOnlyMemory<byte>> send)
{
    public const string QueryType = "hypertoken:delivery";
    public const int MaxKeptBytes = 16 << 20;

    /// <summary>A member that leaves this many queries unanswered does not know them.</summary>
    private const int MaxUnanswered = 60;

    private const int MaxSenders = 10_000;

    private readonly Dictionary<string, Receiver> _receivers = [];
    private readonly Dictionary<string, ulong> _lastBySender = [];
    private readonly Queue<string> _senders = [];

    /// <summary>Messages and queries to all members share one counter, so a receiver's entry can go when nothing is kept for it.</summary>
    private ulong _number;
    private long _keptBytes;

    public bool AwaitsAnswers => _receivers.Count > 0;

    /// <summary>Whether messages to a client are kept, so that they would be sent again.</summary>
    public bool Keeps(string id) => _receivers.ContainsKey(id);

    /// <param name="id">The member.</param>
    /// <param name="message">A JSON object.</param>
    public void Send(string id, ReadOnlyMemory<byte> message)
    {
        var receiver = _receivers.GetValueOrDefault(id) ?? (_receivers[id] = new Receiver());
        Transmit(id, receiver.LastKept, ++_number, message);
        receiver.Kept.Enqueue((_number, message));
        receiver.LastKept = _number;
        _keptBytes += message.Length;
        while (_keptBytes > MaxKeptBytes && receiver.Kept.Count > 0)
            _keptBytes -= receiver.Kept.Dequeue().Message.Length;
    }

    /// <summary>Call it once a second. A member that has left is not asked, but gets its messages if it returns in time.</summary>
    public void Ask(Func<string, bool> isInRoom)
    {
        foreach (var (id, receiver) in _receivers)
        {
            if (++receiver.Unanswered > MaxUnanswered)
                Release(id, receiver, upTo: ulong.MaxValue);
            else if (isInRoom(id))
                SendQuery(id, ++_number, last: null);
        }
    }

    /// <summary>Returns whether to deliver a message: not if it is a query, a duplicate, or has overtaken one that was lost.</summary>
    public bool Receive(string from, JsonElement message)
    {
        var last = _lastBySender.GetValueOrDefault(from);
        if (TextOf(message, "type") == QueryType)
        {
            OnQuery(from, FieldOf(message, "payload"), last);
            return false;
        }

        if (PairOf(FieldOf(message, "unicast")) is not var (previous, number))
            return true;
        if (number <= last || previous > last)
            return false;

        if (last == 0)
            _senders.Enqueue(from);
        if (_senders.Count > MaxSenders)
            _lastBySender.Remove(_senders.Dequeue());

        _lastBySender[from] = number;
        return true;
    }

    private void OnQuery(string from, JsonElement payload, ulong lastReceived)
    {
        if (payload.ValueKind == JsonValueKind.Number && payload.TryGetUInt64(out var asked))
            SendQuery(from, asked, lastReceived);
        else if (PairOf(payload) is var (query, arrived) && _receivers.TryGetValue(from, out var receiver))
            OnAnswer(from, receiver, query, arrived);
    }

    private void OnAnswer(string id, Receiver receiver, ulong query, ulong arrived)
    {
        receiver.Unanswered = 0;
        Release(id, receiver, upTo: arrived);

        // A query follows the messages before it, so those that are still missing were lost.
        if (query <= receiver.ResentAt || !receiver.Kept.TryPeek(out var oldest) || oldest.Number > query)
            return;

        receiver.ResentAt = _number;
        var previous = 0UL;
        foreach (var (number, message) in receiver.Kept)
        {
            Transmit(id, previous, number, message);
            previous = number;
        }
    }

    private void Release(string id, Receiver receiver, ulong upTo)
    {
        while (receiver.Kept.TryPeek(out var oldest) && oldest.Number <= upTo)
            _keptBytes -= receiver.Kept.Dequeue().Message.Length;

        if (receiver.Kept.Count == 0)
            _receivers.Remove(id);
    }

    private void Transmit(string id, ulong previous, ulong number, ReadOnlyMemory<byte> message)
    {
        var writer = new JsonWriter(message.Length + RoomNotices.OverheadBytes);
        writer.Raw(message.Span[..^1]); // Without the closing brace.
        writer.WriteField(",\"unicast\":["u8, previous);
        writer.WriteField(","u8, number);
        writer.Raw("]"u8);
        send(id, writer.EndObject());
    }

    /// <summary>Sends a query, or with <paramref name="last"/> its answer.</summary>
    private void SendQuery(string id, ulong query, ulong? last)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.WriteField("{\"type\":"u8, QueryType);
        writer.WriteField(last is null ? ",\"payload\":"u8 : ",\"payload\":["u8, query);
        if (last is { } number)
        {
            writer.WriteField(","u8, number);
            writer.Raw("]"u8);
        }

        send(id, writer.EndObject());
    }

    private sealed class Receiver
    {
        public Queue<(ulong Number, ReadOnlyMemory<byte> Message)> Kept { get; } = [];

        public ulong LastKept { get; set; }

        /// <summary>Answers to queries up to this number say nothing about the messages that were sent again.</summary>
        public ulong ResentAt { get; set; }

        public int Unanswered { get; set; }
    }
}
