using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// A kept message with a copy of the fields that digests need. A peer scans its latest messages several times a second, and reading each
/// message itself would cost cache misses.
/// </summary>
internal readonly struct RingEntry(HeldMessage message)
{
    private readonly EnvelopeIds _ids = message.Ids;
    private readonly ushort _arrivalAgeTenths = message.ArrivalAgeTenths;
    private readonly bool _maySendToAll = message.Form == MessageForm.Whole;

    public HeldMessage Message { get; } = message;

    /// <summary>The hash code of the id, so that a search reads only the message that it finds.</summary>
    public int IdHashCode { get; } = message.Id.GetHashCode();

    public Instant ReceivedAt { get; } = message.ReceivedAt;

    public MessageId Id => _ids.Id;

    public StreamId Stream => _ids.Stream;

    public SequenceRange Range => _ids.Range;

    /// <inheritdoc cref="EnvelopeIds.RangeAsArray"/>
    public SequenceRange[] RangeAsArray => _ids.RangeAsArray;

    /// <inheritdoc cref="HeldMessage.MayListFor"/>
    public bool MayListFor(DigestRecipient recipient) => _maySendToAll || Message.MayListFor(recipient);

    /// <inheritdoc cref="HeldMessage.AgeAt"/>
    public TimeSpan AgeAt(Instant now) => now - ReceivedAt + HeldMessage.FromTenths(_arrivalAgeTenths);
}
