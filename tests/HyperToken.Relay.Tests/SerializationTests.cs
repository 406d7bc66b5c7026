using System.Net;
using HyperToken.Actors;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;

namespace HyperToken.Relay.Tests;

/// <summary>
/// Applications may let Akka.NET verify that messages and actors can be serialized. Those of links and relays never leave the process.
/// </summary>
public sealed class SerializationTests
{
    private const string Verifying = """
        hypertoken.open = on
        akka.actor {
          serialize-messages = on
          serialize-creators = on
          serializers.reference = "HyperToken.Relay.Tests.ReferenceSerializer, HyperToken.Relay.Tests"
          serialization-bindings { "System.Object" = reference }
        }
        """;

    /// <summary>The messages of links and relays are declared in these types.</summary>
    private static readonly Type?[] Declaring =
        [typeof(HyperTokenGuardian), typeof(TransportActor), typeof(Connector), typeof(LinkActor), typeof(RelayActor), typeof(RelayOutput)];

    [Fact]
    public async Task Links_and_relays_should_work_where_messages_and_actors_are_verified()
    {
        await using var first = await NetworkPeer.StartAsync(Verifying);
        await using var second = await NetworkPeer.StartAsync(Verifying);
        await using var relay = await ClientRelay.StartAsync(first.Peer);
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await server.ServeAsync(second.Peer);
        await second.JoinAsync(first);
        using var client = await RawClient.ConnectAsync(server.Endpoint);
        await client.SendAsync("{\"type\":\"hello\"}");
        await Poll.UntilAsync(() => !first.Received.IsEmpty, "a peer hears the client of the other");

        await second.Peer.LeaveAsync();

        Assert.DoesNotContain(ReferenceSerializer.Seen.Keys, message => Declaring.Contains(message.DeclaringType));
    }
}
