using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>Asks the receiver whether it can dial the sender.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="Address">The address to dial. The sender's contact record may have another one, or none.</param>
/// <param name="Nonce">If it is not 0, the receiver sends this frame back over the new connection.</param>
internal sealed record DialBackFrame(ulong Request, string Address, ulong Nonce = 0) : Frame
{
    public override FrameKind Kind => FrameKind.DialBack;

    /// <summary>Returns null if the message is invalid.</summary>
    public static Frame? FromMessage(DialBack message) => message.Address.Length is > 0 and <= Contact.MaxAddressLength
        ? new DialBackFrame(message.Request, message.Address, message.Nonce)
        : null;

    public DialBack ToMessage() => new() { Request = Request, Address = Address, Nonce = Nonce };
}

/// <summary>Answers a <see cref="DialBackFrame"/>.</summary>
internal sealed record DialBackResultFrame(ulong Request, DialBackOutcome Outcome) : Frame
{
    public const int MaxSiteMates = 20;

    public override FrameKind Kind => FrameKind.DialBackResult;

    /// <summary>The sender's other neighbours behind the receiver's NAT, with the addresses at which they listen.</summary>
    public IReadOnlyList<Contact> SiteMates { get; init; } = [];

    /// <summary>Returns null if the message is invalid. An unknown outcome counts as declined.</summary>
    public static Frame? FromMessage(DialBackResult message)
    {
        if (message.SiteMates.Count > MaxSiteMates
            || !message.SiteMates.All(mate => mate is { Id.Length: PeerId.Size, Address.Length: > 0 and <= Contact.MaxAddressLength }))
            return null;

        var outcome = (DialBackOutcome)message.Outcome;
        return new DialBackResultFrame(message.Request, Enum.IsDefined(outcome) ? outcome : DialBackOutcome.Declined)
        {
            SiteMates = [.. message.SiteMates.Select(mate => new Contact(new PeerId(mate.Id.Span), mate.Address))],
        };
    }

    public DialBackResult ToMessage() => new()
    {
        Request = Request,
        Outcome = (uint)Outcome,
        SiteMates = { SiteMates.Select(mate => new SiteMate { Id = ByteString.CopyFrom(mate.Id.ToByteArray()), Address = mate.Address }) },
    };
}

/// <summary>The values are on the wire.</summary>
internal enum DialBackOutcome
{
    /// <summary>The witness has not tried, so the answer proves nothing.</summary>
    Declined = 0,

    Reached = 1,
    Unreachable = 2,
}
