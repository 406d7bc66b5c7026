using System.Runtime.Serialization;
using System.Text.Json;
using Akka.Actor;
using HyperToken.Topics;

namespace HyperToken.Serialization;

/// <summary>
/// Writes and reads the objects of topics with System.Text.Json. The manifest names an object's type. A message that would arrive changed
/// is refused. Any thread may call it.
/// </summary>
internal sealed class TopicJson : IExtension
{
    /// <summary>Differs from that of Akka.NET's JSON, so that a node which lacks this engine cannot misread a message.</summary>
    public const int SerializerId = 7414;

    private const string ForGetters = "If a getter throws, add [JsonIgnore] to it, or a [JsonConverter] for its type. ";

    private const string Alternatives =
        "Or give it another serializer: WithHyperion, or Akka.NET's 'json' in akka.actor.serialization-bindings.";

    private readonly JsonContracts _contracts;
    private readonly JsonContracts _withoutSubclasses;
    private readonly StateComparer _comparer;

    private TopicJson(ExtendedActorSystem system)
    {
        var options = system.Settings.Setup.Get<TopicJsonSetup>().Select(setup => setup.Options).GetOrElse(JsonSerializerOptions.Web);
        _contracts = new JsonContracts(options, AkkaConverters.For(system), expectsSubclasses: true);
        _withoutSubclasses = new JsonContracts(options, AkkaConverters.For(system), expectsSubclasses: false);
        _comparer = new StateComparer(_contracts.HasConverter);
    }

    public static TopicJson For(ActorSystem system) => system.WithExtension<TopicJson, Provider>();

    /// <summary>Returns the manifest.</summary>
    /// <exception cref="SerializationException">The message cannot be written, or would arrive changed.</exception>
    public string Write(object message, JsonOutput output)
    {
        try
        {
            message = CollectionState.Materialize(message);
            var type = JsonContracts.TypeOf(message);
            var contract = _contracts.Of(type);
            JsonSerializer.Serialize(output.Writer, message, contract.Info);
            if ((!contract.IsExact || output.IsInDoubt) && _comparer.FindChange(message, Read(output.Content.Span, type)) is { } change)
                throw new NotSupportedException(change.Explain());

            return TypeNames.Of(type);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            var hint = cause is NotSupportedException or JsonException or InvalidOperationException ? "" : ForGetters;
            throw new SerializationException($"A {message.GetType()} cannot be sent as JSON. {cause.Message} {hint}{Alternatives}", cause);
        }
    }

    public bool IsExact(Type type) => _contracts.Of(type).IsExact;

    public object? Read(ReadOnlySpan<byte> json, Type type) =>
        JsonSerializer.Deserialize(json, (json.IndexOf("$type"u8) < 0 ? _withoutSubclasses : _contracts).Of(type).Info);

    private sealed class Provider : ExtensionIdProvider<TopicJson>
    {
        public override TopicJson CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
