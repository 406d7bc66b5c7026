using System.Text;
using HyperToken.Messaging.Payloads;
using HyperToken.Serialization;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class TypeNameTests(HyperionSystem shop) : IClassFixture<HyperionSystem>
{
    [Theory]
    [InlineData("", """{"$id":"1","$type":"Shop.Order+Line, Shop"}""", "Shop.Order+Line")]
    [InlineData("", """{"$type":"Shop.Order[], Shop","$values":[]}""", "Shop.Order[]")]
    [InlineData("", """{"$type":"Shop.Pair`2[[A, Shop],[B[,], Shop]], Shop"}""", "Shop.Pair<A, B[,]>")]
    [InlineData("", """{"$type":"order"}""", "order")]
    [InlineData("", """{"Line":{"$type":"Shop.Line, Shop"}}""", "unknown, of serializer 9")]
    [InlineData("", "\"Hello, world\"", "unknown, of serializer 9")]
    [InlineData("", "", "unknown, of serializer 9")]
    [InlineData("Shop.Order, Shop, Version=1.0.0.0", "", "Shop.Order")]
    [InlineData("O\n1", "", "O·1 of serializer 9")]
    public void The_type_should_be_taken_from_the_manifest_or_from_JSON(string manifest, string content, string name) =>
        Assert.Equal(name, NameOf(Encoding.UTF8.GetBytes(content), manifest));

    [Fact]
    public void The_type_should_be_taken_from_both_formats_of_Hyperion()
    {
        Assert.Equal($"{typeof(Note).Namespace}.Envelope<System.Int32>", NameOf(shop.Write(new Envelope<int>(1))));
        Assert.All([false, true], isTolerant =>
        {
            using var stream = new MemoryStream();
            new Hyperion.Serializer(Hyperion.SerializerOptions.Default.WithVersionTolerance(isTolerant)).Serialize(new Note(1), stream);
            Assert.Equal(typeof(Note).FullName, NameOf(stream.ToArray()));
        });
    }

    [Fact]
    public void Damaged_messages_should_get_a_short_and_printable_name()
    {
        var random = new Random(1);
        byte[][] samples =
        [
            shop.Write(new Envelope<Dictionary<int, Line[]>>([])),
            """{"$type":"Shop.Pair`2[[A, Shop],[B[,], Shop, Version=1.0, Culture=de]], Shop"}"""u8.ToArray(),
            Encoding.UTF8.GetBytes($$"""{"$type":"{{string.Concat(Enumerable.Repeat("A`1[[", 700))}}"}"""),
        ];
        for (var i = 0; i < 20_000; i++)
        {
            var bytes = samples[i % samples.Length].ToArray();
            bytes[random.Next(bytes.Length)] = random.Next(2) == 0 ? (byte)random.Next(256) : "[],*&\\+`=\0"u8[random.Next(10)];
            bytes = random.Next(4) == 0 ? bytes[..random.Next(bytes.Length)] : bytes;
            Assert.All([NameOf(bytes), NameOf([], Encoding.UTF8.GetString(bytes))], name => Assert.Matches(@"^\P{Cc}{1,250}\z", name));
        }
    }

    private static string NameOf(byte[] content, string manifest = "") =>
        ObjectTypes.NameOf(new TopicMessage("topic", 9, manifest, content, ""));
}
