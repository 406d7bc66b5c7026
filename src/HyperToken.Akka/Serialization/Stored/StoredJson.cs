using System.Reflection.Metadata;
using System.Text;
using Akka.Actor;
using Akka.Serialization;
using Akka.Util;
using HyperToken.Messaging.Payloads;
using HyperToken.Runtime;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Newtonsoft.Json.Serialization;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// Reads the JSON of Akka.NET's serializer, which the types that are bound to it have. Log files also hold it in an extended form, with
/// the values that this serializer loses. Any thread may call it.
/// </summary>
internal sealed class StoredJson(NewtonSoftJsonSerializer akka, ExtendedActorSystem system)
{
    /// <summary>Ends a message in the extended form, so never trim the content.</summary>
    public const byte Mark = (byte)' ';

    private const int MaxDepth = 130;

    private static readonly int? DefaultMaxDepth = new JsonSerializerSettings().MaxDepth;
    private static readonly TypeNameParseOptions Parsing = new() { MaxNodes = 100 };

    private readonly StoredContracts _contracts = new(akka.Settings);

    public static int IdIn(ExtendedActorSystem system) =>
        SerializerIdentifierHelper.GetSerializerIdentifierFromConfig(typeof(NewtonSoftJsonSerializer), system);

    /// <summary>Asks for the serializer by name, because an application may have bound <c>object</c> to another one.</summary>
    public static Serializer SerializerOf(ExtendedActorSystem system) =>
        system.Serialization.FindSerializerForType(typeof(StoredJson), "json");

    public static StoredJson? Create(ExtendedActorSystem system) =>
        SerializerOf(system) is NewtonSoftJsonSerializer akka ? new(akka, system) : null;

    /// <summary>Returns the type that a message names for itself, or null. It creates no object.</summary>
    public Type? TypeOf(ReadOnlySpan<byte> json)
    {
        if (ObjectTypeName.InJson(json) is not { } text)
            return null;

        var name = TypeName.Parse(StableNameSearch.Names.ToClrName(text), Parsing);
        return new StoredBinder(ConfiguredBinder(), root: null).Find(name.AssemblyName?.FullName, name.FullName);
    }

    /// <param name="json">The message.</param>
    /// <param name="type">The result of <see cref="TypeOf"/>, which the caller has approved.</param>
    public object? Read(ReadOnlySpan<byte> json, Type? type)
    {
        var text = StoredTypeNames.ToClrNames(Encoding.UTF8.GetString(json));
        var isExtended = json is [.., Mark];
        return AkkaSerialization.WithTransport(system, this, self => self.ReadEitherWay(text, type, isExtended));
    }

    /// <summary>Each way reads some messages that the other cannot, such as those with an unreadable get-only member.</summary>
    private object? ReadEitherWay(string json, Type? type, bool isExtended)
    {
        try
        {
            return Read(json, type, isExtended);
        }
        catch (Exception cause)
        {
            if (TryRead(json, type, !isExtended) is not { } message)
                throw;

            if (isExtended)
            {
                PeerRuntime.For(system).LimitLog.WarnOf(
                    $"stored {type}", $"A stored {type} arrives without its get-only members and its zeros: {cause.Message}");
            }

            return message;
        }
    }

    private object? TryRead(string json, Type? type, bool isExtended)
    {
        try
        {
            return Read(json, type, isExtended);
        }
        catch (Exception)
        {
            // The caller reports the failure of the way that the message asks for.
            return null;
        }
    }

    private object? Read(string json, Type? type, bool isExtended)
    {
        // A serializer remembers references, so it serves only one message.
        var serializer = JsonSerializer.CreateDefault(akka.Settings);
        serializer.SerializationBinder = new StoredBinder(serializer.SerializationBinder, type);
        serializer.CheckAdditionalContent = true;
        serializer.MaxDepth = akka.Settings.MaxDepth == DefaultMaxDepth ? MaxDepth : akka.Settings.MaxDepth;
        if (isExtended && serializer.ContractResolver.GetType().Assembly == typeof(ActorSystem).Assembly)
            serializer.ContractResolver = _contracts;

        using var reader = new JsonTextReader(new StringReader(json));
        if (isExtended && json is ['"', ..])
            return reader.ReadAsString();

        return serializer.Deserialize(reader) switch
        {
            ISurrogate surrogate => surrogate.FromSurrogate(system),

            // Akka.NET has encodings of its own for objects without a type name, such as numbers.
            JObject when type is null => akka.FromBinary(Encoding.UTF8.GetBytes(json), type: null),
            var message => message,
        };
    }

    private ISerializationBinder ConfiguredBinder() => JsonSerializer.CreateDefault(akka.Settings).SerializationBinder;
}
