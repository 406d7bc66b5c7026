using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using HyperToken.Topics;

namespace HyperToken.Serialization;

/// <summary>Writes and reads objects with System.Text.Json, and refuses one that would arrive changed. Any thread may call it.</summary>
internal sealed class CheckedJson
{
    private const string ForGetters = "If a getter throws, add [JsonIgnore] to it, or a [JsonConverter] for its type. ";

    private readonly JsonContracts _withoutSubclasses;
    private readonly StateComparer _comparer;
    private readonly string _alternatives;

    /// <param name="system">Has the application's options.</param>
    /// <param name="converters">Further converters.</param>
    /// <param name="hasOnlyDeclaredTypes">See <see cref="JsonContracts.HasOnlyDeclaredTypes"/>.</param>
    /// <param name="alternatives">The last sentence of a refusal.</param>
    public CheckedJson(ActorSystem system, JsonConverter[] converters, bool hasOnlyDeclaredTypes, string alternatives)
    {
        var options = system.Settings.Setup.Get<TopicJsonSetup>().Select(setup => setup.Options).GetOrElse(JsonSerializerOptions.Web);
        Contracts = new JsonContracts(options, converters, expectsSubclasses: true) { HasOnlyDeclaredTypes = hasOnlyDeclaredTypes };
        _withoutSubclasses = new(options, converters, expectsSubclasses: false) { HasOnlyDeclaredTypes = hasOnlyDeclaredTypes };
        _comparer = new StateComparer(Contracts.HasConverter);
        _alternatives = alternatives;
    }

    public JsonContracts Contracts { get; }

    /// <summary>Returns the name of the message's type, or null if only declared types are allowed, which need none.</summary>
    /// <exception cref="SerializationException">The message cannot be written, or would arrive changed.</exception>
    public string? Write(object message, JsonOutput output)
    {
        try
        {
            message = CollectionState.Materialize(message);
            var type = JsonContracts.TypeOf(message);

            // Without a name, only the discriminator of its hierarchy tells the receiver which class it is.
            if (Contracts.HasOnlyDeclaredTypes)
                type = Contracts.RootOf(type);

            var contract = Contracts.Of(type);
            JsonSerializer.Serialize(output.Writer, message, contract.Info);
            if ((!contract.IsExact || output.IsInDoubt) && _comparer.FindChange(message, Read(output.Content.Span, type)) is { } change)
                throw new NotSupportedException(change.Explain());

            return Contracts.HasOnlyDeclaredTypes ? null : TypeNames.Of(type);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            var hint = cause is NotSupportedException or JsonException or InvalidOperationException ? "" : ForGetters;
            throw new SerializationException($"A {message.GetType()} cannot be sent as JSON. {cause.Message} {hint}{_alternatives}", cause);
        }
    }

    public object? Read(ReadOnlySpan<byte> json, Type type) =>
        JsonSerializer.Deserialize(json, (json.IndexOf("$type"u8) < 0 ? _withoutSubclasses : Contracts).Of(type).Info);
}
