using System.Buffers.Binary;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Hyperion;

namespace HyperToken.Serializers;

/// <summary>
/// The bytes of one message. It also limits how deeply objects are nested, because a stack overflow would end the process.
/// </summary>
internal sealed class MessageStream : MemoryStream
{
    private const int MaxDepth = 64;

    private readonly Serializer _hyperion;
    private readonly int _maxDepth;
    private int _depth;

    /// <summary>Begins to write a message.</summary>
    public MessageStream(Serializer hyperion)
    {
        _hyperion = hyperion;
        _maxDepth = MaxDepth;
    }

    /// <summary>
    /// Begins to read a message. The depth limit is higher, because a reader also counts the collections between the objects.
    /// </summary>
    public MessageStream(Serializer hyperion, byte[] bytes)
        : base(bytes, 0, bytes.Length, writable: false, publiclyVisible: true)
    {
        _hyperion = hyperion;
        _maxDepth = 4 * MaxDepth;
    }

    /// <summary>The innermost field that is being written, so that an error can name it.</summary>
    public FieldInfo? Field { get; set; }

    /// <summary>Counts one more level of nesting, until <see cref="Leave"/>.</summary>
    public void Enter(Type type)
    {
        if (++_depth > _maxDepth)
            throw new SerializationException($"{type} contains itself, or is nested more than {_maxDepth} deep.");
    }

    public void Leave() => _depth--;

    /// <summary>
    /// Writes a byte, or throws if the stack is nearly full. Hyperion calls this for each nested collection, so the check stops a list that
    /// contains itself.
    /// </summary>
    public override void WriteByte(byte value)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        base.WriteByte(value);
    }

    /// <summary>
    /// Writes a length-prefixed value. Each value has its own Hyperion session, so no other value refers to it and a reader can skip it.
    /// </summary>
    public void WriteValue(object? value)
    {
        // Reserve the length prefix. It stays 0 for null.
        var start = (int)Position;
        Write(stackalloc byte[sizeof(int)]);
        if (value is null)
            return;

        var writer = _hyperion.GetSerializerByType(value.GetType());
        var session = _hyperion.GetSerializerSession();
        writer.WriteManifest(this, session);
        writer.WriteValue(this, value, session);
        BinaryPrimitives.WriteInt32LittleEndian(GetBuffer().AsSpan(start), (int)Position - start - sizeof(int));
    }

    public object? ReadValue() => ReadLength() == 0 ? null : AllowList.CheckValue(_hyperion.Deserialize(this));

    public void SkipValue() => Take(ReadLength());

    /// <summary>Writes a null-terminated UTF-8 name.</summary>
    public void WriteName(byte[] name)
    {
        Write(name, 0, name.Length);
        base.WriteByte(0);
    }

    public ReadOnlySpan<byte> ReadName()
    {
        var name = Take(Rest().IndexOf((byte)0));
        Position++;
        return name;
    }

    private int ReadLength() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));

    private ReadOnlySpan<byte> Rest() => GetBuffer().AsSpan((int)Position);

    private ReadOnlySpan<byte> Take(int count)
    {
        var rest = Rest();
        if (count < 0 || count > rest.Length)
            throw new EndOfStreamException();

        Position += count;
        return rest[..count];
    }
}
