using System.Runtime.InteropServices;

namespace HyperToken.Overlay.Identity;

/// <summary>
/// A token bucket for each peer. The defaults suit signature checks: a check takes about a tenth of a millisecond, while sending a contact
/// costs nothing. Each peer may then cause <see cref="Burst"/> checks at once, which is more than a joining peer needs, and
/// <see cref="PerSecond"/> afterwards.
/// </summary>
internal sealed class PeerRateLimiter(int burst = PeerRateLimiter.Burst, int perSecond = PeerRateLimiter.PerSecond)
{
    public const int Burst = 1024;
    public const int PerSecond = 50;
    private const int MaxSenders = 1024;
    private readonly Dictionary<PeerId, TokenBucket> _buckets = [];

    /// <summary>Takes one token from a peer's budget. Returns false if the budget is spent.</summary>
    public bool TrySpend(in PeerId sender, Instant now)
    {
        if (!_buckets.ContainsKey(sender))
        {
            if (_buckets.Count >= MaxSenders)
                _buckets.Remove(_buckets.MinBy(static entry => entry.Value.FullAt.Micros).Key);

            _buckets.Add(sender, new TokenBucket(burst, TimeSpan.FromSeconds(1) / perSecond));
        }

        return CollectionsMarshal.GetValueRefOrNullRef(_buckets, sender).TryTake(now);
    }
}
