using Akka.Actor;

namespace HyperToken.Serialization;

/// <summary>The JSON of the topics' objects. The manifest names an object's type. Any thread may call it.</summary>
internal sealed class TopicJson(ExtendedActorSystem system) : IExtension
{
    /// <summary>Differs from that of Akka.NET's JSON, so that a node which lacks this engine cannot misread a message.</summary>
    public const int SerializerId = 7414;

    private const string Alternatives =
        "Or give it another serializer: WithHyperion, or Akka.NET's 'json' in akka.actor.serialization-bindings.";

    private readonly CheckedJson _json = new(system, AkkaConverters.For(system), hasOnlyDeclaredTypes: false, Alternatives);

    public static TopicJson For(ActorSystem system) => system.WithExtension<TopicJson, Provider>();

    /// <summary>Returns the manifest.</summary>
    /// <inheritdoc cref="CheckedJson.Write" path="/exception"/>
    public string Write(object message, JsonOutput output) => _json.Write(message, output)!;

    public bool IsExact(Type type) => _json.Contracts.Of(type).IsExact;

    public object? Read(ReadOnlySpan<byte> json, Type type) => _json.Read(json, type);

    private sealed class Provider : ExtensionIdProvider<TopicJson>
    {
        public override TopicJson CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
