using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HyperToken.Serialization;

/// <summary>The forms of numbers, strings, times, enums and nullables.</summary>
internal static class ValueForms
{
    private const int MaxNumberLength = 48;

    private static readonly JsonEncodedText Dollar = JsonOutput.Encode("$");

    private static readonly Dictionary<Type, object> Forms = new object[]
    {
        new Tagged<int>('I', NumberStyles.AllowLeadingSign),
        new Tagged<float>('F', NumberStyles.Float),
        new Tagged<decimal>('M', NumberStyles.Float),
        new Floating<double>(),

        // Akka.NET does not tag nullable numbers.
        new Optional<int>(new Standard<int>(JsonMetadataServices.Int32Converter)),
        new Optional<float>(new Floating<float>()),
        new Optional<decimal>(new Standard<decimal>(JsonMetadataServices.DecimalConverter)),
        new Standard<bool>(JsonMetadataServices.BooleanConverter),
        new Standard<byte>(JsonMetadataServices.ByteConverter),
        new Standard<sbyte>(JsonMetadataServices.SByteConverter),
        new Standard<short>(JsonMetadataServices.Int16Converter),
        new Standard<ushort>(JsonMetadataServices.UInt16Converter),
        new Standard<uint>(JsonMetadataServices.UInt32Converter),
        new Standard<long>(JsonMetadataServices.Int64Converter),
        new Standard<ulong>(JsonMetadataServices.UInt64Converter),
        new Standard<char>(JsonMetadataServices.CharConverter, letter => !char.IsSurrogate(letter)),
        new Standard<string?>(JsonMetadataServices.StringConverter, text => JsonOutput.IsWellFormed(text)),
        new Standard<byte[]?>(JsonMetadataServices.ByteArrayConverter),
        new Standard<Guid>(JsonMetadataServices.GuidConverter),
        new Standard<TimeSpan>(JsonMetadataServices.TimeSpanConverter),
        new Standard<DateOnly>(JsonMetadataServices.DateOnlyConverter),
        new Standard<TimeOnly>(JsonMetadataServices.TimeOnlyConverter),
        new Standard<DateTimeOffset>(JsonMetadataServices.DateTimeOffsetConverter),

        // At the ends of the calendar, a local time may have no UTC time.
        new Standard<DateTime>(JsonMetadataServices.DateTimeConverter, time => time is not { Kind: DateTimeKind.Local, Year: 1 or 9999 }),
    }.ToDictionary(form => form.GetType().BaseType!.GenericTypeArguments[0]);

    public static object? Find(Type type) => Forms.GetValueOrDefault(type);

    /// <summary>Unlike <c>Equals</c>, it tells 0.00 and -0 from 0.</summary>
    private static bool HasNoBits<T>(T value)
        where T : struct => !MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value)).ContainsAnyExcept((byte)0);

    public sealed class Optional<T>(JsonForm<T> inner) : JsonForm<T?>
        where T : struct
    {
        public override bool TryWrite(JsonOutput output, T? value) => inner.TryWrite(output, value.GetValueOrDefault());

        public override bool TryRead(ref Utf8JsonReader reader, out T? value) =>
            (value = inner.TryRead(ref reader, out var read) ? read : null) is not null;
    }

    public sealed class Numbered<TEnum, TNumber> : JsonForm<TEnum>
        where TEnum : struct, Enum
        where TNumber : struct, IBinaryInteger<TNumber>
    {
        public override bool TryWrite(JsonOutput output, TEnum value)
        {
            var number = Unsafe.BitCast<TEnum, TNumber>(value);
            output.Json.WriteNumberValue(long.CreateTruncating(number));

            // Json.NET reads a larger number into an enum only from a string.
            return ulong.CreateSaturating(number) <= long.MaxValue;
        }

        public override bool TryRead(ref Utf8JsonReader reader, out TEnum value)
        {
            value = Unsafe.BitCast<TNumber, TEnum>(TNumber.CreateChecked(reader.GetInt64()));
            return true;
        }
    }

    /// <summary>A type that both libraries write alike.</summary>
    private sealed class Standard<T>(JsonConverter<T> converter, Predicate<T>? isCarried = null) : JsonForm<T>
    {
        private readonly JsonSerializerOptions _options = new();

        /// <summary>Json.NET never omits a character.</summary>
        public override bool IsZero(T value) => value is DateTime time ? HasNoBits(time) : value is not char && base.IsZero(value);

        public override bool TryWrite(JsonOutput output, T value)
        {
            if (isCarried?.Invoke(value) is false)
                return false;

            converter.Write(output.Json, value, _options);
            return true;
        }

        public override bool TryRead(ref Utf8JsonReader reader, out T value) =>
            (value = converter.Read(ref reader, typeof(T), _options)!) is not null;
    }

    /// <summary>Akka.NET's form of a number, such as <c>{"$":"I5"}</c>. Its reader takes a bare one for a long or a double.</summary>
    private sealed class Tagged<T>(char tag, NumberStyles styles) : JsonForm<T>
        where T : struct, INumber<T>
    {
        public override bool IsZero(T value) => HasNoBits(value);

        public override bool TryWrite(JsonOutput output, T value)
        {
            Span<byte> text = stackalloc byte[MaxNumberLength];
            text[0] = (byte)tag;
            if (!T.IsFinite(value) || !value.TryFormat(text[1..], out var length, default, NumberFormatInfo.InvariantInfo))
                return false;

            output.Json.WriteStartObject();
            output.Json.WriteString(Dollar, text[..(length + 1)]);
            output.Json.WriteEndObject();
            return true;
        }

        public override bool TryRead(ref Utf8JsonReader reader, out T value)
        {
            value = default;
            return reader.TryOpen("$"u8) && reader.ValueSpan is [var first, .. var digits] && first == tag
                && T.TryParse(digits, styles, NumberFormatInfo.InvariantInfo, out value) && reader.TryClose();
        }
    }

    /// <summary>Writes 5 as 5.0, so that Json.NET never takes it for an integer.</summary>
    private sealed class Floating<T> : JsonForm<T>
        where T : struct, INumber<T>
    {
        public override bool IsZero(T value) => HasNoBits(value);

        public override bool TryWrite(JsonOutput output, T value)
        {
            Span<byte> text = stackalloc byte[MaxNumberLength];
            if (!T.IsFinite(value) || !value.TryFormat(text, out var length, default, NumberFormatInfo.InvariantInfo))
                return false;

            var fraction = text[..length].ContainsAny(".E"u8) ? [] : ".0"u8;
            fraction.CopyTo(text[length..]);
            output.Json.WriteRawValue(text[..(length + fraction.Length)], skipInputValidation: true);
            return true;
        }

        public override bool TryRead(ref Utf8JsonReader reader, out T value) =>
            T.TryParse(reader.ValueSpan, NumberStyles.Float, NumberFormatInfo.InvariantInfo, out value)
            && reader.TokenType == JsonTokenType.Number;
    }
}
