using System.Collections;
using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Util;
using Hyperion;
using Hyperion.SerializerFactories;
using Hyperion.ValueSerializers;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>
/// Chooses how a type is written, and leaves most allowed collections to Hyperion. Hyperion's filter checks only the outermost object that
/// is written. This factory checks nested objects too, so that a rejected type fails at the sender.
/// </summary>
internal sealed class WriterFactory(AllowList allowed, StableNames names, ActorSystem system) : ValueSerializerFactory
{
    private static readonly Type RuntimeType = typeof(Type).GetType();

    private readonly CheckedStringWriter _strings = new(Logging.GetLogger(system, typeof(AllowListSerializer)));

    public override bool CanSerialize(Serializer serializer, Type type) =>
        !StandardTypes.IsCollection(type) || ImmutableArrayWriter.CanWrite(type)
        || allowed.RefusedPartOf(type) is not null || StableNameWriter.NameOf(type, names) is not null;

    public override bool CanDeserialize(Serializer serializer, Type type) => false;

    public override ValueSerializer BuildSerializer(
        Serializer serializer, Type type, ConcurrentDictionary<Type, ValueSerializer> typeMapping)
    {
        // Hyperion asks no factory about strings and instances of Type, so replace their writers in its table. This is unrelated to the
        // type being built, but only this method has access to the table.
        typeMapping[RuntimeType] = Refusing("System.Type");
        typeMapping[typeof(string)] = _strings;
        return typeMapping.GetOrAdd(type, WriterOf, serializer);
    }

    /// <summary>
    /// Returns the writer for a rejected type. It throws only when a value is written, because Hyperion also asks for the writers of types
    /// that are merely declared.
    /// </summary>
    private static Substitute Refusing(string type) => new(_ => throw AllowList.NotAllowedError(type));

    private static Array ToArray(ICollection items, Type element)
    {
        var array = Array.CreateInstance(element, items.Count);
        items.CopyTo(array, 0);
        return array;
    }

    private ValueSerializer WriterOf(Type type, Serializer serializer)
    {
        if (type.IsAssignableTo(typeof(ISurrogated)))
            return new Substitute(value => ((ISurrogated)value).ToSurrogate(system));
        if (type == typeof(Uri))
            return new Substitute(value => new UriSurrogate((Uri)value));

        // The compiler makes these types for collection expressions in each assembly that needs them. The reader may not have them.
        if (type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal) && type.GenericTypeArguments is [var element])
            return new Substitute(value => ToArray((ICollection)value, element));

        if (TextForm.Of(type) is { } form && form.Type != type)
            return serializer.GetSerializerByType(form.Type);
        if (allowed.RefusedPartOf(type) is { } refused)
            return Refusing(refused);

        var writer = StandardTypes.IsCollection(type) ? StableNameWriter.CollectionWriter(type, serializer)
            : StandardLayout.Of(type) is { } layout ? new StandardLayoutSerializer(type, layout)
            : new NamedFieldsSerializer(type, Logging.GetLogger(system, typeof(AllowListSerializer)));
        if (ImmutableArrayWriter.CanWrite(type))
            writer = new ImmutableArrayWriter(type, writer);

        return StableNameWriter.NameOf(type, names) is { } name ? new StableNameWriter(type, name, writer) : writer;
    }

    /// <summary>Writes another object in the place of a value.</summary>
    private sealed class Substitute(Func<object, object> replace) : ValueSerializer
    {
        public override void WriteManifest(Stream stream, SerializerSession session)
        {
            // The manifest depends on the replacement, so WriteValue writes it.
        }

        public override void WriteValue(Stream stream, object value, SerializerSession session)
        {
            var replacement = replace(value);
            var writer = session.Serializer.GetSerializerByType(replacement.GetType());
            writer.WriteManifest(stream, session);
            writer.WriteValue(stream, replacement, session);
        }

        public override object ReadValue(Stream stream, DeserializerSession session) => throw new NotSupportedException();

        public override Type GetElementType() => throw new NotSupportedException();
    }
}
