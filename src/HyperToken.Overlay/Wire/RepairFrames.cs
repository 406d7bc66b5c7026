using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>A range of sequence numbers in one stream, both ends included.</summary>
/// <param name="First">The first number, at least 1.</param>
/// <param name="Last">The last number, at least <paramref name="First"/>.</param>
internal readonly record struct SequenceRange(ulong First, ulong Last);

/// <summary>A set of messages from one stream that the sender has, or requests.</summary>
/// <param name="Stream">The stream.</param>
/// <param name="AgeMillis">
/// The age of the oldest message in milliseconds, as far as the sender knows. It is 0 in a <see cref="FetchFrame"/>. Messages
/// of very different ages are listed separately.
/// </param>
/// <param name="Ranges">The sequence numbers, in ascending ranges with gaps between them.</param>
internal readonly record struct StreamRanges(StreamId Stream, uint AgeMillis, IReadOnlyList<SequenceRange> Ranges)
{
    /// <summary>
    /// The age of the newest message in milliseconds, or 0 if the ages differ by a second at most. A peer needs it if it started between
    /// the oldest and the newest message.
    /// </summary>
    public uint NewestAgeMillis { get; init; }
}

/// <summary>Repair: lists the messages that the sender has and can send again.</summary>
/// <param name="Streams">The messages, by stream.</param>
/// <param name="WantsReply">Whether the sender asks for the receiver's own digest, because the two have been out of contact.</param>
/// <param name="HasMore">Whether further parts follow. A digest of everything that the sender has may come in several parts.</param>
/// <param name="SpanMillis">
/// How far back the digest is complete, in milliseconds. It lists every message that the sender received in that period, except the very
/// latest, so the receiver can tell which ones the sender lacks. 0 if the digest makes no such promise.
/// </param>
internal sealed record DigestFrame(IReadOnlyList<StreamRanges> Streams, bool WantsReply, bool HasMore = false, uint SpanMillis = 0) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Digest;

    /// <summary>The request for the next part of a digest. It lists no messages itself.</summary>
    public static DigestFrame Next { get; } = new([], WantsReply: true, HasMore: true);

    /// <summary>Whether this is the request for the next part of a digest.</summary>
    public bool IsNext => WantsReply && HasMore && Streams.Count == 0;

    /// <summary>The state of the sender's line.</summary>
    internal QueueReport Queue { get; init; }

    /// <summary>Stands for the list of messages, which is then empty.</summary>
    internal DigestSummary? Summary { get; init; }

    /// <summary>The salt of a summary whose list the sender requests, or 0.</summary>
    internal uint DiffersFrom { get; init; }

    /// <summary>Set only between contacts that reconnect.</summary>
    internal ExpiredMessage? Expired { get; init; }
}

/// <summary>The newest message that has expired at a peer.</summary>
internal sealed record ExpiredMessage(StreamId Stream, ulong Sequence, uint AgeMillis)
{
    public static readonly ExpiredMessage None = new(default, Sequence: 0, AgeMillis: 0);
}

/// <summary>The short form of a digest. It shows whether two peers have the same messages, but does not name them.</summary>
/// <param name="Salt">A random number other than 0, so that fingerprints that collide in one summary differ in the next.</param>
/// <param name="Fingerprints">One for each pack or single message.</param>
internal sealed record DigestSummary(uint Salt, ReadOnlyMemory<byte> Fingerprints)
{
    public const int FingerprintSize = 3;

    public const int MaxFingerprints = 16_384;

    public bool IsWellFormed => Fingerprints.Length % FingerprintSize == 0 && Fingerprints.Length <= FingerprintSize * MaxFingerprints;
}

/// <summary>How long payloads wait for a peer's line. Every digest carries this.</summary>
/// <param name="Delay">The time that a new payload would wait.</param>
/// <param name="Peak">The longest such time lately.</param>
internal readonly record struct QueueReport(TimeSpan Delay, TimeSpan Peak);

/// <summary>
/// Repair: requests messages that a <see cref="DigestFrame"/> listed. They arrive as broadcast frames with the plan
/// <see cref="Strategy.BroadcastPlan.Repair"/>.
/// </summary>
/// <param name="Streams">The requested messages, by stream.</param>
internal sealed record FetchFrame(IReadOnlyList<StreamRanges> Streams) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Fetch;
}

/// <summary>
/// Converts digests and fetches to messages of overlay.proto and back. Each range is written as the gap before it and its
/// length, so a stream without gaps takes only a few bytes, however high its sequence numbers are.
/// </summary>
internal static class RepairFrameCodec
{
    /// <summary>The maximum number of streams in a frame. A frame with more is malformed.</summary>
    public const int MaxStreams = 1024;

