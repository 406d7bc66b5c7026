using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>Asks the receiver whether it can dial the sender. It requires <see cref="LinkAbilities.DialBack"/>.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="Address">Where the sender listens. Its contact record lacks that while it works as a leaf.</param>
internal sealed record DialBackFrame(ulong Request, string Address) : Frame
{
    public override FrameKind Kind => FrameKind.DialBack;

    /// <summary>Returns null if the message is invalid.</summary>
    public static Frame? FromMessage(DialBack message) =>
        message.Address.Length is > 0 and <= Contact.MaxAddressLength ? new DialBackFrame(message.Request, message.Address) : null;

    public DialBack ToMessage() => new() { Request = Request, Address = Address };
}

/// <summary>Answers a <see cref="DialBackFrame"/>.</summary>
internal sealed record DialBackResultFrame(ulong Request, DialBackOutcome Outcome) : Frame
{
    public override FrameKind Kind => FrameKind.DialBackResult;

    /// <summary>An outcome of a later release counts as <see cref="DialBackOutcome.Declined"/>.</summary>
    public static Frame FromMessage(DialBackResult message)
    {
        var outcome = (DialBackOutcome)message.Outcome;
        return new DialBackResultFrame(message.Request, Enum.IsDefined(outcome) ? outcome : DialBackOutcome.Declined);
    }

    public DialBackResult ToMessage() => new() { Request = Request, Outcome = (uint)Outcome };
}

/// <summary>The values are on the wire.</summary>
internal enum DialBackOutcome
{
    /// <summary>The witness has not tried, so the answer proves nothing.</summary>
    Declined = 0,

    Reached = 1,
    Unreachable = 2,
}
