using System.Runtime.InteropServices;
using HyperToken.Overlay.Broadcast.Validation;

namespace HyperToken.Overlay.Broadcast;

/// <summary>The verdict of the application's validator on a message.</summary>
public sealed record MessageVerdict
{
    private MessageVerdict(VerdictKind kind, string? reason = null)
    {
        Kind = kind;
        Reason = reason;
    }

    /// <summary>The message is delivered, and a broadcast is forwarded too.</summary>
    public static MessageVerdict Accept { get; } = new(VerdictKind.Accept);

    /// <summary>The validator cannot judge the message now. It is not delivered, and nobody is blamed for it.</summary>
    public static MessageVerdict Ignore { get; } = new(VerdictKind.Ignore);

    /// <summary>
    /// This peer does not want the message, though others may. It is not delivered, the validator is not asked again, and nobody is blamed.
    /// Other peers forward a broadcast in this one's place. For anything else, it is a rejection.
    /// </summary>
    public static MessageVerdict Drop { get; } = new(VerdictKind.Drop, "It is not wanted here.");

    /// <summary>Why the message was rejected or dropped, or null if it was neither.</summary>
    public string? Reason { get; }

    /// <summary>Stands for the verdict of a validator that has thrown.</summary>
    internal static MessageVerdict Failure { get; } = new(VerdictKind.Failure);

    internal VerdictKind Kind { get; }

    /// <summary>Whether the message is refused for good.</summary>
    internal bool IsRefusal => Kind is VerdictKind.Reject or VerdictKind.Drop;

    /// <summary>Whether there is no need to ask again.</summary>
    internal bool IsFinal => Kind == VerdictKind.Accept || IsRefusal;

    internal ValidationOutcome Outcome => Kind switch
    {
        VerdictKind.Accept => ValidationOutcome.Accepted,
        VerdictKind.Reject => ValidationOutcome.Rejected,
        VerdictKind.Drop => ValidationOutcome.Dropped,
        VerdictKind.Ignore => ValidationOutcome.Ignored,
        _ => ValidationOutcome.Failed,
    };

    /// <summary>The exception that the validator has thrown, if it is known.</summary>
    internal Exception? Cause { get; init; }

    private MessageId? ContentHash { get; init; }

    /// <summary>
    /// Like <see cref="Accept"/>, but a broadcast is not delivered if this peer has delivered or published one with the same type and
    /// content id. It is forwarded all the same. Direct messages and named subscriptions take no notice of the id.
    /// </summary>
    /// <param name="contentId">Bytes of any length that are equal for messages that mean the same, such as the payload.</param>
    public static MessageVerdict AcceptOnce(ReadOnlySpan<byte> contentId) => new(VerdictKind.Accept) { ContentHash = HashOf(contentId) };

    /// <summary>The message is junk. It goes no further, and a broadcast counts against its author.</summary>
    /// <param name="reason">What is wrong with it. The author and the log may get this text.</param>
    public static MessageVerdict Reject(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return new MessageVerdict(VerdictKind.Reject, reason);
    }

    /// <summary>Returns the verdict in words.</summary>
    public override string ToString() => Reason is null ? $"{Kind}" : $"{Kind}: {Reason}";

    /// <summary>Returns the content id of a message with this verdict, or null. The type keeps the ids of applications apart.</summary>
    internal MessageId? ContentIdFor(string type)
    {
        if (ContentHash is not { } content)
            return null;

        var name = MemoryMarshal.AsBytes(type.AsSpan());
        var input = new byte[MessageId.Size + name.Length];
        content.Write(input);
        name.CopyTo(input.AsSpan(MessageId.Size));
        return HashOf(input);
    }

    private static MessageId HashOf(ReadOnlySpan<byte> input)
    {
        Span<byte> hash = stackalloc byte[ShortHash.Size];
        ShortHash.Compute(input, hash);
        return MessageId.Read(hash);
    }
}

internal enum VerdictKind
{
    Accept,
    Reject,
    Drop,
    Ignore,
    Failure,
}
