using System.Buffers.Binary;
using HyperToken.Overlay.Clients;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Messages that many clients receive one after the other, such as the list of all clients. They are encoded only once per format, and the
/// clients share the bytes. Instances are immutable and thread-safe.
/// </summary>
internal sealed class MessageBatch
{
    private readonly ServerMessage[] _messages;
    private readonly Lazy<WebSocketFrames> _json;
    private readonly Lazy<WebSocketFrames> _binary;

    internal MessageBatch(IEnumerable<ServerMessage> messages)
    {
        _messages = [.. messages];
        _json = new Lazy<WebSocketFrames>(() => new WebSocketFrames(_messages, MessageFormat.Json));
        _binary = new Lazy<WebSocketFrames>(() => new WebSocketFrames(_messages, MessageFormat.Binary));
    }

    /// <summary>The number of messages.</summary>
    public int Count => _messages.Length;

    /// <summary>Returns the contents of the messages.</summary>
    /// <param name="format">The format.</param>
    /// <param name="except">The index of a message to leave out, or -1.</param>
    public IEnumerable<ReadOnlyMemory<byte>> In(MessageFormat format, int except) =>
        _messages.Where((_, index) => index != except).Select(message => message.In(format));

    /// <summary>
    /// Returns the messages as WebSocket frames of a server, in two parts: those before the one to leave out, and those after it.
    /// </summary>
    /// <param name="format">The format.</param>
    /// <param name="except">The index of a message to leave out. With -1 all frames are in the second part.</param>
    public (ReadOnlyMemory<byte> Before, ReadOnlyMemory<byte> After) FramesIn(MessageFormat format, int except) =>
        (format == MessageFormat.Json ? _json : _binary).Value.Without(except);

    private sealed class WebSocketFrames
    {
        private readonly byte[] _bytes;
        private readonly int[] _ends;

        public WebSocketFrames(ServerMessage[] messages, MessageFormat format)
        {
            _bytes = new byte[messages.Sum(message => message.In(format).Length + WebSocketHead.LengthFor(message.In(format).Length))];
            _ends = new int[messages.Length];
            var end = 0;
            for (var i = 0; i < messages.Length; i++)
            {
                var content = messages[i].In(format).Span;
                end += WebSocketHead.Write(
                    _bytes.AsSpan(end), format == MessageFormat.Json ? WebSocketHead.Text : WebSocketHead.Binary, content.Length);
                content.CopyTo(_bytes.AsSpan(end));
                _ends[i] = end += content.Length;
            }
        }

        public (ReadOnlyMemory<byte> Before, ReadOnlyMemory<byte> After) Without(int index) => index < 0
            ? (default, _bytes)
            : (_bytes.AsMemory(0, index == 0 ? 0 : _ends[index - 1]), _bytes.AsMemory(_ends[index]));
    }
}

/// <summary>The header of a WebSocket frame that a server sends: a whole message, not masked (RFC 6455, section 5.2).</summary>
internal static class WebSocketHead
{
    /// <summary>The maximum length of a header in bytes.</summary>
    public const int MaxBytes = 10;

    internal const byte Text = 1;
    internal const byte Binary = 2;
    private const int ShortBytes = 2;
    private const int MediumBytes = 4;
    private const int MaxShort = 125;
    private const byte Medium = 126;
    private const byte Long = 127;

    /// <summary>Returns the length of the header for content of the given length.</summary>
    public static int LengthFor(int length) => length <= MaxShort ? ShortBytes : length <= ushort.MaxValue ? MediumBytes : MaxBytes;

    /// <summary>Writes a header.</summary>
    /// <param name="head">The buffer to write to.</param>
    /// <param name="opcode">The kind of the frame.</param>
    /// <param name="length">The length of the content.</param>
    /// <returns>The length of the header.</returns>
    public static int Write(Span<byte> head, byte opcode, int length)
    {
        const byte isLast = 0x80;
        head[0] = (byte)(isLast | opcode);
        switch (LengthFor(length))
        {
            case ShortBytes:
                head[1] = (byte)length;
                return ShortBytes;
            case MediumBytes:
                head[1] = Medium;
                BinaryPrimitives.WriteUInt16BigEndian(head[2..], (ushort)length);
                return MediumBytes;
            default:
                head[1] = Long;
                BinaryPrimitives.WriteUInt64BigEndian(head[2..], (ulong)length);
                return MaxBytes;
        }
    }
}
