using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace HyperToken.Serialization;

/// <summary>Writes actor references, paths and addresses as text.</summary>
internal static class AkkaConverters
{
    public static JsonConverter[] For(ExtendedActorSystem system) =>
    [
        new TextConverter<IActorRef>(actor => PathOf(actor, system), path => Resolve(path, system)),
        new TextConverter<ActorPath>(path => path.ToSerializationFormat(), ActorPath.Parse),
        new TextConverter<Address>(address => address.ToString(), Address.Parse),
    ];

    /// <summary>Includes the address at which other nodes reach this one.</summary>
    public static string PathOf(IActorRef actor, ExtendedActorSystem system) =>
        actor is Nobody ? "" : AkkaSerialization.WithTransport(system, actor, AkkaSerialization.SerializedActorPath);

    private static IActorRef Resolve(string path, ExtendedActorSystem system) =>
        path.Length == 0 ? ActorRefs.Nobody : system.Provider.ResolveActorRef(path);

    private sealed class TextConverter<T>(Func<T, string> format, Func<string, T> parse) : JsonConverter<T>
        where T : class
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsAssignableTo(typeof(T));

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => parse(reader.GetString()!);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(format(value));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WritePropertyName(format(value));
    }
}
