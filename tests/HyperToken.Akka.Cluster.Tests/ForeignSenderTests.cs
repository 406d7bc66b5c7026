using Akka.Actor;
using HyperToken.Messaging.Payloads;
using HyperToken.TopicHosts;

namespace HyperToken.Clustering.Tests;

public sealed class ForeignSenderTests
{
    /// <summary>The remoting of Akka.NET 1.6 uses the scheme <c>akka</c>, like an actor system without remoting.</summary>
    [Theory]
    [InlineData("akka://other/user/asker", true)]
    [InlineData("akka://other/user/ann@home", true)]
    [InlineData("akka://shop@127.0.0.1:1/user/asker", false)]
    public async Task Only_a_sender_without_a_host_should_count_as_dead(string sender, bool isDead)
    {
        await using var node = await ClusterNode.StartAsync();
        var system = (ExtendedActorSystem)node.System;
        var serializer = system.Serialization.FindSerializerForType(typeof(byte[]));

        var read = new TopicReader(system).Read(new TopicMessage("topic", serializer.Identifier, "", new byte[1], sender));

        // Akka.NET 1.5 has no transport for the scheme, so this shows only that the address is left to Akka.Remote.
        Assert.Equal(isDead, ReferenceEquals(system.DeadLetters, read!.Value.Sender));
    }
}
