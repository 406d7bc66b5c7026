using BenchmarkDotNet.Attributes;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Benchmarks.Protocol;

/// <summary>Measures encoding and decoding of frames and envelopes, with a payload of 256 bytes.</summary>
public class WireBenchmarks
{
    private readonly EnvelopeBody _body;
    private readonly BroadcastFrame _broadcast;
    private readonly EncodedFrame _broadcastBytes;
    private readonly FindNodeReplyFrame _reply;
    private readonly EncodedFrame _replyBytes;

    /// <summary>Makes the frames and their bytes.</summary>
    public WireBenchmarks()
    {
        _body = new EnvelopeBody(Samples.Self, 1, 1, 1_000_000, "chat", new byte[256]);
        _broadcast = new BroadcastFrame(new HopHeader(_body.Id, BroadcastPlan.Epidemic, 10, 1), Envelope.Seal(_body));
        _broadcastBytes = AsRead(FrameCodec.Encode(_broadcast));
        _reply = new FindNodeReplyFrame(7, Samples.Ids(20).Select(id => new Contact(id)).ToArray());
        _replyBytes = AsRead(FrameCodec.Encode(_reply));
    }

    /// <summary>Encodes a broadcast frame for its next hop, with a new header and the unchanged envelope.</summary>
    [Benchmark]
    public EncodedFrame HopHeaderEncode() => FrameCodec.Encode(_broadcast);

    /// <summary>Decodes a broadcast frame without opening its envelope.</summary>
    [Benchmark]
    public Frame? HopHeaderDecode() => Decode(_broadcastBytes);

    /// <summary>An envelope sealed at its origin.</summary>
    [Benchmark]
    public object EnvelopeEncode() => Envelope.Seal(_body);

    /// <summary>An envelope opened by its receiver.</summary>
    [Benchmark]
    public EnvelopeBody? EnvelopeDecode() => Envelope.FromWire(_broadcast.Envelope.Bytes).TryOpen(out var body) ? body : null;

    /// <summary>The message's id, recomputed.</summary>
    [Benchmark]
    public MessageId MessageIdOf() => _body.Id;

    /// <summary>Encodes a response with 20 contacts.</summary>
    [Benchmark]
    public EncodedFrame FindNodeReplyEncode() => FrameCodec.Encode(_reply);

    /// <summary>Decodes a response with 20 contacts.</summary>
    [Benchmark]
    public Frame? FindNodeReplyDecode() => Decode(_replyBytes);

    private static Frame? Decode(in EncodedFrame bytes) =>
        FrameCodec.TryDecode(bytes, FrameCodec.DefaultMaxFrameBytes, out var frame) == FrameError.None
            ? frame
            : throw new InvalidOperationException("The bytes to decode are no frame.");

    /// <summary>Returns the frame in one contiguous buffer, as a stream delivers it.</summary>
    private static EncodedFrame AsRead(in EncodedFrame frame) => new((byte[])[.. frame.Head.Span, .. frame.Tail.Span], default);
}
