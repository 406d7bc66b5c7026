namespace HyperToken.Overlay;

/// <summary>
/// A time-out that stays a little longer than recent response times. On a busy machine every peer is slow, and early retries would only add
/// to the load.
/// </summary>
internal sealed class Patience
{
    private readonly TimeSpan _least;
    private readonly TimeSpan _most;
    private bool _hasAnswers;

    /// <param name="least">The minimum and initial time-out.</param>
    /// <param name="most">The maximum time-out.</param>
    public Patience(TimeSpan least, TimeSpan most) => (_least, _most, Wait) = (least, most, least);

    /// <summary>The time to wait before a retry.</summary>
    public TimeSpan Wait { get; private set; }

    /// <summary>Records a response time. A longer time raises the time-out at once; shorter times lower it gradually.</summary>
    public void Took(TimeSpan taken)
    {
        var enough = taken * 1.25;
        var next = enough > Wait ? enough : Wait - ((Wait - enough) / 8);
        Wait = next < _least ? _least : next > _most ? _most : next;
        _hasAnswers = true;
    }

    /// <summary>
    /// Records that a request timed out. The time-out grows, because the real response time must be longer. It stays the same if other
    /// responses have arrived meanwhile: then one peer is unresponsive, but the network is not slow.
    /// </summary>
    public void GaveUp()
    {
        if (!_hasAnswers)
            Took(Wait);

        _hasAnswers = false;
    }
}
