namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Limits the rate at which repaired messages are offered (announced by id) to this peer's nearest neighbours. A peer that got a message
/// only by repair was skipped, most likely together with its neighbours in the same subtree. An immediate offer is faster than waiting for
/// digests. The limit keeps a peer that catches up on hundreds of messages from offering them all.
/// </summary>
internal sealed class RepairOfferLimiter
{
    /// <summary>
    /// Only young messages are offered. An offer does not carry a message's age, so its receivers would treat an old one as
    /// new. It could then circulate until the first peers have forgotten that they received it. Digests carry the age, and take
    /// care of old messages.
    /// </summary>
    private readonly TimeSpan _maxAge;
    private TokenBucket _offers = new(burst: 1, TimeSpan.FromMilliseconds(250));

    /// <param name="window">The time for which messages are kept.</param>
    public RepairOfferLimiter(TimeSpan window) => _maxAge = window / 4;

    /// <summary>Whether to offer a message of this age now. If so, the next offer has to wait for one interval.</summary>
    public bool TryBegin(TimeSpan age, Instant now) => age <= _maxAge && _offers.TryTake(now);
}
