using System.Buffers.Binary;
using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>Asks the receiver to keep a record.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="Record">The record as its owner signed it.</param>
internal sealed record StoreFrame(ulong Request, SignedRecord Record) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Store;
}

/// <summary>Answers a <see cref="StoreFrame"/>.</summary>
/// <param name="Request">The number of the request.</param>
/// <param name="Outcome">Whether the record was stored, or why not.</param>
internal sealed record StoreReplyFrame(ulong Request, StoreOutcome Outcome) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.StoreReply;
}

/// <summary>Asks for the record of a key and for the contacts closest to that key.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="RecordKind">The kind of record, never 0.</param>
/// <param name="Key">The id that the record belongs to.</param>
internal sealed record FindRecordFrame(ulong Request, RecordKind RecordKind, PeerId Key) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.FindRecord;
}

/// <summary>Answers a <see cref="FindRecordFrame"/>.</summary>
/// <param name="Request">The number of the request.</param>
/// <param name="Record">The record, or null if the sender does not have it. It is unverified and may even belong to another key.</param>
/// <param name="Closest">The contacts closest to the key that the sender knows, closest first, at most 255.</param>
internal sealed record FindRecordReplyFrame(ulong Request, SignedRecord? Record, IReadOnlyList<Contact> Closest) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.FindRecordReply;
}

/// <summary>
/// Encodes and decodes the frames that store and find records. Returns null for invalid messages.
/// <list type="table">
/// <item><term>StoreReply</term><description>request 8 bytes, outcome 1: 11 with the frame prefix</description></item>
/// <item><term>FindRecord</term><description>request 8 bytes, kind of record 1, key 32: 43 with the frame prefix</description></item>
/// <item><term>Store, FindRecordReply</term><description>a message of overlay.proto</description></item>
/// </list>
/// The codec does not limit the size or the lifetime of a record. The peers that store or use it check both, and report why they refuse.
/// </summary>
internal static class RecordFrameCodec
{
    private const int RequestAt = FrameLayout.PrefixBytes;
    private const int OutcomeAt = RequestAt + 8;
    private const int RecordKindAt = RequestAt + 8;
    private const int KeyAt = RecordKindAt + 1;

    public const int StoreReplyBytes = OutcomeAt + 1;
    public const int FindRecordBytes = KeyAt + PeerId.Size;

    public static byte[] Encode(StoreReplyFrame reply)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.StoreReply, StoreReplyBytes);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(RequestAt), reply.Request);
        bytes[OutcomeAt] = (byte)reply.Outcome;
        return bytes;
    }

    public static byte[] Encode(FindRecordFrame find)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.FindRecord, FindRecordBytes);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(RequestAt), find.Request);
        bytes[RecordKindAt] = (byte)find.RecordKind;
        find.Key.Write(bytes.AsSpan(KeyAt));
        return bytes;
    }

    public static FrameError DecodeStoreReply(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, StoreReplyBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        var outcome = (StoreOutcome)bytes[OutcomeAt];
        if (!Enum.IsDefined(outcome))
            return FrameError.Malformed;

        frame = new StoreReplyFrame(BinaryPrimitives.ReadUInt64BigEndian(bytes[RequestAt..]), outcome);
        return FrameError.None;
    }

    public static FrameError DecodeFindRecord(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, FindRecordBytes);
        if (error != FrameError.None)
            return error;

        // Accept unknown kinds: this peer simply has no record of them.
        var bytes = encoded.Head.Span;
        if (bytes[RecordKindAt] == 0)
            return FrameError.Malformed;

        frame = new FindRecordFrame(
            BinaryPrimitives.ReadUInt64BigEndian(bytes[RequestAt..]),
            (RecordKind)bytes[RecordKindAt],
            new PeerId(bytes.Slice(KeyAt, PeerId.Size)));
        return FrameError.None;
    }

    public static Store ToMessage(StoreFrame store) => new() { Request = store.Request, Record = ToMessage(store.Record) };

    public static FindRecordReply ToMessage(FindRecordReplyFrame reply)
    {
        var message = new FindRecordReply { Request = reply.Request, Record = reply.Record is null ? null : ToMessage(reply.Record) };
        foreach (var contact in reply.Closest)
            message.Closest.Add(ContactCodec.ToRecord(contact));

        return message;
    }

    public static StoreFrame? FromMessage(Store message) =>
        message.Record is not null && TryRead(message.Record) is { } record ? new StoreFrame(message.Request, record) : null;

    public static FindRecordReplyFrame? FromMessage(FindRecordReply message)
    {
        var record = message.Record is null ? null : TryRead(message.Record);

        // The record is optional, but one that is present must be readable.
        if (record is null && message.Record is not null)
            return null;

        return ContactCodec.TryReadAll(message.Closest, FrameCodec.MaxContacts) is { } closest
            ? new FindRecordReplyFrame(message.Request, record, closest)
            : null;
    }

    private static Record ToMessage(SignedRecord record) => new()
    {
        Kind = (uint)record.Kind,
        Key = UnsafeByteOperations.UnsafeWrap(record.Key.ToByteArray()),
        Sequence = record.Sequence,
        TimeToLiveMillis = record.TimeToLiveMillis,
        Content = UnsafeByteOperations.UnsafeWrap(record.Content),
        PublicKey = UnsafeByteOperations.UnsafeWrap(record.PublicKey),
        Signature = UnsafeByteOperations.UnsafeWrap(record.Signature),
    };

    private static SignedRecord? TryRead(Record record) =>
        record.Kind is >= 1 and <= byte.MaxValue && record.Key.Length == PeerId.Size && record.TimeToLiveMillis != 0
            ? SignedRecord.FromWire(
                (RecordKind)record.Kind,
                new PeerId(record.Key.Span),
                record.Sequence,
                record.TimeToLiveMillis,
                record.Content.Memory,
                record.PublicKey.Memory,
                record.Signature.Memory)
            : null;
}
