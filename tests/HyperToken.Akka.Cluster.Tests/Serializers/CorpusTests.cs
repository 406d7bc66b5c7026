using HyperToken.Clustering.Tests.Serializers.Corpus;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class CorpusTests
{
    /// <summary>The types of which JSON refuses some values, or some places in a message.</summary>
    private static readonly string[] Refused =
    [
        // System.Text.Json cannot write or read these.
        "Decimal32/key", "Decimal64/key", "Decimal128/key", "double/key", "ValueTuple/key", "immutable keys", "read-only keys",
        "BigInteger", "object", "IPAddress", "IPEndPoint", "matrix", "Converted", "Guarded", "TwoConstructors", "Made", "Projected",
        "Derived",

        // Their default throws, or becomes null.
        "JsonElement", "JsonDocument", "ImmutableArray`1", "Tender?",

        // These would arrive changed.
        "Stack`1", "ConcurrentStack`1", "ImmutableStack`1", "Annotated", "Populated", "Salted", "Basket",
    ];

    [Fact]
    [Trait("Category", "Slow")]
    public void Every_sample_should_arrive_equal_with_Hyperion()
    {
        using var codec = new TopicCodec(TopicCodec.ConfigOf(Format.Hyperion));
        Assert.All(MessageCorpus.All, sample =>
        {
            foreach (var message in Enumerable.Range(0, 8).Select(sample.Create))
            {
                var written = codec.Write(message);
                Assert.Equal(HyperionSystem.SerializerId, written.SerializerId);
                State.AssertEqual(message, codec.Read(written));
            }
        });
        Assert.All(codec.Warnings, Assert.Fail);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Every_sample_should_arrive_equal_as_JSON_or_be_refused()
    {
        using var codec = new TopicCodec();
        List<string> refused = [];

        // A member of Members has no public setter.
        Assert.All(MessageCorpus.All, sample =>
        {
            var arrived = Enumerable.Range(0, 8).Select(sample.Create).Count(codec.AssertArrivesOrIsRefused);
            if (arrived < 8 && !sample.Name.EndsWith("/members", StringComparison.Ordinal))
                refused.Add(sample.Name.EndsWith("/key", StringComparison.Ordinal) ? sample.Name : sample.Name.Split('/')[0]);
        });

        // A nullable type is listed only if its plain type arrives.
        Assert.Equal(Refused.Order(), refused.Where(name => !refused.Contains(name[..^1])).Distinct().Order());
    }

    [Fact]
    public void Stored_JSON_of_early_releases_should_be_read_as_Akka_reads_it()
    {
        using var codec = new TopicCodec();
        var akka = codec.System.Serialization;

        Assert.All(Recorded(Format.Json), each =>
            State.AssertEqual(akka.Deserialize(each.Stored.Content.ToArray(), each.SerializerId, ""), codec.Read(each.Stored)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Stored_JSON_of_the_latest_release_should_arrive_with_the_same_values()
    {
        using var codec = new TopicCodec();

        Assert.All(ReleasedBytes.Of9c241c00, each => State.AssertHolds(each.Arrived ?? State.Of(each.Message), codec.Read(each.Stored)));
    }

    [Fact]
    public void Hyperion_should_read_and_write_the_bytes_of_released_nodes()
    {
        using var codec = new TopicCodec(TopicCodec.ConfigOf(Format.Hyperion));
        Assert.All(Recorded(Format.Hyperion), released =>
        {
            State.AssertEqual(released.Message, codec.Read(released.Stored));
            Assert.Equal(released.Stored.Content.ToArray(), codec.Write(released.Message).Content.ToArray());
        });
    }

    private static List<ReleasedBytes> Recorded(Format format)
    {
        var isHyperion = format == Format.Hyperion;
        var found = ReleasedBytes.Of2f6d450c.Where(each => (each.SerializerId == HyperionSystem.SerializerId) == isHyperion).ToList();
        Assert.NotEmpty(found);
        return found;
    }
}
