using System.Collections.Immutable;
using Hyperion;
using Hyperion.ValueSerializers;

namespace HyperToken.Serializers;

/// <summary>Writes a default <see cref="ImmutableArray{T}"/>, which throws when it is enumerated, as an empty one.</summary>
internal sealed class ImmutableArrayWriter(Type type, ValueSerializer inner) : ValueSerializer
{
    private readonly object _default = DefaultOf(type)!;
    private readonly object _empty = type.GetField(nameof(ImmutableArray<>.Empty))!.GetValue(null)!;

    public static bool CanWrite(Type type) => type.IsConstructedGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>);

    /// <summary>Returns the default of an immutable array, and null for any other type.</summary>
    public static object? DefaultOf(Type type) => CanWrite(type) ? Activator.CreateInstance(type) : null;

    public override void WriteManifest(Stream stream, SerializerSession session) => inner.WriteManifest(stream, session);

    public override void WriteValue(Stream stream, object value, SerializerSession session) =>
        inner.WriteValue(stream, _default.Equals(value) ? _empty : value, session);

    public override object ReadValue(Stream stream, DeserializerSession session) => inner.ReadValue(stream, session);

    public override Type GetElementType() => type;
}
