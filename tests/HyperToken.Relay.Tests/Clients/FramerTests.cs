using System.Buffers.Binary;
using System.Text;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>The parts and pings in what an outbox writes.</summary>
public sealed class FramerTests
{
    private const int PartBytes = 16 << 10;
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private readonly Outbox _outbox = new(4 << 20, new ClientCounters());

    [Theory]
    [InlineData(12)]
    [InlineData(1000)]
    [InlineData(PartBytes + 5)]
    [InlineData(64 << 10)]
    public void The_parts_of_a_long_text_should_be_whole_characters_and_precede_the_next_message(int bufferBytes)
    {
        var text = string.Concat(Enumerable.Repeat("+=€🎲é", 20_000));
        WelcomePage();
        Add(text, "next");

        var texts = TakeFrames(bufferBytes).Where(frame => frame.Opcode == Opcode.Text).Select(frame => frame.Text).ToArray();
        Assert.Equal("+++++++++++++=n", string.Concat(texts.Select(each => each[0])));
        Assert.Equal(text, string.Concat(texts[..^1].Select(part => part[1..])));
        Assert.True(_outbox.IsEmpty);
    }

    [Fact]
    public void The_welcome_and_a_text_of_one_part_should_stay_whole()
    {
        _outbox.Framer.SendsParts = true;
        Add(new string('w', 2 * PartBytes), new string('x', PartBytes), new string('y', PartBytes + 1));
        Assert.Equal([2 * PartBytes, PartBytes, 1 + PartBytes, 2], TakeFrames().Select(frame => frame.Text.Length));
    }

    [Fact]
    public void A_page_should_get_a_ping_after_every_64_KiB_of_parts_or_of_short_messages()
    {
        WelcomePage();
        Add(new string('x', 6 * PartBytes));
        Add([.. Enumerable.Repeat(new string('y', PartBytes / 2), 5)]);
        Assert.Equal("++++.+=yyyy.y", string.Concat(TakeFrames().Select(frame => frame.Opcode == Opcode.Ping ? '.' : frame.Text[0])));
    }

    [Fact]
    public void Other_clients_should_get_neither_parts_nor_pings()
    {
        string[] texts = ["welcome", new('x', 200_000), "next"];
        Add(texts);
        Assert.Equal(texts, TakeFrames().Select(frame => frame.Text));
    }

    [Fact]
    public void A_cleared_outbox_should_finish_only_the_current_part()
    {
        WelcomePage();
        Add(new string('x', 10 * PartBytes));
        _outbox.Take(new byte[4 + 1 + 100]);
        _outbox.Clear();
        Assert.Equal(PartBytes - 100, _outbox.Take(new byte[10 * PartBytes]));
    }

    private void WelcomePage()
    {
        _outbox.Framer.SendsParts = true;
        _outbox.Framer.AddsPings = true;
        Add("");
        TakeFrames();
    }

    private void Add(params string[] texts)
    {
        foreach (var text in texts)
            Assert.True(_outbox.TryAdd(Encoding.UTF8.GetBytes(text), Opcode.Text, Urgency.Certain));
    }

    private List<(Opcode Opcode, string Text)> TakeFrames(int bufferBytes = 64 << 10)
    {
        var written = new List<byte>();
        var buffer = new byte[bufferBytes];
        while (_outbox.Take(buffer) is > 0 and var count)
            written.AddRange(buffer[..count]);

        var frames = new List<(Opcode, string)>();
        for (var rest = written.ToArray().AsSpan(); !rest.IsEmpty;)
        {
            var (start, length) = rest[1] switch
            {
                126 => (4, BinaryPrimitives.ReadUInt16BigEndian(rest[2..])),
                127 => (10, (int)BinaryPrimitives.ReadUInt64BigEndian(rest[2..])),
                var small => (2, small),
            };
            frames.Add(((Opcode)(rest[0] ^ 0x80), StrictUtf8.GetString(rest.Slice(start, length))));
            rest = rest[(start + length)..];
        }

        return frames;
    }
}
