using Akka.Actor;
using HyperToken.Clustering.Links;

namespace HyperToken.Clustering.Tests;

public sealed class RemoteLinkSerializerTests
{
    /// <summary>
    /// The settings name the messages as text. Akka.NET sends any that they miss as JSON, which other releases cannot read.
    /// </summary>
    [Fact]
    public async Task Every_message_of_a_link_should_be_bound_to_the_serializer()
    {
        using var system = ActorSystem.Create("shop", ClusterNode.Config);
        await ClusterPeer.StartAsync(system);
        var messages = typeof(IRemoteLinkMessage).Assembly.GetTypes()
            .Where(type => type.IsClass && type.IsAssignableTo(typeof(IRemoteLinkMessage)))
            .ToArray();

        Assert.NotEmpty(messages);
        Assert.All(messages, message => Assert.IsType<RemoteLinkSerializer>(system.Serialization.FindSerializerForType(message)));
    }

    /// <summary>Releases read the first two bytes as their flags, and ignore the rest. They never send a third.</summary>
    [Theory]
    [InlineData(false, false, false, "")]
    [InlineData(true, false, false, "01")]
    [InlineData(true, true, false, "0101")]
    [InlineData(true, false, true, "010001")]
    [InlineData(true, true, true, "010101")]
    public void The_opening_of_a_link_should_keep_the_bytes_that_releases_read(bool knowsSums, bool isDirect, bool takesMore, string hex)
    {
        var serializer = new RemoteLinkSerializer(system: null!);
        (object, string)[] messages =
            [(new OpenLink(knowsSums, isDirect, takesMore), "O"), (new LinkAccepted(knowsSums, isDirect, takesMore), "A")];

        foreach (var (message, manifest) in messages)
        {
            Assert.Equal((manifest, hex), (serializer.Manifest(message), Convert.ToHexString(serializer.ToBinary(message))));
            Assert.Equal(message, serializer.FromBinary(Convert.FromHexString(hex), manifest));
        }
    }
}
