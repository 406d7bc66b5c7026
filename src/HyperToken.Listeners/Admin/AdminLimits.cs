using System.Threading.RateLimiting;
using HyperToken.Inspection;
using HyperToken.Relay.Admin;

namespace HyperToken.Listeners.Admin;

/// <summary>The concurrency and rate limits of the admin endpoint. Excess requests are rejected, never queued.</summary>
internal sealed class AdminLimits : IDisposable
{
    private readonly ConcurrencyLimiter _requests;
    private readonly TokenBucketRateLimiter _lookups;

    public AdminLimits(AdminSettings settings)
    {
        _requests = new ConcurrencyLimiter(new ConcurrencyLimiterOptions { PermitLimit = settings.MaxRequests });
        _lookups = new TokenBucketRateLimiter(new TokenBucketRateLimiterOptions
        {
            TokenLimit = 2 * settings.LookupsPerSecond,
            TokensPerPeriod = settings.LookupsPerSecond,
            ReplenishmentPeriod = TimeSpan.FromSeconds(1),
        });
    }

    /// <summary>Counts a request until the result is disposed. Check whether the result was acquired: if not, there are too many.</summary>
    public RateLimitLease Enter() => _requests.AttemptAcquire();

    /// <summary>Takes a rate-limit token if the query causes work on other peers. Returns false if no token is left.</summary>
    public bool TryTakeToken(IInspectionQuery query)
    {
        if (!query.AsksOthers)
            return true;

        using var lease = _lookups.AttemptAcquire();
        return lease.IsAcquired;
    }

    public void Dispose()
    {
        _requests.Dispose();
        _lookups.Dispose();
    }
}
