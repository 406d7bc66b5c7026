using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Clients;

/// <summary>A client's message, decoded only as far as a relay needs. Instances are immutable.</summary>
internal sealed class ClientMessage
{
    /// <summary>The default limit for the MessagePack of a compressed message, in bytes.</summary>
    public const int DefaultMaxBytes = 1 << 20;

    /// <summary>
    /// The maximum nesting depth of objects and arrays, including the message itself. The JavaScript encoder of MessagePack
    /// stops at 100.
    /// </summary>
    internal const int MaxDepth = 128;

    /// <summary>
    /// Stands for a target that is not a string but is truthy in JavaScript: the message is for one client, but no client has
    /// this id.
    /// </summary>
    internal const string InvalidTarget = "?";

    /// <summary>The error for invalid text in either format.</summary>
    internal const string NotUtf8 = "The message has text that is not UTF-8, such as half of a surrogate pair.";

    private readonly ReadOnlyMemory<byte> _body;
    private readonly SenderSlot _slot;

    internal ClientMessage(MessageFormat format, ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> body, SenderSlot slot)
    {
        Format = format;
        Bytes = bytes;
        _body = body;
        _slot = slot;
    }

    /// <summary>The format in which the client sent the message.</summary>
    public MessageFormat Format { get; }

    /// <summary>The message as it was received.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The memory that the message takes in bytes. For a compressed message, this is more than was received.</summary>
    internal int Length => Math.Max(Bytes.Length, _body.Length);

    /// <summary>The message's type, or null if it is missing or not a string.</summary>
    public string? Type { get; internal init; }

    /// <summary>
    /// The client that the message is for. Null if the field is missing, empty, null, false or zero. For any other value that
    /// is not a string, it is an id that no client has.
    /// </summary>
    public string? TargetPeerId { get; internal init; }

    /// <summary>Whether the type of the payload marks it as WebRTC signalling, which is useless without a target.</summary>
    public bool IsSignal { get; internal init; }

    /// <summary>The room that a room:join names, trimmed and in upper case, or null.</summary>
    public string? RoomCode { get; internal init; }

    /// <summary>
    /// The clients that have received the message from the sender itself, so that relays need not pass it on to them. Null if the sender
    /// did not name any, or does not use <c>hypertoken.js</c>.
    /// </summary>
    internal IReadOnlySet<string>? DirectPeerIds { get; init; }

    /// <summary>
    /// The numbers by which relays order a member's broadcasts, or null if this is not a <see cref="Relaying.RoomPost"/>.
    /// </summary>
    internal PostNumbers? Post { get; init; }

    /// <summary>The application's decision on a room request, or null if the application was not asked.</summary>
    internal RoomPermit? Permit { get; private set; }

    /// <summary>Set if the message has a new token, and the host has accepted it.</summary>
    internal TokenRenewal? Renewal { get; private set; }

