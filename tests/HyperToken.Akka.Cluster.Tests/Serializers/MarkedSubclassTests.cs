using Akka.Actor;
using Akka.Serialization;
using HyperToken.Messaging.Payloads;
using HyperToken.TopicHosts;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>Akka.NET searches the types that it has met in the order of their hashes, so these tests try many.</summary>
public sealed class MarkedSubclassTests : IDisposable
{
    private readonly HyperionSystem _shop = new();

    public void Dispose() => _shop.Dispose();

    [Fact]
    public void A_marked_class_should_travel_through_Hyperion_after_its_unmarked_base_has_travelled_as_JSON()
    {
        Type[] marked = [typeof(Express), typeof(Insured)];
        var serialization = _shop.System.Serialization;
        foreach (var unmarked in marked.SelectMany(type => type.GetInterfaces()).Append(typeof(Parcel)).Except([typeof(IShopEvent)]))
            Assert.IsType<NewtonSoftJsonSerializer>(serialization.FindSerializerForType(unmarked));

        Assert.All(marked, type => Assert.Equal(HyperionSystem.SerializerId, serialization.FindSerializerForType(type).Identifier));
    }

    [Fact]
    public void A_marked_generic_class_should_travel_through_Hyperion_in_a_topic()
    {
        Assert.NotEqual(HyperionSystem.SerializerId, SerializerOf(new Parcel(1)));
        Assert.All([typeof(int), typeof(long), typeof(string), typeof(bool), typeof(char), typeof(Guid), typeof(Line)], content =>
        {
            var crate = typeof(Crate<>).MakeGenericType(content);
            _shop.System.Serialization.FindSerializerForType(typeof(IEquatable<>).MakeGenericType(crate));
            Assert.Equal(HyperionSystem.SerializerId, SerializerOf(Activator.CreateInstance(crate, 1)!));
        });
    }

    private int SerializerOf(object message) => TopicMessage.TryRead(
        new TopicWriter((ExtendedActorSystem)_shop.System).Write("topic", message, sender: null, isSelective: false))!.SerializerId;
}
