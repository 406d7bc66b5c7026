using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Util;
using Hyperion;
using Hyperion.SerializerFactories;
using Hyperion.ValueSerializers;

namespace HyperToken.Serializers;

/// <summary>Reads each type with the serializer that writes it, to a limited depth, and turns surrogates back into their objects.</summary>
internal sealed class ReaderFactory(ActorSystem system) : ValueSerializerFactory
{
    public override bool CanSerialize(Serializer serializer, Type type) => false;

    public override bool CanDeserialize(Serializer serializer, Type type) => true;

    public override ValueSerializer BuildSerializer(
        Serializer serializer, Type type, ConcurrentDictionary<Type, ValueSerializer> typeMapping) =>
        typeMapping.GetOrAdd(type, new Reader(type, serializer.GetSerializerByType(type), system));

    private sealed class Reader(Type type, ValueSerializer inner, ActorSystem system) : ObjectSerializer(type)
    {
        private readonly bool _isCollection = StandardTypes.IsCollection(type);

        public override object ReadValue(Stream stream, DeserializerSession session)
        {
            var message = (MessageStream)stream;
            message.Enter(Type);
            var value = _isCollection ? ReadCollection(stream, session) : inner.ReadValue(stream, session);
            message.Leave();
            return value switch
            {
                ISurrogate surrogate => surrogate.FromSurrogate(system),
                UriSurrogate surrogate => surrogate.ToUri(),
                _ => value,
            };
        }

        private object ReadCollection(Stream stream, DeserializerSession session)
        {
            Exception cause;
            try
            {
                var collection = (IEnumerable)inner.ReadValue(stream, session);
                foreach (var item in collection)
                    AllowList.CheckValue(item);

                return collection;
            }
            catch (SerializationException wrapped)
            {
                cause = wrapped.GetBaseException();
            }

            // Throw the root cause, which Hyperion wraps once for each enclosing collection. Throw it outside the catch block, because each
            // throw from a catch block takes more of the stack.
            throw cause;
        }
    }
}
