using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Hyperion;
using Hyperion.SerializerFactories;
using Hyperion.ValueSerializers;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>
/// Writes a type under its stable name, an alias that survives renaming the type (see <see cref="StableNames"/>). Hyperion can replace
/// names only when it reads.
/// </summary>
internal sealed partial class StableNameWriter(Type type, string name, ValueSerializer inner) : ValueSerializer
{
    private const string Core = ", System.Private.CoreLib";

    private readonly byte[] _manifest =
        [ObjectSerializer.ManifestFull, .. BitConverter.GetBytes(Encoding.UTF8.GetByteCount(name)), .. Encoding.UTF8.GetBytes(name)];

    /// <summary>
    /// Returns the stable name in Hyperion's form, where <c>%core%</c> stands for the version of .NET. Returns null if no part of the type
    /// has a stable name.
    /// </summary>
    public static string? NameOf(Type type, StableNames names)
    {
        var clrName = AssemblyDetails().Replace(type.AssemblyQualifiedName!, "");
        var stable = names.ToStableName(clrName);
        return stable == clrName ? null : stable.Replace(Core, $"{Core},%core%", StringComparison.Ordinal);
    }

    /// <summary>Returns the .NET name for a name that Hyperion has read. The allow-list then checks the result.</summary>
    public static string ClrNameOf(string name, StableNames names)
    {
        var plain = name.Replace(",%core%", "", StringComparison.Ordinal);
        return names.ToClrName(plain) is var clrName && clrName != plain ? clrName : name;
    }

    /// <summary>
    /// Returns Hyperion's own writer of a collection. Hyperion's factories are internal, so only a serializer can run them, and they cache
    /// the writer in that serializer. A second serializer is used, so that <paramref name="main"/> does not cache the unwrapped writer.
    /// </summary>
    public static ValueSerializer CollectionWriter(Type collection, Serializer main) =>
        new Serializer(SerializerOptions.Default.WithPreserveObjectReferences(false).WithSerializerFactory([new Items(collection, main)]))
            .GetSerializerByType(collection);

    public override void WriteManifest(Stream stream, SerializerSession session)
    {
        // After a type's first occurrence, Hyperion writes only its index.
        if (session.ShouldWriteTypeManifest(type, out _))
        {
            session.TrackSerializedType(type);
            stream.Write(_manifest, 0, _manifest.Length);
        }
        else
        {
            inner.WriteManifest(stream, session);
        }
    }

    public override void WriteValue(Stream stream, object value, SerializerSession session) => inner.WriteValue(stream, value, session);

    public override object ReadValue(Stream stream, DeserializerSession session) => inner.ReadValue(stream, session);

    public override Type GetElementType() => type;

    [GeneratedRegex(@", (?:Version|Culture|PublicKeyToken)=[^,\]]+")]
    private static partial Regex AssemblyDetails();

    /// <summary>Leaves the items of a collection to the main serializer, which checks and names them.</summary>
    private sealed class Items(Type collection, Serializer main) : ValueSerializerFactory
    {
        public override bool CanSerialize(Serializer serializer, Type type) => type != collection;

        public override bool CanDeserialize(Serializer serializer, Type type) => false;

        public override ValueSerializer BuildSerializer(
            Serializer serializer, Type type, ConcurrentDictionary<Type, ValueSerializer> typeMapping) => main.GetSerializerByType(type);
    }
}
