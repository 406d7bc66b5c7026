using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>A whole direct message that waits for its verdict, or for earlier messages of its origin.</summary>
internal sealed class WaitingMessage(EnvelopeBody body, int hops, Instant deadline)
{
    public EnvelopeBody Body => body;

    public int Hops => hops;

    /// <summary>The time after which a verdict no longer counts.</summary>
    public Instant Deadline => deadline;

    /// <summary>The frames that await the outcome, each with the contact that it came from. A copy may come by a second way.</summary>
    public List<(Contact From, MessageId Id)> Frames { get; } = [];

    /// <summary>Null while the verdict is awaited.</summary>
    public ValidationOutcome? Outcome { get; set; }

    /// <summary>The place of the message in its <see cref="WaitingMessages"/>, which alone sets it.</summary>
    public LinkedListNode<WaitingMessage>? Place { get; set; }
}
