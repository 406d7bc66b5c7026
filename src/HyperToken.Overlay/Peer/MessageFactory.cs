using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>Creates the messages of one peer and numbers them.</summary>
internal sealed class MessageFactory
{
    private readonly PeerId _self;
    private readonly ulong _incarnation;
    private readonly int _maxPayloadBytes;
    private readonly int _maxBufferedBytes;

    // Broadcasts and messages to a single peer are numbered separately, so that a gap always means a missing broadcast.
    private ulong _sequence;
    private ulong _directSequence = EnvelopeBody.FirstDirectSequence - 1;

    public MessageFactory(in PeerId self, ulong incarnation, BroadcastSettings settings)
    {
        _self = self;
        _incarnation = incarnation;
        _maxPayloadBytes = settings.MaxPayloadBytes;
        _maxBufferedBytes = Math.Min(settings.MaxPayloadBytes, Math.Min(LargeMessages.SplitThreshold(settings), SendBuffer.Capacity.Bytes));
    }

    /// <summary>
    /// An optional counter that supplies the sequence numbers of broadcasts, from 1. A host that creates broadcasts in several threads sets
    /// this counter before the first broadcast.
    /// </summary>
    public Func<ulong>? SharedCounter { get; set; }

    /// <summary>Returns the exception for a payload that is too long, or null.</summary>
    public static ArgumentException? ValidateLength(ReadOnlyMemory<byte> payload, int maxBytes) =>
        payload.Length > maxBytes
            ? new ArgumentException(
                $"A payload can have at most {maxBytes} bytes, but this one has {payload.Length}. "
                + "Raise hypertoken.broadcast.max-payload on all peers.",
                nameof(payload))
            : null;

    /// <summary>Whether a broadcast is valid, and short enough for the send buffer.</summary>
    public bool MayBuffer(string? type, ReadOnlyMemory<byte> payload) =>
        type?.Length <= EnvelopeBody.MaxTypeLength && payload.Length <= _maxBufferedBytes;

    /// <summary>Creates the next message.</summary>
    /// <param name="type">The application's name for this type of message.</param>
    /// <param name="payload">The content.</param>
    /// <param name="target">The receiver, or null for a broadcast.</param>
    /// <param name="now">The current time.</param>
    /// <param name="clientId">The relay's client that sent the message, or null if the peer itself did.</param>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public EnvelopeBody Compose(string type, ReadOnlyMemory<byte> payload, PeerId? target, Instant now, string? clientId = null)
    {
        ArgumentNullException.ThrowIfNull(type);
        if (ValidateLength(payload, _maxPayloadBytes) is { } refusal)
            throw refusal;
        if (type.Length > EnvelopeBody.MaxTypeLength)
            throw new ArgumentException(
                $"A message type can have at most {EnvelopeBody.MaxTypeLength} characters, but this one has {type.Length}.", nameof(type));

        var sequence = target is null ? SharedCounter?.Invoke() ?? ++_sequence : ++_directSequence;
        return new EnvelopeBody(_self, _incarnation, sequence, now.Micros, type, payload, target, clientId);
    }

    /// <summary>Creates a short direct message of the overlay itself, to which the application's limits do not apply.</summary>
    public EnvelopeBody ComposeInternal(string type, ReadOnlyMemory<byte> payload, in PeerId target, Instant now) =>
        new(_self, _incarnation, ++_directSequence, now.Micros, type, payload, target);
}
