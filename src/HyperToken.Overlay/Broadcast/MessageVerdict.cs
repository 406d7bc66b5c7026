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

    /// <summary>Why the message was rejected, or null if it was not.</summary>
    public string? Reason { get; }

    /// <summary>Stands for the verdict of a validator that has thrown.</summary>
    internal static MessageVerdict Failure { get; } = new(VerdictKind.Failure);

    internal VerdictKind Kind { get; }

    internal ValidationOutcome Outcome => Kind switch
    {
        VerdictKind.Accept => ValidationOutcome.Accepted,
        VerdictKind.Reject => ValidationOutcome.Rejected,
        VerdictKind.Ignore => ValidationOutcome.Ignored,
        _ => ValidationOutcome.Failed,
    };

    /// <summary>The exception that the validator has thrown, if it is known.</summary>
    internal Exception? Cause { get; init; }

    /// <summary>The message is junk. It goes no further, and a broadcast counts against its author.</summary>
    /// <param name="reason">What is wrong with it. The author and the log may get this text.</param>
    public static MessageVerdict Reject(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return new MessageVerdict(VerdictKind.Reject, reason);
    }

    /// <summary>Returns the verdict in words.</summary>
    public override string ToString() => Reason is null ? $"{Kind}" : $"{Kind}: {Reason}";
}

internal enum VerdictKind
{
    Accept,
    Reject,
    Ignore,
    Failure,
}
