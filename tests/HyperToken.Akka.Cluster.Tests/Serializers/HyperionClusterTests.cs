using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Hyperion;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class HyperionClusterTests
{
    private static readonly string Shop = HyperionSystem.Naming(typeof(IShopEvent));

    [Fact]
    public async Task A_type_outside_the_list_should_be_logged_and_later_messages_should_arrive()
    {
        await using var strict = await ClusterNode.StartAsync(config: Shop);
        await using var lax = await ClusterNode.StartAsync(strict, config: HyperionSystem.Naming(typeof(IShopEvent), typeof(Stranger)));
        await Poll.UntilAsync(async () => (await lax.Peer.Peer.InspectAsync()).Table.Count == 1, "the nodes know each other");
        var inbox = Inbox.Create(lax.System);

        await Assert.ThrowsAsync<SerializationException>(() => strict.PublishAsync(new Note(new Stranger())));
        await lax.PublishAsync(new Note(new List<object> { new Stranger() }));
        await lax.PublishAsync(new Stranger());
        await lax.PublishAsync(new Order([new("tea", 4.5m)], ReplyTo: inbox.Receiver));

        await Poll.UntilAsync(() => !strict.Received.IsEmpty, "the order arrives");
        var order = Assert.IsType<Order>(Assert.Single(strict.Received));
        Assert.Equal(2, strict.Peer.Topics.Unreadable);
        await strict.Log.WaitForTextAsync($"{typeof(Stranger)} is not on Hyperion's allow-list");

        // The actor reference works, and Akka.Remote goes on after a refusal, too.
        order.ReplyTo!.Tell(new Note(new Stranger()));
        order.ReplyTo.Tell(new Note("thanks"));
        Assert.Equal(new Note("thanks"), await inbox.ReceiveAsync(Poll.Timeout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_release_of_a_switch_should_understand_the_next(bool fromOwnSerializer)
    {
        var serializer = HyperionSystem.Quiet
            + (fromOwnSerializer ? $"akka.actor.serializers.shop = \"{typeof(ShopSerializer).AssemblyQualifiedName}\"\n" : "");
        var binding = fromOwnSerializer ? $"akka.actor.serialization-bindings.\"{typeof(IShopEvent).AssemblyQualifiedName}\" = shop\n" : "";
        using var before = ActorSystem.Create("shop", serializer + binding);
        using var reading = ActorSystem.Create("shop", serializer + binding + Shop + "hypertoken.hyperion.write = off");
        using var writing = ActorSystem.Create("shop", serializer + Shop);

        var earlier = Send(before, reading);
        Assert.Equal(
            [earlier, earlier, HyperionSystem.SerializerId], [Send(reading, before), Send(reading, writing), Send(writing, reading)]);
    }

    /// <summary>Returns the identifier of the serializer that was used.</summary>
    private static int Send(ActorSystem from, ActorSystem to)
    {
        var message = new Note("open");
        var serializer = from.Serialization.FindSerializerFor(message);
        Assert.Equal(message, to.Serialization.Deserialize(serializer.ToBinary(message), serializer.Identifier, ""));
        return serializer.Identifier;
    }

    /// <summary>The serializer that earlier docs told users to copy.</summary>
    private sealed class ShopSerializer(ExtendedActorSystem system) : HyperionSerializer(system, new HyperionSerializerSettings(
        preserveObjectReferences: true, versionTolerance: true, HyperionSerializerSettings.Default.KnownTypesProvider,
        packageNameOverrides: [], surrogates: [], disallowUnsafeType: true, new ShopTypes()));

    private sealed class ShopTypes : ITypeFilter
    {
        public bool IsAllowed(string typeName) => typeName.StartsWith($"{typeof(Note)},", StringComparison.Ordinal);
    }
}
