using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Serialization;
using HyperToken.Messaging.Payloads;
using HyperToken.RenamedMessages;
using HyperToken.Serialization;
using HyperToken.TopicHosts;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class RenamedTypeTests
{
    private static readonly Before.Item Item = new("tea", Before.Size.Large);
    private static readonly Before.Gift Gift = new("cup", Before.Size.Small, "Ada");
    private static readonly After.Position Position = new("tea", After.Format.Large);
    private static readonly After.Present Present = new("cup", After.Format.Small, "Ada");

    private static readonly (object? Old, object? New)[] Values =
    [
        (null, null),
        (Before.Size.Large, After.Format.Large),
        (new Before.Refunds.Paid(3), new After.Returns.Paid(3)),
        (new Before.Box<int>(1), new After.Parcel<int>(1)),
        (new Before.Box<Before.Box<Before.Size?>>(new(Before.Size.Large)),
            new After.Parcel<After.Parcel<After.Format?>>(new(After.Format.Large))),
        (new[] { Item, Gift, Item }, new[] { Position, Present, Position }),
        (new[,] { { Item }, { Gift } }, new[,] { { Position }, { Present } }),
        (new Before.Item[][] { [Item], [Gift] }, new After.Position[][] { [Position], [Present] }),
        (new List<List<Before.Item>> { new() { Item }, new() { Gift } },
            new List<List<After.Position>> { new() { Position }, new() { Present } }),
        (new List<Before.IEvent> { new Before.Refunds.Paid(1) }, new List<After.IFact> { new After.Returns.Paid(1) }),
        (new List<object> { Item, "text", Gift }, new List<object> { Position, "text", Present }),
        (new Dictionary<string, Before.Item> { ["a"] = Gift }, new Dictionary<string, After.Position> { ["a"] = Present }),
        (ImmutableList.Create(Item, Gift), ImmutableList.Create(Position, Present)),
        ((1, Item), (1, Position)),
    ];

    [Fact]
    public void With_Hyperion_releases_before_and_after_a_renaming_should_write_the_same_bytes_and_read_each_other()
    {
        using var older = Start(typeof(Before.IEvent));
        using var newer = Start(typeof(After.IFact));
        Assert.All(Values, value =>
        {
            var (old, renamed) = (Write(older, new Before.Order(Gift, value.Old)), Write(newer, new After.Purchase(Present, value.New)));
            Assert.Equal(HyperionSystem.SerializerId, renamed.SerializerId);
            Assert.Equal(TextOf(old), TextOf(renamed));
            AssertRenamed(value.New, Read(newer, old));
            Assert.Equal(value.Old, Assert.IsType<Before.Order>(Read(older, renamed)).Any);
        });
    }

    /// <summary>This process has both classes, so it cannot write the old one.</summary>
    [Fact]
    public void JSON_should_hold_only_the_names_from_before_a_renaming_and_arrive_as_the_renamed_types()
    {
        using var system = Start(marker: null);
        Assert.All(Values.Where(value => value.New is not Array { Rank: 2 }), value =>
        {
            var renamed = Write(system, new After.Purchase(Present, value.New));
            Assert.Equal(typeof(Before.Order), Type.GetType(renamed.Manifest));
            var name = (string?)JsonNode.Parse(renamed.Content.Span)!["any"]?["$type"];
            Assert.Equal(value.Old?.GetType(), name is null ? null : Type.GetType(name));
            Assert.DoesNotContain(nameof(RenamedMessages), TextOf(renamed), StringComparison.Ordinal);
            AssertRenamed(value.New, Read(system, renamed));
        });
    }

    [Fact]
    public void A_type_that_is_bound_to_Akka_s_JSON_should_keep_its_stable_name()
    {
        using var system = ActorSystem.Create("shop", $$"""
            {{HyperionSystem.Quiet}}
            akka.actor.serialization-bindings { "{{typeof(After.Purchase).AssemblyQualifiedName}}" = json }
            """);
        var renamed = Write(system, new After.Purchase(Present, Position));

        Assert.Equal(new Before.Order(Gift, Item), system.Serialization.Deserialize(renamed.Content.ToArray(), renamed.SerializerId, ""));
        AssertRenamed(Position, Read(system, renamed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_alias_should_be_read_but_not_written(bool isHyperion)
    {
        using var system = Start(isHyperion ? typeof(Receipt) : null);
        var message = Write(system, new Receipt(7));
        Assert.Equal("Shop.Invoice", ObjectTypes.NameOf(message));
        Assert.Equal(new Receipt(7), Read(system, message));

        // The spaces keep the length, which Hyperion has written down.
        var earlier = TextOf(message).Replace("Shop.Invoice, Shop", "Till.Bill,    Till", StringComparison.Ordinal);
        var manifest = isHyperion ? "" : "Till.Bill, Till";
        Assert.Equal(new Receipt(7), Read(system, message with { Content = Encoding.Latin1.GetBytes(earlier), Manifest = manifest }));
    }

    [Fact]
    public void Text_that_mentions_a_name_should_stay_as_it_is()
    {
        using var system = Start(marker: null);
        var parcel = new After.Parcel<string>("""{"$type":"Shop.Invoice, Shop"}""");
        Assert.Equal(parcel, Read(system, Write(system, parcel)));
    }

    [Fact]
    public void A_stable_name_should_not_put_a_type_on_the_allow_list()
    {
        using var lax = Start(typeof(After.IFact));
        using var strict = Start(typeof(After.Purchase));
        var purchase = new After.Purchase(Position, new[] { new After.Returns.Paid(7) });

        Assert.Throws<SerializationException>(() => Write(strict, purchase));
        var bytes = Write(lax, purchase).Content.ToArray();
        var refusal = Assert.Throws<SerializationException>(() => strict.Serialization.Deserialize(bytes, HyperionSystem.SerializerId, ""));
        Assert.Contains("Refunds+Paid is not on", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_binder_of_an_application_should_decide_about_the_current_name_of_a_stored_type()
    {
        var json = NewtonSoftJsonSerializerSetup.Create(settings => settings.SerializationBinder = new OnlyReceipts());
        var quiet = BootstrapSetup.Create().WithConfig(HyperionSystem.Quiet);
        using var system = ActorSystem.Create("shop", ActorSystemSetup.Create(json, quiet));

        Assert.Equal(new Receipt(7), Read(system, Stored("Shop.Invoice, Shop")));
        Assert.Null(Read(system, Stored(typeof(Before.Refunds.Paid).AssemblyQualifiedName!)));

        static TopicMessage Stored(string type) =>
            new("topic", 1, "", Encoding.UTF8.GetBytes($$$"""{"$type":"{{{type}}}","Amount":{"$":"I7"}} """), "");
    }

    [Fact]
    public void A_class_whose_name_another_one_claims_should_be_refused()
    {
        using var system = Start(marker: null);
        var refusal = Assert.Throws<SerializationException>(() => Write(system, Item));
        Assert.Matches(@"After\+Position.*Before\+Item.*both claim", refusal.Message);

        var failure = Assert.ThrowsAny<Exception>(() =>
            ActorSystem.Create("shop", HyperionSystem.Quiet + HyperionSystem.Naming(typeof(Before.Item), typeof(After.Position))));
        Assert.Contains("both claim the name", failure.ToString(), StringComparison.Ordinal);
    }

    private static ActorSystem Start(Type? marker) =>
        ActorSystem.Create("shop", HyperionSystem.Quiet + (marker is null ? "" : HyperionSystem.Naming(marker)));

    private static string TextOf(TopicMessage message) => Encoding.Latin1.GetString(message.Content.Span);

    private static object? Read(ActorSystem system, TopicMessage message) =>
        new TopicReader((ExtendedActorSystem)system).Read(message, MessageTypes.All)?.Content;

    private static TopicMessage Write(ActorSystem system, object message) =>
        TopicMessage.TryRead(new TopicWriter((ExtendedActorSystem)system).Write("topic", message, sender: null, isSelective: false))!;

    private static void AssertRenamed(object? any, object? read)
    {
        var purchase = Assert.IsType<After.Purchase>(read);
        Assert.Equal((Present, any?.GetType()), (purchase.First, purchase.Any?.GetType()));
        Assert.Equal(any, purchase.Any);
    }

    /// <summary>It comes from assemblies that do not exist any more.</summary>
    [StableName("Shop.Invoice, Shop", Aliases = ["Till.Bill, Till"])]
    private sealed record Receipt(int Amount);

    private sealed class OnlyReceipts : DefaultSerializationBinder
    {
        public override Type BindToType(string? assemblyName, string typeName) =>
            typeName == typeof(Receipt).FullName ? typeof(Receipt) : throw new SerializationException($"{typeName} is refused.");
    }
}
