using System.Text;
using Hyperion;
using Hyperion.ValueSerializers;

namespace HyperToken.Serializers;

/// <summary>Writes a built-in .NET type in the format of <see cref="NamedFieldsSerializer"/>, with the fields of its layout.</summary>
internal sealed class StandardLayoutSerializer(Type type, StandardLayout layout) : ObjectSerializer(type)
{
    private readonly byte[][] _names = [.. layout.Names.Select(Encoding.UTF8.GetBytes)];

    public override void WriteValue(Stream stream, object value, SerializerSession session)
    {
        var message = (MessageStream)stream;
        var fields = layout.Split(value);
        message.Enter(Type);
        for (var i = 0; i < _names.Length; i++)
        {
            message.WriteName(_names[i]);
            message.WriteValue(fields[i]);
        }

        message.WriteName([]);
        message.Leave();
    }

    public override object ReadValue(Stream stream, DeserializerSession session)
    {
        var message = (MessageStream)stream;
        var fields = new object?[_names.Length];
        while (message.ReadName() is { IsEmpty: false } name)
        {
            if (IndexOf(name) is >= 0 and var index)
                fields[index] = message.ReadValue();
            else
                message.SkipValue();
        }

        return layout.Join(fields);
    }

    private int IndexOf(ReadOnlySpan<byte> name)
    {
        var index = _names.Length - 1;
        while (index >= 0 && !name.SequenceEqual(_names[index]))
            index--;

        return index;
    }
}
