using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Adapts a leaf's time-out to the response times of its supernodes. Responses that arrive after the time-out count too.
/// </summary>
internal sealed class AnswerTimes
{
    private const int MaxGivenUp = 4;

    private readonly Patience _patience;
    private readonly Queue<(PeerId Id, Instant AskedAt)> _givenUp = new();

    /// <param name="least">The shortest time-out.</param>
    /// <param name="most">The longest time-out.</param>
    public AnswerTimes(TimeSpan least, TimeSpan most) => _patience = new Patience(least, most);

    /// <summary>The time to wait for a response.</summary>
    public TimeSpan Wait => _patience.Wait;

    /// <summary>Remembers a supernode that was given up, in case it answers after all.</summary>
    public void GivenUp(PeerId id, Instant? askedAt)
    {
        if (_givenUp.Count == MaxGivenUp)
            _givenUp.Dequeue();

        _givenUp.Enqueue((id, askedAt ?? Instant.Zero));
    }

    /// <summary>Records a response.</summary>
    /// <param name="id">The supernode that answered.</param>
    /// <param name="askedAt">The time of the first unanswered request, or null if none was open.</param>
    /// <param name="now">The current time.</param>
    public void Answered(PeerId id, Instant? askedAt, Instant now)
    {
        if ((askedAt ?? WhenGivenUpAsked(id)) is { } since)
            _patience.Took(now - since);
    }

    private Instant? WhenGivenUpAsked(PeerId id)
    {
        foreach (var (known, askedAt) in _givenUp)
        {
            if (known == id)
                return askedAt;
        }

        return null;
    }
}
