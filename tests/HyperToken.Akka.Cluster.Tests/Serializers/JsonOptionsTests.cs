using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Akka.Actor;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Serialization;
using HyperToken.Topics;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class JsonOptionsTests
{
    [Fact]
    public void The_names_and_converters_of_an_application_should_apply()
    {
        using var codec = With(new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, Converters = { new AddressAsText() } });
        var message = new Visit(IPAddress.Parse("10.0.0.1"));

        Assert.Equal("""{"client_address":"10.0.0.1"}""", codec.TextOf(message));
        Assert.Equal(message, codec.Copy(message));
    }

    [Fact]
    public void A_source_generated_context_should_apply_and_need_not_list_every_type()
    {
        using var codec = With(ShopJson.Default.Options);
        var message = new Shipment(DayOfWeek.Friday, codec.System.DeadLetters, new Circle(1)) { Weight = 2, Carrier = "post" };

        Assert.StartsWith("""{"due-day":"Friday",""", codec.TextOf(message), StringComparison.Ordinal);
        Assert.Equal(message, codec.Copy(message));
        Assert.True(TopicJson.For(codec.System).IsExact(typeof(Shipment)));
        codec.AssertArrives(new Optional());
    }

    [Fact]
    public void Options_that_would_change_a_message_should_get_it_refused()
    {
        (JsonSerializerOptions Options, object Message)[] all =
        [
            (new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }, new Initialized { Note = null }),
            (new() { DictionaryKeyPolicy = JsonNamingPolicy.CamelCase }, new Items<int>([], new() { ["Key"] = 1 })),
            (new() { IgnoreReadOnlyProperties = true }, new Money(1m, "EUR")),
            (new() { Converters = { new Rounding() } }, new Positional<object>(1.005m)),
            (new() { TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { Mask } } }, new Optional(1, "secret")),
        ];

        Assert.All(all, each =>
        {
            using var codec = With(each.Options);
            Assert.Contains("would arrive changed", codec.RefusalOf(each.Message), StringComparison.Ordinal);
        });

        static void Mask(JsonTypeInfo contract)
        {
            foreach (var property in contract.Properties.Where(property => property.PropertyType == typeof(string)))
                property.Get = _ => "***";
        }
    }

    [Fact]
    public void A_message_should_be_refused_if_the_options_require_a_member_that_it_withholds()
    {
        using var codec = With(JsonSerializerOptions.Strict);

        Assert.Contains("required", codec.RefusalOf(new Login("secret", null)), StringComparison.Ordinal);
    }

    private static TopicCodec With(JsonSerializerOptions options) => new(config: "", new TopicJsonSetup(options));

    private sealed record Visit(IPAddress ClientAddress);

    private sealed class AddressAsText : JsonConverter<IPAddress>
    {
        public override IPAddress Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            IPAddress.Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, IPAddress value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}

internal sealed record Shipment(DayOfWeek DueDay, IActorRef ReplyTo, ISample Content)
{
    public int Weight;

    public required string Carrier { get; init; }
}

internal sealed class Rounding : JsonConverter<decimal>
{
    public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDecimal();

    public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) =>
        writer.WriteNumberValue(Math.Round(value, 2));
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.KebabCaseLower, UseStringEnumConverter = true)]
[JsonSerializable(typeof(Shipment))]
internal sealed partial class ShopJson : JsonSerializerContext;
