using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Overlay.Topics;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class CorpusTests
{
    [Theory]
    [InlineData(Format.Json)]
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
    public void Stored_JSON_should_be_read_as_released_nodes_read_it()
    {
        using var codec = new TopicCodec(Format.Json);
        Assert.All(Recorded(Format.Json), each => State.AssertEqual(codec.ReadWithAkka(Stored(each)), codec.Read(Stored(each))));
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

    [Fact]
    public void Hyperion_should_read_and_write_the_bytes_of_released_nodes()
    {
        using var codec = new TopicCodec(Format.Hyperion);
        Assert.All(Recorded(Format.Hyperion), released =>
        {
            State.AssertEqual(released.Message, codec.Read(Stored(released)));
            Assert.Equal(released.Content, codec.Write(released.Message).Content.ToArray());
        });
    }

    private static TopicMessage Stored(ReleasedBytes released) => new("topic", released.SerializerId, "", released.Content, "");

    private static List<ReleasedBytes> Recorded(Format format)
    {
        var found = ReleasedBytes.All.Where(each => each.SerializerId is HyperionSystem.SerializerId == format is Format.Hyperion).ToList();
        Assert.NotEmpty(found);
        return found;
    }
}