    /// <summary>Detects a message's format from its first byte, even if the message is unreadable.</summary>
    /// <param name="bytes">The message.</param>
    public static MessageFormat FormatOf(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty || bytes[0] is (byte)'{' or (byte)'[' ? MessageFormat.Json : MessageFormat.Binary;

    /// <summary>
    /// Reads a message in either format. It refuses messages that other clients could not read: those that are not an object,
    /// are nested deeper than 128 or have invalid UTF-8, and MessagePack with keys that are neither text nor numbers.
    /// </summary>
    /// <param name="bytes">The content of one WebSocket message. It must not change while the message is in use.</param>
    /// <param name="message">The message, if no error is returned.</param>
    /// <param name="maxBytes">The limit for the MessagePack of a compressed message, in bytes.</param>
    /// <returns>An error message for the sender in one line, or null.</returns>
    public static string? TryRead(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ClientMessage? message, int maxBytes = DefaultMaxBytes) =>
        TryRead(bytes, maxBytes, hasModule: false, out message);

    /// <summary>Reads a message in either format, including the fields that only clients with <c>hypertoken.js</c> use.</summary>
    /// <param name="bytes">The content of one WebSocket message. It must not change while the message is in use.</param>
    /// <param name="maxBytes">The limit for the MessagePack of a compressed message, in bytes.</param>
    /// <param name="hasModule">Whether the sender uses <c>hypertoken.js</c>. If not, these fields are forwarded like any other.</param>
    /// <param name="message">The message, if no error is returned.</param>
    /// <returns>An error message for the sender in one line, or null.</returns>
    public static string? TryRead(ReadOnlyMemory<byte> bytes, int maxBytes, bool hasModule, [NotNullWhen(true)] out ClientMessage? message)
    {
        message = null;
        if (bytes.IsEmpty)
            return "The message is empty.";

        return FormatOf(bytes.Span) == MessageFormat.Json
            ? JsonEnvelope.TryRead(bytes, hasModule, out message)
            : MessagePackEnvelope.TryRead(bytes, maxBytes, hasModule, out message);
    }

    /// <summary>
    /// Returns the message for its receivers: the sender's real id is in <c>fromPeerId</c>, and the fields for relays are removed.
    /// </summary>
    /// <param name="fromPeerId">The sender's id.</param>
    public ServerMessage From(string fromPeerId) => Format == MessageFormat.Json
        ? new ServerMessage(Format, JsonEnvelope.WithSender(_body.Span, _slot, fromPeerId))
        : ServerMessage.Compressible(MessagePackEnvelope.WithSender(_body, _slot, fromPeerId));

    /// <summary>Returns a copy that has a <see cref="Permit"/>.</summary>
    internal ClientMessage With(RoomPermit permit)
    {
        var copy = (ClientMessage)MemberwiseClone();
        copy.Permit = permit;
        return copy;
    }

    internal ClientMessage With(TokenRenewal renewal)
    {
        var copy = (ClientMessage)MemberwiseClone();
        copy.Renewal = renewal;
        return copy;
    }
}

/// <summary>
/// The fields of a message that a relay needs, collected while reading. If a key occurs twice, the last one counts, as in
/// JavaScript.
/// </summary>
internal struct EnvelopeFields
{
    /// <summary>The limit for a room code that a client chooses. Generated codes have nine characters.</summary>
    public const int MaxRoomCodeLength = 64;

    /// <summary>
    /// The limit for <see cref="DirectPeerIds"/>; browsers connect to far fewer peers. Clients listed beyond the limit get the message
    /// twice, and drop the duplicate.
    /// </summary>
    public const int MaxDirectPeers = 1000;

    public string? Type;
    public string? TargetPeerId;
    public string? RoomCode;
    public string? PayloadRoomCode;
    public bool IsSignal;
    public IReadOnlySet<string>? DirectPeerIds;
    public PostNumbers? Post;

    /// <summary>Whether the sender uses <c>hypertoken.js</c>.</summary>
    public bool HasModule;

    /// <summary>Creates the message from these fields.</summary>
    /// <param name="format">The message's format.</param>
    /// <param name="bytes">The message as it was received.</param>
    /// <param name="body">The valid JSON or MessagePack.</param>
    /// <param name="slot">The place for the sender's id in <paramref name="body"/>.</param>
    public readonly ClientMessage Message(
        MessageFormat format, ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> body, SenderSlot slot) =>
        new(format, bytes, body, slot)
        {
            Type = Type,
            TargetPeerId = TargetPeerId,
            IsSignal = IsSignal,
            RoomCode = PayloadRoomCode ?? RoomCode,
            DirectPeerIds = DirectPeerIds,
            Post = Post,
        };

    /// <summary>Normalises a room code. Returns null if the text cannot be one.</summary>
    public static string? NormalizeRoomCode(string code)
    {
        if (code.Length > MaxRoomCodeLength)
            return null;

        var normal = code.Trim().ToUpperInvariant();
        return normal.Length == 0 ? null : normal;
    }
}
