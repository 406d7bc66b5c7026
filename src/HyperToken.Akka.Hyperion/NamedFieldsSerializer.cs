using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using Akka.Event;
using Hyperion;
using Hyperion.ValueSerializers;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>
/// Writes each field of an object with its name, and an empty name at the end. Hyperion 0.12 itself reads fields by position, even with
/// <c>versionTolerance</c>: after a field was added, it fails or puts values into the wrong fields.
/// </summary>
internal sealed class NamedFieldsSerializer(Type type, ILoggingAdapter log) : ObjectSerializer(type)
{
    /// <summary>
    /// The serialized fields. <c>Unset</c> is the default value for an immutable array, and null for any other type. A field that holds
    /// this value is written as null, which leaves the reader's field at its default.
    /// </summary>
    private readonly (byte[] Name, FieldInfo Field, object? Unset)[] _fields =
        [.. Named(FieldsOf(type)).Select(each => (each.Name, each.Field, ImmutableArrayWriter.DefaultOf(each.Field.FieldType)))];

    private bool _hasWritten;

    /// <summary>The serialized fields, those of base classes first.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type type) => TypeMembers.FieldsOf(type)
        .Where(field => !field.IsDefined(typeof(NonSerializedAttribute)) && !field.IsDefined(typeof(IgnoreAttribute)));

    public override void WriteValue(Stream stream, object value, SerializerSession session)
    {
        if (!_hasWritten && !Interlocked.Exchange(ref _hasWritten, true))
            WarnOfIgnoredMembers();

        var message = (MessageStream)stream;
        var outer = message.Field;
        message.Enter(Type);
        foreach (var (name, field, unset) in _fields)
        {
            var content = field.GetValue(value);
            message.Field = field;
            message.WriteName(name);
            message.WriteValue(unset?.Equals(content) is true ? null : content);
        }

        message.Field = outer;
        message.WriteName([]);
        message.Leave();
    }

    public override object ReadValue(Stream stream, DeserializerSession session)
    {
        var message = (MessageStream)stream;

        // Unlike WriteValue, this method does not track the depth, because ReaderFactory does.
        var target = RuntimeHelpers.GetUninitializedObject(Type);
        while (message.ReadName() is { IsEmpty: false } name)
        {
            if (Find(name) is { } field)
                Set(target, field, message.ReadValue());
            else
                message.SkipValue();
        }

        return target;
    }

    private static void Set(object target, FieldInfo field, object? value)
    {
        if (value is not null && !field.FieldType.IsInstanceOfType(value))
            throw new SerializationException(
                $"{target.GetType()}.{TypeMembers.NameOf(field)} is a {field.FieldType} here, but a {value.GetType()} arrived.");

        field.SetValue(target, value);
    }

    /// <summary>
    /// Pairs each field with its serialized name. A class and its base class may have fields of the same name, so duplicates get a number.
    /// </summary>
    private static IEnumerable<(byte[] Name, FieldInfo Field)> Named(IEnumerable<FieldInfo> fields) => fields
        .GroupBy(TypeMembers.NameOf)
        .SelectMany(same => same.Select((field, index) => (Encoding.UTF8.GetBytes(index == 0 ? same.Key : $"{same.Key}.{index}"), field)));

    private void WarnOfIgnoredMembers()
    {
        var sent = TypeMembers.PropertiesOf(Type).Concat<MemberInfo>(FieldsOf(Type))
            .Where(member => TypeMembers.HasJsonIgnore(member) || member.IsDefined(typeof(Newtonsoft.Json.JsonIgnoreAttribute))
                || member.IsDefined(typeof(IgnoreDataMemberAttribute)))
            .Where(member => _fields.Any(each => TypeMembers.BelongsTo(each.Field, member)));
        if (string.Join(", ", sent.Select(member => member.Name)) is { Length: > 0 } names)
        {
            log.Warning(
                "{Type} has members that Hyperion sends and stores despite [JsonIgnore] or [IgnoreDataMember]: {Members}. "
                + "Add [field: NonSerialized] to leave a member out.", Type, names);
        }
    }

    private FieldInfo? Find(ReadOnlySpan<byte> wanted)
    {
        foreach (var (name, field, _) in _fields)
        {
            if (wanted.SequenceEqual(name))
                return field;
        }

        return null;
    }
}
