using FsCheck.Xunit;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>A small store with random claims.</summary>
[Properties(Arbitrary = [typeof(OverlayArbitraries)], Replay = FixedSeed.Replay, MaxTest = 50)]
public sealed class ClaimStorePropertyTests
{
    private const int Steps = 150;
    private static readonly PeerId Self = Ids.Of(0);
    private static readonly PeerId[] Keys = [.. Enumerable.Range(1, 8).Select(Ids.Of)];
    private static readonly ClaimSettings Settings = new() { MaxKeys = 5, MaxBytes = 3000, MaxClaimsOfAuthor = 4, MaxBytesOfAuthor = 1500 };

    /// <summary>Signed once, because signing takes longer than everything else here.</summary>
    private static readonly Claim[] Claims =
    [
        .. from key in Keys
           from author in new[] { Make.Alice, Make.Bob }
           from value in new byte[] { 1, 2 }
           from until in new[] { 40, 90 }
           select Make.Claim(author, key, value, until, bytes: value * 100),
    ];

    [Property]
    public void A_store_should_keep_its_limits_whatever_is_put(ulong seed) =>
        Run(seed, (counters, store, _, _, date) =>
        {
            var kept = Keys.Select(key => store.Find(key, date)).Where(claims => claims.Count > 0).ToList();
            Assert.InRange(store.Count, 0, Settings.MaxKeys);
            Assert.InRange(store.Bytes, 0, Settings.MaxBytes);
            Assert.Equal((kept.Count, kept.Sum(claims => claims.Sum(claim => (long)claim.Length))), (store.Count, store.Bytes));
            Assert.True(counters.ClaimsEnded + counters.ClaimsDisplaced + kept.Sum(claims => claims.Count) <= counters.ClaimsKept);
        });

    [Property]
    public void A_claim_should_disappear_only_at_its_end_or_seconds_before_or_together_with_its_key(ulong seed)
    {
        var before = new Dictionary<PeerId, IReadOnlyList<Claim>>();
        Run(seed, (_, store, _, _, date) =>
        {
            foreach (var key in Keys)
            {
                var after = store.Find(key, date);
                foreach (var claim in before.GetValueOrDefault(key, []).Where(claim =>
                    claim.Until > date.AddSeconds(10) && after.Count > 0))
                    Assert.Contains(after, claim.HasSameStatement);

                before[key] = after;
            }
        });
    }

    [Property]
    public void A_kept_claim_should_be_served_at_once_and_never_after_it_expires(ulong seed) =>
        Run(seed, (_, store, claim, outcome, date) =>
        {
            Assert.Equal(outcome == ClaimOutcome.Kept, store.Find(claim.Key, date).Any(claim.HasSameStatement));
            Assert.All(Keys.SelectMany(key => store.Find(key, date)), kept => Assert.True(kept.Until > date));
        });

    [Fact]
    public void Random_claims_should_cover_most_outcomes()
    {
        var seen = new HashSet<ClaimOutcome>();
        for (var seed = 1UL; seed <= 10; seed++)
            Run(seed, (_, _, _, outcome, _) => seen.Add(outcome));

        Assert.Superset(
            new HashSet<ClaimOutcome>
            {
                ClaimOutcome.Kept,
                ClaimOutcome.Conflict,
                ClaimOutcome.Ended,
                ClaimOutcome.Full,
                ClaimOutcome.Busy,
            },
            seen);
    }

    private static void Run(ulong seed, Action<PeerCounters, ClaimStore, Claim, ClaimOutcome, DateTimeOffset> check)
    {
        var random = new RandomSource(seed);
        var counters = new PeerCounters();
        var store = new ClaimStore(Self, Settings, counters);
        var now = Instant.Zero;
        for (var step = 0; step < Steps; step++)
        {
            now += TimeSpan.FromMilliseconds((long)random.Next(1200));
            var date = DateTimeOffset.UnixEpoch + (now - Instant.Zero);
            var claim = Claims[random.Next(Claims.Length)];
            check(counters, store, claim, store.Put(claim, Ids.Of(9), date, now), date);
        }
    }
}
