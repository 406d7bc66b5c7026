using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Serialization;
using HyperToken.Components;
using HyperToken.Overlay.Topics;
using HyperToken.RenamedMessages;
using HyperToken.Serialization;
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Releases_before_and_after_a_renaming_should_write_the_same_bytes_and_read_each_other(bool isHyperion)
    {
        using var older = Start(isHyperion ? typeof(Before.IEvent) : null);
        using var newer = Start(isHyperion ? typeof(After.IFact) : null);
        Assert.All(Values, value =>
        {
            var (order, purchase) = (new Before.Order(Gift, value.Old), new After.Purchase(Present, value.New));
            var (old, renamed) = (WriteAsBefore(older, order), Write(newer, purchase));
            Assert.Equal(isHyperion, renamed.SerializerId == HyperionSystem.SerializerId);
            Assert.Equal(TextOf(old), TextOf(renamed));

            var read = Assert.IsType<After.Purchase>(Read(newer, old));
            Assert.Equal((Present, value.New?.GetType()), (read.First, read.Any?.GetType()));
            Assert.Equal(value.New, read.Any);

            var back = Assert.IsType<Before.Order>(older.Serialization.Deserialize(renamed.Content.ToArray(), renamed.SerializerId, ""));
            Assert.Equal(value.Old, back.Any);
        });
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
        Assert.Equal(new Receipt(7), Read(system, message with { Content = Encoding.Latin1.GetBytes(earlier) }));
    }

    [Fact]
    public void Text_that_mentions_a_name_should_stay_as_it_is()
    {
        using var system = Start(marker: null);
        var parcel = new After.Parcel<string>(TextOf(Write(system, new Receipt(7))));
        Assert.Contains("Shop.Invoice", parcel.Content, StringComparison.Ordinal);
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
    public void The_binder_of_an_application_should_decide_about_the_current_name()
    {
        var json = NewtonSoftJsonSerializerSetup.Create(settings => settings.SerializationBinder = new OnlyReceipts());
        var quiet = BootstrapSetup.Create().WithConfig(HyperionSystem.Quiet);
        using var system = ActorSystem.Create("shop", ActorSystemSetup.Create(json, quiet));

        Assert.Equal(new Receipt(7), Read(system, Write(system, new Receipt(7))));
        Assert.Null(Read(system, Write(system, Position)));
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
        new TopicReader((ExtendedActorSystem)system).Read(message)?.Content;

    private static TopicMessage Write(ActorSystem system, object message) =>
        TopicMessage.TryRead(new TopicWriter((ExtendedActorSystem)system).Write("topic", message, sender: null, isSelective: false))!;

    /// <summary>Writes as a process does that lacks the renamed classes.</summary>
    private static TopicMessage WriteAsBefore(ActorSystem system, object message)
    {
        var serializer = system.Serialization.FindSerializerFor(message);
        var content = serializer is NewtonSoftJsonSerializer json
            ? ExactJson.For(json, system).Write(message)
            : serializer.ToBinary(message);
        return new TopicMessage("topic", serializer.Identifier, "", content, "");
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
