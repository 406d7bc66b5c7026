using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast.Packs;

namespace HyperToken.Node.Messages;

/// <summary>Consecutive messages of <c>publish</c> that share one signature and one count of their receivers.</summary>
/// <param name="first">The number of the first message in the input.</param>
/// <param name="maxPayload">The longest payload that may share a batch.</param>
internal sealed class PublishBatch(int first, int maxPayload)
{
    /// <summary>Leaves room in a pack for each message's own fields.</summary>
    private const int MaxBytes = Pack.MaxBytes - (8 * Pack.MaxMessages);

    private readonly List<ReadOnlyMemory<byte>> _payloads = [];

    public IReadOnlyList<ReadOnlyMemory<byte>> Payloads => _payloads;

    /// <summary>Is set if the topic is durable. That accepts or refuses each message by itself, so the batch has only one.</summary>
    public DurableDeclaration? Durable { get; init; }

    public int Bytes { get; private set; }

    /// <summary>Names the messages for an error.</summary>
    public string Name => _payloads.Count == 1 ? $"message {first}" : $"messages {first} to {first + _payloads.Count - 1}";

    public bool HasRoomFor(int number, byte[] payload) =>
        Durable is null && number == first + _payloads.Count && _payloads.Count < Pack.MaxMessages
        && Bytes + payload.Length <= MaxBytes && Math.Max(payload.Length, _payloads[0].Length) <= maxPayload;

    public void Add(byte[] payload)
    {
        _payloads.Add(payload);
        Bytes += payload.Length;
    }
}
