using FsCheck.Xunit;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;
using Messages = HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Tests.Broadcast.Packs;

[Properties(Replay = FixedSeed.Replay, MaxTest = 200)]
public sealed class PackCodecTests
{
    private static readonly string[] Types = ["", "line", "line", "line", "größe 🙂"];
    private static readonly MessageProof Proof = new(new byte[64], new byte[64]);

    private static readonly Dictionary<string, Action<Messages.Pack>> Faults = new()
    {
        ["one message"] = pack => pack.Messages.RemoveAt(0),
        ["65 messages"] = pack => pack.Messages.AddRange(Enumerable.Repeat(pack.Messages[0], 63)),
        ["number 0"] = pack => pack.FirstSequence = 0,
        ["numbers of messages for one peer"] = pack => pack.FirstSequence = EnvelopeBody.FirstDirectSequence - 1,
        ["numbers that wrap around"] = pack => pack.FirstSequence = ulong.MaxValue,
        ["another stream"] = pack => pack.Stream = 1,
        ["no origin"] = pack => pack.Origin = ByteString.Empty,
        ["a long type"] = pack => pack.Messages[1].Type = new string('x', EnvelopeBody.MaxTypeLength + 1),
        ["too many bytes"] = pack => pack.Messages[1].Payload = ByteString.CopyFrom(new byte[32 << 10]),
    };

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    [Property]
    public void Messages_should_come_back_the_same_from_a_pack_and_from_its_single_envelopes(ulong seed)
    {
        var messages = Arbitrary(new RandomSource(seed));
        var envelope = Envelope.FromWire(PackCodec.Encode(messages, seed % 2 == 0 ? Proof : null));

        Assert.Equal(messages.Select(Describe), envelope.OpenAll().Select(Describe));
        Assert.Equal(messages.Select(Describe), Unpack(envelope).Select(Describe));
        Assert.Equal((messages[^1].Id, messages.Length), (envelope.Id, envelope.Count));
    }

    [Property]
    public void Packs_and_bodies_should_be_what_overlay_proto_describes(ulong seed)
    {
        var messages = Arbitrary(new RandomSource(seed));
        var pack = Messages.Envelope.Parser.ParseFrom(PackCodec.Encode(messages, proof: null));

        Assert.Equal(
            messages.Select(message => message.Payload.ToArray()), pack.Pack.Messages.Select(message => message.Payload.ToByteArray()));
        Assert.Equal(messages.Select(Describe), Envelope.FromWire(pack.ToByteArray()).OpenAll().Select(Describe));
        Assert.All(
            messages.Select(EnvelopeCodec.EncodeBody), body => Assert.Equal(Messages.Body.Parser.ParseFrom(body).ToByteArray(), body));
    }

    [Theory]
    [MemberData(nameof(FaultNames))]
    public void A_malformed_pack_should_be_refused(string fault)
    {
        var envelope = Messages.Envelope.Parser.ParseFrom(PackCodec.Encode(Arbitrary(new RandomSource(1)).AsSpan(0, 2), proof: null));
        Faults[fault](envelope.Pack);

        Assert.False(Envelope.FromWire(envelope.ToByteArray()).TryOpenAll(out _));
    }

    [Fact]
    public void An_envelope_with_a_pack_and_a_body_should_be_a_single_message()
    {
        var messages = Arbitrary(new RandomSource(1));
        var both = Envelope.FromWire((byte[])[.. PackCodec.Encode(messages, proof: null), .. EnvelopeCodec.Encode(messages[0])]);

        Assert.Equal(Describe(messages[0]), Describe(Assert.Single(both.OpenAll())));
    }

    [Fact]
    public void A_damaged_pack_should_be_refused_or_unpack_to_valid_envelopes()
    {
        const int Cases = 10_000;
        var random = new RandomSource(7);
        var accepted = 0;
        for (var i = 0; i < Cases; i++)
        {
            var bytes = PackCodec.Encode(Arbitrary(random, most: 5), i % 2 == 0 ? Proof : null);
            for (var flips = 1 + random.Next(6); flips > 0; flips--)
                bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));

            var envelope = Envelope.FromWire(bytes.AsMemory(0, i % 5 == 0 ? random.Next(bytes.Length) : bytes.Length));
            if (!envelope.TryOpenAll(out var messages))
                continue;

            accepted++;
            Assert.Equal(messages.Select(Describe), Unpack(envelope).Select(Describe));
        }

        Assert.InRange(accepted, Cases / 20, Cases - (Cases / 20));
    }

    private static IEnumerable<EnvelopeBody> Unpack(Envelope envelope) =>
        PackSplitter.Unpack(new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Tree, 1, 1), envelope)).Select(frame =>
            Assert.Single(frame.Envelope.OpenAll()));

    private static string Describe(EnvelopeBody message) =>
        $"{message with { Payload = default }} {Convert.ToHexString(message.Payload.Span)}";

    private static EnvelopeBody[] Arbitrary(RandomSource random, int most = Pack.MaxMessages)
    {
        var origin = PeerId.Derive((ulong)random.Next(1000), 0);
        var (incarnation, first, created) = ((ulong)random.Next(3) << 40, 1UL << random.Next(60), (random.Next(3) - 1L) << 33);
        return
        [
            .. Enumerable.Range(0, 2 + random.Next(most - 1)).Select(i => new EnvelopeBody(
                origin,
                incarnation,
                first + (ulong)i,
                created,
                Types[random.Next(Types.Length)],
                Enumerable.Range(0, random.Next(1 << random.Next(9))).Select(_ => (byte)random.Next(256)).ToArray(),
                ClientId: random.Next(4) == 0 ? $"client-{random.Next(9)}" : null)),
        ];
    }
}
