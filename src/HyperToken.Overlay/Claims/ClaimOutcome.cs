namespace HyperToken.Overlay.Claims;

/// <summary>The result of a request to keep a claim. The values are on the wire and never reused.</summary>
public enum ClaimOutcome : byte
{
    /// <summary>The claim is kept.</summary>
    Kept = 1,

    /// <summary>Refused: two other claims are kept for the key.</summary>
    Conflict = 2,

    /// <summary>Refused: the claim has expired, or is about to.</summary>
    Ended = 3,

    /// <summary>Refused: the claim exceeds the maximum lifetime.</summary>
    TooLongLived = 4,

    /// <summary>Refused: the value is too long.</summary>
    TooLarge = 5,

    /// <summary>Refused: the signature does not match.</summary>
    BadSignature = 6,

    /// <summary>Refused: the keeper is full, or its disk fails. Leaves and draining peers refuse all claims this way.</summary>
    Full = 7,

    /// <summary>Refused for now: too many requests wait, the author is too fast, or the validator has given no verdict.</summary>
    Busy = 8,

    /// <summary>Refused: the application's validator has rejected the claim, or the keeper has banned its author.</summary>
    Rejected = 9,

    /// <summary>Refused: the sender's address, or the author, has used up its share of the keeper.</summary>
    OverShare = 10,

    /// <summary>Refused: no keeper has a file, and nobody has chosen memory instead.</summary>
    NoFile = 11,
}
