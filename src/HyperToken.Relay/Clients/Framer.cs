using HyperToken.Rooms.Clients;

namespace HyperToken.Relay.Clients;

/// <summary>Turns one client's messages into WebSocket frames, one message at a time.</summary>
internal sealed class Framer
{
    /// <summary>At 96 kbit/s, a part arrives within the two seconds that a page waits after its network has changed.</summary>
    private const int MaxPartBytes = 16 << 10;

    /// <summary>At 20 kbit/s, this arrives within the default stall limit. A pong for so many bytes costs a fast client little.</summary>
    private const int BytesPerPing = 64 << 10;

    private const int MaxContinuationBytes = 3;

    /// <summary>The content of the current frame that has not been written yet.</summary>
    private ReadOnlyMemory<byte> _rest;

    /// <summary>The content of the current message that follows the current part.</summary>
    private ReadOnlyMemory<byte> _laterParts;

    private long _bytesSincePing;
    private bool _hasSentWelcome;

    /// <summary>
    /// Whether long texts are sent in parts, each a WebSocket message. A browser tells its page nothing until a message is whole, so the
    /// page would take a slow line for a dead one.
    /// </summary>
    public bool SendsParts { get; set; }

    /// <summary>
    /// Whether pings are mixed into the data. Buffers on the way can hold minutes of it, so neither a write nor a ping behind it shows in
    /// time that a slow client is reading.
    /// </summary>
    public bool AddsPings { get; set; }

    /// <summary>How much of the current message has not been written yet, without headers.</summary>
    public int RemainingBytes => _rest.Length + _laterParts.Length;

    /// <summary>Whether a buffer holds what may precede a frame's content. A part's header and mark are below the longest header.</summary>
    public bool CanBeginIn(ReadOnlySpan<byte> free) => free.Length >= WebSocketHead.MaxBytes + (AddsPings ? WebSocketHead.LengthFor(0) : 0);

    /// <summary>Writes as much of the next message as the buffer holds, which must pass <see cref="CanBeginIn"/>.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Begin(Span<byte> free, ReadOnlyMemory<byte> content, Opcode opcode)
    {
        // A page reads the welcome before it has chosen among its relays.
        var isSplit = SendsParts && _hasSentWelcome && opcode == Opcode.Text && content.Length > MaxPartBytes;
        _hasSentWelcome = true;
        if (isSplit)
        {
            _laterParts = content;
            return Continue(free);
        }

        var length = WritePingIfDue(free, content.Length);
        if (opcode != Opcode.AlreadyFramed)
            length += WebSocketHead.Write(free[length..], (byte)opcode, content.Length);

        // Most messages are short, and go to many clients. Storing each in a field would slow the relay down.
        if (content.Span.TryCopyTo(free[length..]))
            return length + content.Length;

        _rest = content;
        return length + Continue(free[length..]);
    }

    /// <summary>Writes as much of the current message as the buffer holds.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Continue(Span<byte> free)
    {
        for (var length = 0; ; length += BeginPart(free[length..]))
        {
            var count = Math.Min(_rest.Length, free.Length - length);
            _rest.Span[..count].CopyTo(free[length..]);
            _rest = _rest[count..];
            length += count;
            if (_laterParts.IsEmpty || !CanBeginIn(free[length..]))
                return length;
        }
    }

    /// <summary>Ends the current message with its current frame. Only a close frame may follow.</summary>
    public void DropLaterParts() => _laterParts = default;

    /// <summary>Returns the length of the next part. Each part must be valid UTF-8, so it does not end within a character.</summary>
    private static int PartLengthOf(ReadOnlySpan<byte> text)
    {
        if (text.Length <= MaxPartBytes)
            return text.Length;

        var length = MaxPartBytes;
        while (length > MaxPartBytes - MaxContinuationBytes && IsContinuation(text[length]))
            length--;

        return length;

        static bool IsContinuation(byte value) => (value & 0b1100_0000) == 0b1000_0000;
    }

    private int BeginPart(Span<byte> free)
    {
        _rest = _laterParts[..PartLengthOf(_laterParts.Span)];
        _laterParts = _laterParts[_rest.Length..];
        var length = WritePingIfDue(free, _rest.Length);
        length += WebSocketHead.Write(free[length..], (byte)Opcode.Text, 1 + _rest.Length);
        free[length] = (byte)(_laterParts.IsEmpty ? '=' : '+');
        return length + 1;
    }

    private int WritePingIfDue(Span<byte> free, int nextFrameBytes)
    {
        var isDue = AddsPings && _bytesSincePing >= BytesPerPing;
        _bytesSincePing = nextFrameBytes + (isDue ? 0 : _bytesSincePing);
        return isDue ? WebSocketHead.Write(free, (byte)Opcode.Ping, 0) : 0;
    }
}
