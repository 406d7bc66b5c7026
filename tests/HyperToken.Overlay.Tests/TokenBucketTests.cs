namespace HyperToken.Overlay.Tests;

public sealed class TokenBucketTests
{
    private TokenBucket _bucket = new(burst: 3, TimeSpan.FromSeconds(1));

    [Fact]
    public void A_bucket_should_start_full_refill_evenly_and_never_hold_more_than_its_burst() =>
        Assert.Equal([3, 0, 1, 2, 3], ((double[])[0, 0.9, 1, 3, 100]).Select(TakeAllAt).ToList());

    [Fact]
    public void A_debt_should_delay_the_next_token()
    {
        _bucket.Take(5.5, Instant.Zero);

        Assert.Equal(Instant.Zero + TimeSpan.FromSeconds(3.5), _bucket.NextTokenAt);
        Assert.Equal((0, 1), (TakeAllAt(3.4), TakeAllAt(3.5)));
    }

    private int TakeAllAt(double second) => Enumerable.Range(0, 9).Count(_ => _bucket.TryTake(Instant.Zero + TimeSpan.FromSeconds(second)));
}
