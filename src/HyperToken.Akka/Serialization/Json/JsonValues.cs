using System.Globalization;
using System.Numerics;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Writes simple values so that Json.NET reads them back as they were.</summary>
internal static class JsonValues
{
    /// <summary>Writes a value whose reader does not know its type.</summary>
    public static readonly WritingConverter Untyped = new(WriteUntyped);

    private static readonly WritingConverter Exact = new((writer, value, _) => writer.WriteValue(ExactFormOf(value)));

    /// <summary>Json.NET would write a <c>decimal?</c> of 5 as 5.0.</summary>
    private static readonly WritingConverter WithScale =
        new((writer, value, _) => writer.WriteRawValue(((decimal)value).ToString(CultureInfo.InvariantCulture)));

    /// <summary>Whether a declared type holds simple values of different types, as <c>object</c> and <c>IComparable</c> do.</summary>
    public static bool IsUntyped(Type? type) => type is null || type.IsAssignableFrom(typeof(Enum));

    public static bool IsSimple(Type type) => (Nullable.GetUnderlyingType(type) ?? type) is var plain
        && (Type.GetTypeCode(plain) != TypeCode.Object || (TypeMembers.IsBuiltIn(plain) && plain.IsAssignableTo(typeof(ISpanFormattable))));

    public static void Adjust(JsonContract contract, Type type)
    {
        if (type == typeof(decimal))
            contract.Converter = WithScale;
        else if (type == typeof(TimeOnly) || type == typeof(DateOnly) || (type.IsEnum && Type.GetTypeCode(type) == TypeCode.UInt64))
            contract.Converter = Exact;
        else if (contract is JsonISerializableContract exception && type.IsAssignableTo(typeof(Exception)))
            exception.ItemConverter = new WritingConverter(WriteExceptionPart);
    }

    /// <summary>Json.NET 13.0.1 drops the seconds.</summary>
    public static string Format(TimeOnly time) => time.ToString("HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture);

    /// <summary>
    /// Writes a value from inside a converter. It calls the type's own converter directly, because Json.NET would report a reference loop.
    /// </summary>
    public static void Write(JsonWriter writer, object value, JsonSerializer serializer)
    {
        var type = value.GetType();
        var contract = serializer.ContractResolver.ResolveContract(type);
        var converter = contract.Converter
            ?? serializer.Converters.FirstOrDefault(each => each.CanConvert(type))
            ?? contract.InternalConverter;
        if (converter is { CanWrite: true })
            converter.WriteJson(writer, value, serializer);
        else
            serializer.Serialize(writer, value);
    }

    /// <summary>An exception cannot read its <c>HResult</c> from Akka.NET's encoding of numbers.</summary>
    private static void WriteExceptionPart(JsonWriter writer, object value, JsonSerializer serializer)
    {
        if (value is int number)
            writer.WriteValue(number);
        else
            Write(writer, value, serializer);
    }

    private static void WriteUntyped(JsonWriter writer, object value, JsonSerializer serializer)
    {
        if (LosesType(value) && serializer.ContractResolver is JsonContracts { MayNameAnyType: true })
        {
            WriteWithType(writer, value);
            return;
        }

        // Earlier releases could not read the message if such a value had a type name.
        var contract = serializer.ContractResolver.ResolveContract(value.GetType());
        if (contract is JsonStringContract)
            MessageWriter.Current.Warn(value.GetType(), "arrives as a string", $"no member declares its type at '{writer.Path}'.");
        else if (contract is { Converter: null, InternalConverter: DiscriminatedUnionConverter } && writer.Path.Length > 0)
            MessageWriter.Current.Warn(value.GetType(), JsonLosses.LostType, $"no member declares its type at '{writer.Path}'.");

        Write(writer, value, serializer);
    }

    /// <summary>Json.NET writes byte arrays as <c>$type</c> and <c>$value</c>, and reads this form for all its primitive types.</summary>
    private static void WriteWithType(JsonWriter writer, object value)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("$type");
        writer.WriteValue($"{value.GetType().FullName}, {value.GetType().Assembly.GetName().Name}");
        writer.WritePropertyName("$value");
        writer.WriteValue(ExactFormOf(value));
        writer.WriteEndObject();
    }

    private static object ExactFormOf(object value) => value switch
    {
        TimeOnly time => Format(time),

        // Json.NET 13.0.1 writes the first day as an empty string, which it may read as null.
        DateOnly date => date.ToString("O", CultureInfo.InvariantCulture),

        // Json.NET would convert the ISO format to local time.
        DateTimeOffset time => time.ToString("yyyy-MM-dd HH:mm:ss.fffffffzzz", CultureInfo.InvariantCulture),

        // Json.NET reads such a number into an enum only from a string.
        Enum flags when Convert.ToDecimal(flags, CultureInfo.InvariantCulture) > long.MaxValue => flags.ToString("D"),
        _ => value,
    };

    /// <summary>Whether a value would be read back as another type. JSON or Akka.NET preserve the other primitive types.</summary>
    private static bool LosesType(object value) =>
        value is Guid or Enum or DateTimeOffset or TimeSpan or Uri or char or byte or sbyte or short or ushort or uint or ulong
            or BigInteger or double.NaN or double.PositiveInfinity or double.NegativeInfinity;
}
