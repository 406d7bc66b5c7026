using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using Akka.Event;
using Hyperion;
using Hyperion.ValueSerializers;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>Writes strings as Hyperion does, and warns once for each field whose text UTF-8 cannot hold.</summary>
internal sealed class CheckedStringWriter(ILoggingAdapter log) : ValueSerializer
{
    private static readonly ValueSerializer Standard = new Serializer().GetSerializerByType(typeof(string));

    /// <summary>The program's types limit its size.</summary>
    private readonly ConcurrentDictionary<FieldInfo, bool> _warned = new();

    public override void WriteValue(Stream stream, object value, SerializerSession session)
    {
        if (value is string text && ChangesInUtf8(text) && stream is MessageStream { Field: { } field } && _warned.TryAdd(field, true))
        {
            log.Warning(
                "{Type} holds text with half of a surrogate pair: it arrives as U+FFFD in '{Member}'.",
                field.DeclaringType, TypeMembers.NameOf(field));
        }

        Standard.WriteValue(stream, value, session);
    }

    public override void WriteManifest(Stream stream, SerializerSession session) => Standard.WriteManifest(stream, session);

    public override object ReadValue(Stream stream, DeserializerSession session) => Standard.ReadValue(stream, session);

    public override Type GetElementType() => typeof(string);

    private static bool ChangesInUtf8(string text) =>
        text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) != text;
}