    /// <summary>The maximum number of ranges in a frame, over all its streams. A frame with more is malformed.</summary>
    public const int MaxRanges = 4096;

    /// <summary>The tag and value of a Boolean field that is true. A false one is left out.</summary>
    private const int TrueFieldBytes = 2;

    public static byte[] Encode(DigestFrame digest)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Digest, LengthOf(digest));
        var writer = new ProtobufWriter(bytes.AsSpan(FrameLayout.PrefixBytes));
        Write(ref writer, Digest.StreamsFieldNumber, digest.Streams);
        writer.WriteField(Digest.WantsReplyFieldNumber, digest.WantsReply ? 1u : 0);
        writer.WriteField(Digest.HasMoreFieldNumber, digest.HasMore ? 1u : 0);
        writer.WriteField(Digest.SpanMillisFieldNumber, digest.SpanMillis);
        writer.WriteField(Digest.QueueMillisFieldNumber, Millis(digest.Queue.Delay));
        writer.WriteField(Digest.PeakQueueMillisFieldNumber, Millis(digest.Queue.Peak));
        if (digest.Summary is { } summary)
        {
            writer.WriteField(Digest.SaltFieldNumber, summary.Salt);
            writer.BeginField(Digest.FingerprintsFieldNumber, summary.Fingerprints.Length);
            summary.Fingerprints.Span.CopyTo(writer.Reserve(summary.Fingerprints.Length));
        }

        writer.WriteField(Digest.DiffersFromFieldNumber, digest.DiffersFrom);
        if (digest.Expired is { } expired)
            Write(ref writer, expired);

        return bytes;
    }

    public static byte[] Encode(FetchFrame fetch)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Fetch, LengthOf(fetch));
        var writer = new ProtobufWriter(bytes.AsSpan(FrameLayout.PrefixBytes));
        Write(ref writer, Fetch.StreamsFieldNumber, fetch.Streams);
        return bytes;
    }

    public static DigestFrame? FromMessage(Digest message)
    {
        var summary = message.Salt == 0 ? null : new DigestSummary(message.Salt, message.Fingerprints.Memory);
        if (message.Expired is { Sequence: > 0, Stream.Length: not StreamId.Size })
            return null;

        return summary is not { IsWellFormed: false } && TryRead(message.Streams) is { } streams
            ? new DigestFrame(streams, message.WantsReply, message.HasMore, message.SpanMillis)
            {
                Queue = new QueueReport(TimeSpan.FromMilliseconds(message.QueueMillis), TimeSpan.FromMilliseconds(message.PeakQueueMillis)),
                Summary = summary,
                DiffersFrom = message.DiffersFrom,
                Expired = Read(message.Expired),
            }
            : null;
    }

    public static FetchFrame? FromMessage(Fetch message) =>
        TryRead(message.Streams) is { } streams ? new FetchFrame(streams) : null;

    public static int LengthOf(DigestFrame digest) =>
        FrameLayout.PrefixBytes + LengthOf(digest.Streams) + (digest.WantsReply ? TrueFieldBytes : 0)
        + (digest.HasMore ? TrueFieldBytes : 0) + ProtobufWriter.LengthOfField(digest.SpanMillis)
        + ProtobufWriter.LengthOfField(Millis(digest.Queue.Delay)) + ProtobufWriter.LengthOfField(Millis(digest.Queue.Peak))
        + LengthOf(digest.Summary) + ProtobufWriter.LengthOfField(digest.DiffersFrom)
        + (digest.Expired is { } expired ? ProtobufWriter.LengthOfDelimitedField(LengthOf(expired)) : 0);

    private static int LengthOf(ExpiredMessage expired) => expired.Sequence == 0
        ? 0
        : ProtobufWriter.LengthOfDelimitedField(StreamId.Size) + ProtobufWriter.LengthOfField(expired.Sequence)
            + ProtobufWriter.LengthOfField(expired.AgeMillis);

    private static void Write(ref ProtobufWriter writer, ExpiredMessage expired)
    {
        writer.BeginField(Digest.ExpiredFieldNumber, LengthOf(expired));
        if (expired.Sequence == 0)
            return;

        writer.BeginField(Expired.StreamFieldNumber, StreamId.Size);
        expired.Stream.Write(writer.Reserve(StreamId.Size));
        writer.WriteField(Expired.SequenceFieldNumber, expired.Sequence);
        writer.WriteField(Expired.AgeMillisFieldNumber, expired.AgeMillis);
    }

    private static ExpiredMessage? Read(Expired? message) => message switch
    {
        null => null,
        { Sequence: 0 } => ExpiredMessage.None,
        _ => new ExpiredMessage(StreamId.Read(message.Stream.Span), message.Sequence, message.AgeMillis),
    };

    private static int LengthOf(DigestSummary? summary) => summary is null
        ? 0
        : ProtobufWriter.LengthOfField(summary.Salt) + ProtobufWriter.LengthOfDelimitedField(summary.Fingerprints.Length);

    private static uint Millis(TimeSpan time) => uint.CreateSaturating(time.Ticks / TimeSpan.TicksPerMillisecond);

    public static int LengthOf(FetchFrame fetch) => FrameLayout.PrefixBytes + LengthOf(fetch.Streams);

    private static int LengthOf(IReadOnlyList<StreamRanges> streams)
    {
        var length = 0;
        for (var i = 0; i < streams.Count; i++)
            length += ProtobufWriter.LengthOfDelimitedField(LengthOf(streams[i], PackedLength(streams[i].Ranges)));

        return length;
    }

    private static int LengthOf(in StreamRanges stream, int packedLength) =>
        ProtobufWriter.LengthOfDelimitedField(StreamId.Size)
        + ProtobufWriter.LengthOfField(stream.AgeMillis)
        + ProtobufWriter.LengthOfDelimitedField(packedLength)
        + ProtobufWriter.LengthOfField(stream.NewestAgeMillis);

    private static int PackedLength(IReadOnlyList<SequenceRange> ranges)
    {
        var length = 0;
        var next = 1UL;
        for (var i = 0; i < ranges.Count; i++)
        {
            var range = ranges[i];
            length += ProtobufWriter.LengthOf(range.First - next) + ProtobufWriter.LengthOf(range.Last - range.First + 1);
            next = range.Last + 1;
        }

        return length;
    }

    private static void Write(ref ProtobufWriter writer, int field, IReadOnlyList<StreamRanges> streams)
    {
        for (var i = 0; i < streams.Count; i++)
        {
            var stream = streams[i];
            var packedLength = PackedLength(stream.Ranges);
            writer.BeginField(field, LengthOf(stream, packedLength));
            writer.BeginField(StreamRecord.StreamFieldNumber, StreamId.Size);
            stream.Stream.Write(writer.Reserve(StreamId.Size));
            writer.WriteField(StreamRecord.AgeMillisFieldNumber, stream.AgeMillis);
            writer.BeginField(StreamRecord.RangesFieldNumber, packedLength);
            var next = 1UL;
            for (var j = 0; j < stream.Ranges.Count; j++)
            {
                var range = stream.Ranges[j];
                writer.Write(range.First - next);
                writer.Write(range.Last - range.First + 1);
                next = range.Last + 1;
            }

            writer.WriteField(StreamRecord.NewestAgeMillisFieldNumber, stream.NewestAgeMillis);
        }
    }

    private static StreamRanges[]? TryRead(IReadOnlyList<StreamRecord> records)
    {
        if (records.Count > MaxStreams)
            return null;

        var streams = new StreamRanges[records.Count];
        var remainingRanges = MaxRanges;
        for (var i = 0; i < streams.Length; i++)
        {
            var record = records[i];
            if (record.Stream.Length != StreamId.Size || TryRead(record.Ranges, remainingRanges) is not { } ranges)
                return null;

            remainingRanges -= ranges.Length;
            streams[i] = new StreamRanges(StreamId.Read(record.Stream.Span), record.AgeMillis, ranges)
            {
                NewestAgeMillis = record.NewestAgeMillis,
            };
        }

        return streams;
    }

    /// <summary>Reads ranges. They must be ascending, non-empty and separated by gaps, and end below 2^64 - 1.</summary>
    private static SequenceRange[]? TryRead(IReadOnlyList<ulong> numbers, int remainingRanges)
    {
        if (numbers.Count == 0 || numbers.Count % 2 != 0 || numbers.Count / 2 > remainingRanges)
            return null;

        var ranges = new SequenceRange[numbers.Count / 2];
        var next = 1UL;
        for (var i = 0; i < ranges.Length; i++)
        {
            var missing = numbers[2 * i];
            var count = numbers[(2 * i) + 1];
            var left = ulong.MaxValue - next;
            if (count == 0 || (i > 0 && missing == 0) || missing > left || count > left - missing)
                return null;

            var first = next + missing;
            next = first + count;
            ranges[i] = new SequenceRange(first, next - 1);
        }

        return ranges;
    }
}
