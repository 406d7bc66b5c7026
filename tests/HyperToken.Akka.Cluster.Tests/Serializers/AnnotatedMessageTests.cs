using System.Runtime.Serialization;
using Newtonsoft.Json;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>Messages that were annotated for another use of JSON, such as a web API.</summary>
public sealed class AnnotatedMessageTests : IDisposable
{
    private readonly TopicCodec _codec = new(Format.FastJson);

    public void Dispose() => _codec.Dispose();

    [Fact]
    public void Required_members_should_arrive_with_their_default_values_also_at_earlier_releases()
    {
        object[] messages =
        [
            new Stock(0, 0m), new Contracted(0, null), new AllRequired(false, Guid.Empty), new AllRequired(true, Guid.NewGuid()),
            new ByParameter(0),
        ];

        Assert.Equal(messages, messages.Select(_codec.Copy));
        Assert.Equal(messages, messages.Select(_codec.Write).Select(_codec.ReadWithAkka));
        Assert.Empty(_codec.Warnings);
    }

    [Fact]
    public void A_forbidden_null_should_get_a_warning_also_after_valid_messages()
    {
        _codec.Write(new Named("tea"));
        _codec.Write(new Named(null));

        Assert.Contains("required member Name is null", Assert.Single(_codec.Warnings));
    }

    [Fact]
    public void A_receiver_should_call_the_callback_of_System_Text_Json_once() => Assert.Equal(1, _codec.Copy(new Counted()).Reads);

    public sealed record Stock([property: JsonRequired] int Count, [property: JsonRequired] decimal Price);

    [DataContract]
    public sealed record Contracted(
        [property: DataMember(IsRequired = true)] int Count, [property: DataMember(IsRequired = true)] string? Note);

    [JsonObject(ItemRequired = Required.Always)]
    public sealed record AllRequired(bool IsPaid, Guid Id);

    public sealed record ByParameter([JsonProperty(Required = Required.Always)] int Count);

    public sealed record Named([property: JsonRequired] string? Name);

    public sealed class Counted : System.Text.Json.Serialization.IJsonOnDeserialized
    {
        public int Reads { get; set; }

        public void OnDeserialized() => Reads++;
    }
}
