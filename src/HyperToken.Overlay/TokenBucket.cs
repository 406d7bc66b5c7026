namespace HyperToken.Overlay;

/// <summary>A rate limit that starts full. This is a mutable struct: keep it in a field and never copy it.</summary>
/// <param name="burst">The number of tokens that the bucket holds.</param>
/// <param name="interval">The time in which it gains one token.</param>
internal struct TokenBucket(int burst, TimeSpan interval)
{
    /// <summary>The time from which the bucket is full again.</summary>
    public Instant FullAt { get; private set; }

    /// <summary>The time from which the bucket has a token.</summary>
    public readonly Instant NextTokenAt => Instant.Max(Instant.Zero, FullAt + ((1 - burst) * interval));

    /// <summary>Takes a token. Returns false if there is none.</summary>
    public bool TryTake(Instant now)
    {
        if (now < NextTokenAt)
            return false;

        Take(1, now);
        return true;
    }

    /// <summary>Takes tokens for work that is done already. If there are too few, the debt delays the next token.</summary>
    public void Take(double tokens, Instant now) => FullAt = Instant.Max(FullAt, now) + (tokens * interval);
}
