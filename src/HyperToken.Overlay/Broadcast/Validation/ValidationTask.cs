using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>An envelope that a peer holds back, and what is known of each of its messages.</summary>
/// <param name="arrival">The frame that has brought the envelope, or the last chunk of a large message.</param>
/// <param name="messages">The messages of the envelope, or the large message.</param>
/// <param name="outcomes">The latest outcome of each message, or null while its verdict is awaited.</param>
internal sealed class ValidationTask(Arrival arrival, EnvelopeBody[] messages, ValidationOutcome?[] outcomes)
{
    // Allocated on first use: most validators give no content ids.
    private MessageId?[]? _contentIds;

    public Arrival Arrival { get; private set; } = arrival;

    public EnvelopeBody[] Messages => messages;

    public ValidationOutcome?[] Outcomes => outcomes;

    /// <summary>Whether the message was reassembled from chunks, which this peer has kept and forwarded already.</summary>
    public bool IsLarge => messages != Arrival.Messages;

    public MessageId Id => IsLarge ? messages[0].Id : Arrival.Header.Id;

    public long Bytes => IsLarge ? messages[0].Payload.Length : Arrival.Envelope.Length;

    /// <summary>The further copies that have arrived before the first outcome. Each sender awaits an answer too.</summary>
    public List<(Contact From, HopHeader Header)>? Duplicates { get; set; }

    /// <summary>The request that the validator has yet to answer, or null.</summary>
    public ValidationWanted? Request { get; set; }

    /// <summary>How often the validator was asked.</summary>
    public int Attempts { get; set; }

    /// <summary>Why the validator has rejected a message.</summary>
    public string Reason { get; private set; } = "";

    /// <summary>Whether the senders know that this peer does not forward the envelope.</summary>
    public bool IsDeclined { get; private set; }

    /// <summary>The place of the task in its <see cref="ValidationQueue"/>, which alone sets it.</summary>
    public (Instant DueAt, long Number) Place { get; set; }

    /// <summary>The fate that all messages share, or null if they differ.</summary>
    public Fate? SharedFate
    {
        get
        {
            var fate = FateOf(outcomes[0]);
            foreach (var outcome in outcomes)
            {
                if (FateOf(outcome) != fate)
                    return null;
            }

            return fate;
        }
    }

    /// <summary>Whether all messages that do not pass are junk, so that other peers need not get them in this peer's place.</summary>
    public bool LacksOnlyJunk => Array.TrueForAll(outcomes, outcome => FateOf(outcome) is Fate.Pass or Fate.Junk);

    public static Fate FateOf(ValidationOutcome? outcome) => outcome switch
    {
        ValidationOutcome.Accepted => Fate.Pass,
        ValidationOutcome.Rejected or ValidationOutcome.Muted => Fate.Junk,
        ValidationOutcome.Dropped or ValidationOutcome.Banned => Fate.Unwanted,
        ValidationOutcome.Overflow => Fate.Refetch,
        _ => Fate.Retry,
    };

    /// <summary>Records the outcome of a verdict on one of the messages, and what else the verdict says.</summary>
    public void Record(EnvelopeBody message, ValidationOutcome outcome, MessageVerdict verdict)
    {
        outcomes[IndexOf(message)] = outcome;
        if (outcome == ValidationOutcome.Rejected)
            Reason = verdict.Reason!;
        if (verdict.ContentIdFor(message.Type) is { } contentId)
            (_contentIds ??= new MessageId?[messages.Length])[IndexOf(message)] = contentId;
    }

    /// <summary>Returns the content id under which the validator has accepted one of the messages, or null.</summary>
    public MessageId? ContentIdOf(EnvelopeBody message) => _contentIds?[IndexOf(message)];

    /// <summary>Records that others forward the envelope. If it is accepted later, it is like one that repair has brought.</summary>
    public void MarkDeclined()
    {
        IsDeclined = true;
        Duplicates = null;
        Arrival = Arrival.AsRepaired();
    }

    /// <summary>Returns a task for each message of a pack. The senders must have had their answer.</summary>
    public IEnumerable<ValidationTask> Unpack() => Arrival.Unpack().Select((single, index) =>
        new ValidationTask(single with { NeedsNoAnswer = true }, single.Messages, [outcomes[index]])
        {
            Attempts = Attempts,
            Reason = Reason,
            IsDeclined = IsDeclined,
            _contentIds = _contentIds?[index..(index + 1)],
        });

    private int IndexOf(EnvelopeBody message) => (int)(message.Sequence - messages[0].Sequence);
}
