using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Serialization;
using HyperToken.Serializers;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class HyperionSetupTests
{
    [Fact]
    public void Calls_should_add_up_and_leave_other_types_alone()
    {
        using var system = Start(akka => akka.WithHyperion<IShopEvent>().WithHyperion<Stranger>());
        AssertTravels(system, new Note(new Stranger()));
        AssertTravels(system, new Stranger());
        Assert.IsType<NewtonSoftJsonSerializer>(system.Serialization.FindSerializerForType(typeof(Card)));
    }

    [Fact]
    public void The_types_of_an_assembly_should_travel_unless_they_have_another_serializer()
    {
        using var system = Start(akka => akka
            .WithHyperion(typeof(Stranger).Assembly)
            .WithCustomSerializer("own", [typeof(Payment)], extended => new HyperionSerializer(extended)));
        AssertTravels(system, new Stranger());
        AssertTravels(system, new Envelope<Stranger>(new()));
        Assert.IsType<HyperionSerializer>(system.Serialization.FindSerializerForType(typeof(Card)));
    }

    [Fact]
    public void A_marker_that_would_allow_everything_should_be_refused() =>
        Assert.Throws<ArgumentException>(() => Start(akka => akka.WithHyperion<object>()));

    [Theory]
    [InlineData("types = []", "Name your messages in")]
    [InlineData("types = [Shop.IMissing]", "types names 'Shop.IMissing'")]
    [InlineData("assemblies = Missing", "assemblies names 'Missing'")]
    [InlineData("writes = off", "writes is not a setting")]
    public void A_wrong_setting_should_stop_the_start(string setting, string error)
    {
        var config = $"{HyperionSystem.Quiet}{HyperionSystem.Naming()}hypertoken.hyperion.{setting}";
        Assert.Contains(
            error, Assert.Throws<ConfigurationException>(() => ActorSystem.Create("shop", config)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Writing_should_be_switched_off_by_a_setting_beside_the_call()
    {
        using var system = Start(akka => akka.WithHyperion<IShopEvent>().AddHocon("hypertoken.hyperion.write = off", HoconAddMode.Prepend));
        Assert.IsType<NewtonSoftJsonSerializer>(system.Serialization.FindSerializerForType(typeof(Note)));
    }

    private static ActorSystem Start(Action<AkkaConfigurationBuilder> configure) => new ServiceCollection()
        .AddAkka("shop", akka => configure(akka.AddHocon(HyperionSystem.Quiet, HoconAddMode.Prepend)))
        .BuildServiceProvider()
        .GetRequiredService<ActorSystem>();

    private static void AssertTravels(ActorSystem system, object message) =>
        Assert.IsType(
            message.GetType(), system.Serialization.Deserialize(system.Serialization.Serialize(message), HyperionSystem.SerializerId, ""));
}
