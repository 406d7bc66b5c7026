using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Counting;

/// <summary>A contact that was asked how many peers it has reached.</summary>
/// <param name="contact">The contact.</param>
/// <param name="height">The height of the subtree that it was given, or 0 in a <see cref="RollCall"/>.</param>
/// <param name="askedAt">When it was first asked.</param>
internal sealed class CountRequest(Contact contact, ushort height, Instant askedAt)
{
    /// <summary>The longest pause before a request is repeated. The repetition also checks that the contact is alive.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    public Contact Contact => contact;

    /// <summary>The height in the offers that repeat the request.</summary>
    public ushort Height { get; set; } = height;

    /// <summary>Whether the contact was given a subtree to count.</summary>
    public bool IsDelegate { get; set; }

    /// <summary>Whether other peers seem to have the message from the contact, and so report to it.</summary>
    public bool HasChildren { get; set; }

    /// <summary>
    /// Whether the contact has declined a pack. It may still pass on the messages that it accepts, and its count of the last one, which has
    /// the pack's id, says nothing about the others.
    /// </summary>
    public bool HasDeclinedPack { get; set; }

    public Instant AskedAt { get; } = askedAt;

    public Instant RepeatsAt { get; set; } = askedAt + MaxPause;

    /// <summary>When the contact last gave a sign of life, or was first asked.</summary>
    public Instant HeardAt { get; private set; } = askedAt;

    /// <summary>The number of offers since <see cref="HeardAt"/>.</summary>
    public int UnansweredOffers { get; set; }

    /// <summary>The number of frames that the contact had sent at the latest offer.</summary>
    public uint FrameCountAtOffer { get; set; }

    /// <summary>The number of payloads that the roll call has sent to the contact.</summary>
    public int Payloads { get; set; }

    public Instant LastPayloadAt { get; set; } = askedAt;

    public CountState State { get; set; }

    /// <summary>The peers that count through the contact so far, itself included.</summary>
    public uint Reached { get; set; }

    public bool IsOpen => State is CountState.Asked or CountState.Counting;

    public void OnHeard(Instant now)
    {
        HeardAt = now;
        UnansweredOffers = 0;
    }
}

internal enum CountState : byte
{
    Asked,

    /// <summary>The contact has taken this peer as its parent, and its count will follow.</summary>
    Counting,

    /// <summary>The count is final. It is 0 if the contact has another parent, or is dead.</summary>
    Answered,

    /// <summary>The count leaves out live peers.</summary>
    Partial,
}
