using System.Text;
using System.Text.RegularExpressions;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Overlay.Topics;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class CorpusTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(Format.Json)]
    [InlineData(Format.FastJson)]
    [InlineData(Format.Hyperion)]
    public void Every_sample_should_arrive_equal_without_a_warning(Format format)
    {
        using var codec = new TopicCodec(format);
        Assert.All(MessageCorpus.All, sample =>
        {
            foreach (var message in Enumerable.Range(0, 8).Select(sample.Create))
            {
                var written = codec.Write(message);
                Assert.Equal(format == Format.Hyperion, written.SerializerId == HyperionSystem.SerializerId);
                State.AssertEqual(message, codec.Read(written));
            }
        });
        Assert.All(codec.Warnings, Assert.Fail);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Fast_JSON_should_carry_the_plain_samples_to_readers_of_every_release()
    {
        using TopicCodec codec = new(Format.FastJson), standard = new(Format.Json);
        var messages = MessageCorpus.All.SelectMany(sample => Enumerable.Range(0, 8).Select(sample.Create)).ToList();
        var fast = messages.FindAll(message => TopicCodec.IsFast(codec.Write(message)));
        Assert.All(fast, message =>
        {
            var written = codec.Write(message);
            State.AssertEqual(message, codec.ReadFast(written));
            State.AssertEqual(message, standard.ReadWithJsonNet(written));

            // Akka.NET's own reader loses some values in either format.
            object? before = null;
            if (Record.Exception(() => before = standard.ReadWithAkka(standard.Write(message))) is null)
                State.AssertEqual(before!, standard.ReadWithAkka(written));
        });
        Assert.Empty(standard.Warnings);
        Assert.Equal(1197, fast.Count);
    }

    [Fact]
    public void Stored_JSON_should_be_read_as_released_nodes_read_it()
    {
        using var codec = new TopicCodec(Format.Json);
        Assert.All(Recorded(Format.Json), each => State.AssertEqual(codec.ReadWithAkka(Stored(each)), codec.Read(Stored(each))));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Stored_JSON_of_the_latest_release_should_arrive_with_the_same_values()
    {
        using var codec = new TopicCodec(Format.Json);

        Assert.All(ReleasedBytes.Of9c241c00, each => State.AssertHolds(each.Arrived ?? State.Of(each.Message), codec.Read(each.Stored)));
    }

    [Fact]
    public void Released_nodes_should_read_every_JSON_value_that_they_read_before()
    {
        using var codec = new TopicCodec(Format.Json);
        Assert.All(Recorded(Format.Json), released =>
        {
            var arrivedBefore = State.Of(released.Message).Intersect(State.Of(codec.ReadWithAkka(Stored(released)))).ToList();

            // A preset's default arrived only by accident: when its initial value was lost.
            if (released.Name.EndsWith("/default", StringComparison.Ordinal))
                arrivedBefore.RemoveAll(line => line.StartsWith(".<Value>", StringComparison.Ordinal));

            State.AssertHolds(arrivedBefore, codec.ReadWithAkka(codec.Write(released.Message)));
        });
    }

    /// <summary>.NET may move a type to another assembly, where a node on the earlier .NET does not find it.</summary>
    [Fact]
    public void JSON_should_name_types_as_released_nodes_do()
    {
        using var codec = new TopicCodec(Format.Json);
        Assert.All(Recorded(Format.Json), released =>
            Assert.Subset(TypeNamesIn(codec.Write(released.Message)), TypeNamesIn(Stored(released))));
    }

    [Fact]
    public void Hyperion_should_read_and_write_the_bytes_of_released_nodes()
    {
        using var codec = new TopicCodec(Format.Hyperion);
        Assert.All(Recorded(Format.Hyperion), released =>
        {
            State.AssertEqual(released.Message, codec.Read(Stored(released)));
            Assert.Equal(released.Stored.Content.ToArray(), codec.Write(released.Message).Content.ToArray());
        });
    }

    private static HashSet<string> TypeNamesIn(TopicMessage message) =>
        [.. Regex.Matches(Encoding.UTF8.GetString(message.Content.Span), @"""\$type"":""(.+?)""").Select(match => match.Groups[1].Value)];

    private static TopicMessage Stored(ReleasedBytes released) => released.Stored;

    private static List<ReleasedBytes> Recorded(Format format)
    {
        var found = ReleasedBytes.Of2f6d450c.Where(each => each.SerializerId is HyperionSystem.SerializerId == format is Format.Hyperion).ToList();
        Assert.NotEmpty(found);
        return found;
    }
}
