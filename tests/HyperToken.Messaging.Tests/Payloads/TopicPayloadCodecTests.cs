using FsCheck.Xunit;
using Google.Protobuf;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Tests.Payloads;

/// <summary>The generated classes decide what is right.</summary>
[Properties(Replay = FixedSeed.Replay, MaxTest = 500)]
public sealed class TopicPayloadCodecTests
{
    private static readonly string[] Texts = ["", "orders", "größe 🙂", new('x', 200)];

    [Property]
    public void A_payload_should_have_the_bytes_that_the_generated_class_writes(ulong seed)
    {
        var payload = Arbitrary(new RandomSource(seed));

        Assert.Equal(payload.ToByteArray(), TopicPayloadCodec.TryDecode(payload.ToByteArray())!.ToPayload());
    }

    [Property]
    public void A_damaged_payload_should_be_refused_or_mean_what_it_means_to_the_generated_class(ulong seed)
    {
        var random = new RandomSource(seed);
        byte[] bytes = [.. Arbitrary(random).ToByteArray(), .. Arbitrary(random).ToByteArray(), 0];
        bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
        var damaged = bytes.AsSpan(0, bytes.Length - 1 - random.Next(2));

        if (TopicPayloadCodec.TryDecode(damaged) is not { } read)
            return;

        var theirs = ProtobufReader.TryParse(TopicPayload.Parser.WithDiscardUnknownFields(true), damaged)!;
        (theirs.DelayMillis, theirs.Dropped) = (0, 0);
        Assert.Equal(theirs.ToByteArray(), read.ToPayload());
    }

    private static TopicPayload Arbitrary(RandomSource random) => new()
    {
        Topic = Texts[random.Next(Texts.Length)],
        Serializer = random.Next(200) - 100,
        Manifest = Texts[random.Next(Texts.Length)],
        Content = ByteString.CopyFrom([.. Enumerable.Range(0, random.Next(3) * 70).Select(_ => (byte)random.Next(256))]),
        Sender = Texts[random.Next(Texts.Length)],
        IsSelective = random.Next(2) == 0,
        TraceParent = Texts[random.Next(Texts.Length)],
        Id = random.NextBits() >> random.Next(64),
        PublishedAt = random.NextBits() >> random.Next(64),
    };
}
