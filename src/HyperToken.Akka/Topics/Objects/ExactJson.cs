using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Topics;

/// <summary>
/// Writes JSON for Akka.NET's own serializer to read. It fixes the values that do not survive that serializer's round trip: many
/// collections (<see cref="JsonCollections"/>), and values such as a <see cref="Guid"/> in a field of type <c>object</c>.
/// </summary>
internal static class ExactJson
{
    private static readonly Resolver Contracts = new();
    private static readonly ConcurrentDictionary<Type, Type> Creatable = new();

    public static byte[] Write(JsonSerializerSettings settings, object message)
    {
        var serializer = JsonSerializer.CreateDefault(settings);
        (serializer.Formatting, serializer.ContractResolver, serializer.SerializationBinder) =
            (Formatting.None, Contracts, new Binder(serializer.SerializationBinder));
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        using (var writer = new JsonTextWriter(text))
            UntypedValue.Instance.WriteJson(writer, message, serializer);

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>Writes each collection under the name of a type that the reader can instantiate.</summary>
    private sealed class Binder(ISerializationBinder configured) : ISerializationBinder
    {
        /// <summary>
        /// Whether the application has its own binder. That is usually an allow-list, which lacks simple types such as <see cref="Guid"/>.
        /// </summary>
        public bool MayRefuseTypes => configured.GetType() != typeof(DefaultSerializationBinder);

        public Type BindToType(string? assemblyName, string typeName) => configured.BindToType(assemblyName, typeName);

        public void BindToName(Type serializedType, out string? assemblyName, out string? typeName) =>
            configured.BindToName(Creatable.GetOrAdd(serializedType, JsonCollections.CreatableFor), out assemblyName, out typeName);
    }

    /// <summary>Assigns <see cref="UntypedValue"/> to the fields, items and dictionary values of type <c>object</c>.</summary>
    private sealed class Resolver : DefaultContractResolver
    {
        protected override JsonProperty CreateProperty(MemberInfo member, MemberSerialization memberSerialization)
        {
            var property = base.CreateProperty(member, memberSerialization);
            property.Converter ??= property.PropertyType == typeof(object) ? UntypedValue.Instance : null;
            return property;
        }

        protected override JsonContract CreateContract(Type objectType)
        {
            var contract = base.CreateContract(objectType);
            if ((contract as JsonArrayContract)?.CollectionItemType == typeof(object)
                || (contract as JsonDictionaryContract)?.DictionaryValueType == typeof(object))
                ((JsonContainerContract)contract).ItemConverter ??= UntypedValue.Instance;

            JsonCollections.Adjust(contract);
            return contract;
        }
    }

    /// <summary>Writes a value whose reader does not know its type.</summary>
    private sealed class UntypedValue : JsonConverter
    {
        public static readonly UntypedValue Instance = new();

        public override bool CanRead => false;

        public override bool CanConvert(Type objectType) => true;

        public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
            throw new NotSupportedException();

        public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
        {
            if (value is not null
                && LosesType(value)
                && serializer is { TypeNameHandling: not TypeNameHandling.None, SerializationBinder: Binder { MayRefuseTypes: false } })
                WriteWithType(writer, value);
            else if (value is not null && ConverterOf(value.GetType(), serializer) is { CanWrite: true } converter)
                converter.WriteJson(writer, value, serializer);
            else
                serializer.Serialize(writer, value);
        }

        /// <summary>
        /// Finds a type's own converter, to be called directly. If Json.NET called it while this converter is writing the same value,
        /// it would report a reference loop.
        /// </summary>
        private static JsonConverter? ConverterOf(Type type, JsonSerializer serializer) =>
            Contracts.ResolveContract(type).Converter
            ?? serializer.Converters.FirstOrDefault(each => each.CanConvert(type))
            ?? Contracts.ResolveContract(type).InternalConverter;

        /// <summary>
        /// Writes a value as <c>$type</c> and <c>$value</c>. Json.NET writes byte arrays in this form, and reads it for all simple types.
        /// Dates avoid the ISO format, which it converts to local time.
        /// </summary>
        private static void WriteWithType(JsonWriter writer, object value)
        {
            writer.WriteStartObject();
            writer.WritePropertyName("$type");
            writer.WriteValue($"{value.GetType().FullName}, {value.GetType().Assembly.GetName().Name}");
            writer.WritePropertyName("$value");
            writer.WriteValue(
                value is DateTimeOffset time ? time.ToString("yyyy-MM-dd HH:mm:ss.fffffffzzz", CultureInfo.InvariantCulture) : value);
            writer.WriteEndObject();
        }

        /// <summary>Whether a value would be read back as another type. JSON or Akka.NET preserve the other simple types.</summary>
        private static bool LosesType(object value) =>
            value is Guid or Enum or DateTimeOffset or TimeSpan or Uri or char or byte or sbyte or short or ushort or uint or ulong;
    }
}
