using FsCheck.Xunit;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Stores with random claims, whose disk fails now and then.</summary>
[Properties(Arbitrary = [typeof(OverlayArbitraries)], Replay = FixedSeed.Replay, MaxTest = 50)]
public sealed class ClaimStorePropertyTests
{
    private const int Steps = 150;
    private static readonly PeerId[] Keys = [.. Enumerable.Range(1, 8).Select(Ids.Of)];
    private static readonly ClaimSettings Settings = new() { MaxKeys = 5, MaxBytes = 4000, MaxClaimsOfAuthor = 4, MaxBytesOfAuthor = 1500 };
    private static readonly Sender Author = new(SourceId.None);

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
        Run(seed, (store, _, _, _) =>
        {
            var kept = Keys.Select(key => store.Find(key)).Where(claims => claims is not []).ToList();
            Assert.InRange(kept.Count, 0, Settings.MaxKeys);
            Assert.InRange(store.Figures!.Bytes, 0, Settings.MaxBytes);
            Assert.Equal((kept.Count, kept.Sum(claims => claims.Sum(claim => claim.Length))), (store.Figures.Keys, store.Figures.Bytes));
        });

    [Property]
    public void A_claim_should_disappear_only_at_its_end_or_seconds_before(ulong seed)
    {
        var before = new List<Claim>();
        Run(seed, (store, _, _, date) =>
        {
            foreach (var claim in before.Where(claim => claim.Until > date.AddSeconds(10)))
                Assert.Contains(store.Find(claim.Key), claim.HasSameStatement);

            before = [.. Keys.SelectMany(key => store.Find(key))];
        });
    }

    [Property]
    public void A_kept_claim_should_be_served_at_once_and_never_after_it_expires(ulong seed) =>
        Run(seed, (store, claim, outcome, date) =>
        {
            Assert.Equal(
                outcome == ClaimOutcome.Kept, store.Find(claim.Key).Any(kept => kept.HasSameStatement(claim) && kept.Until >= claim.Until));
            Assert.All(Keys.SelectMany(key => store.Find(key)), kept => Assert.True(kept.Until > date));
        });

    [Fact]
    public void Random_claims_should_cover_most_outcomes()
    {
        var seen = new HashSet<ClaimOutcome>();
        for (var seed = 1UL; seed <= 10; seed++)
            Run(seed, (_, _, outcome, _) => seen.Add(outcome));

        Assert.Equal(
            [ClaimOutcome.Kept, ClaimOutcome.Conflict, ClaimOutcome.Ended, ClaimOutcome.Full, ClaimOutcome.OverShare], seen.Order());
    }

    [Property(MaxTest = 5)]
    public void The_fingerprint_of_any_range_should_be_that_of_its_keys_after_writes_sweeps_failures_and_restarts(ulong seed)
    {
        var random = new RandomSource(seed);
        var disk = new VirtualDisk();
        var store = new ClaimStore(disk, new ClaimSettings());
        for (var minute = 0; minute < 12; minute++)
        {
            var date = Make.Date(60 * minute);
            var crowded = new IdRange(PeerId.Random(random), random.Next(4) * random.Next(60));
            store = random.Next(5) == 0 ? new ClaimStore(disk, new ClaimSettings()) : store;
            disk.Fails = random.Next(4) == 0;
            var failure = Record.Exception(() => store.Transact(Write, date));
            Assert.True(failure is null or IOException);

            IdRange[] ranges = [.. Enumerable.Range(0, 30)
                .Select(bits => new IdRange(bits < 8 ? PeerId.Random(random) : crowded.First, bits % 8 * bits / 2))];
            Assert.All(ranges, range => Assert.Equal(Fingerprint.Of(store.Index.List(range)), store.Index.FingerprintOf(range)));

            void Write()
            {
                store.Sweep(date, maxKeys: int.MaxValue);
                for (var i = 0; i < 1500; i++)
                {
                    var key = new PeerId((PeerId.Random(random).Words & (crowded.First.Words ^ crowded.Last.Words)) | crowded.First.Words);
                    store.Put(Claim.FromWire(key, date.ToUnixTimeSeconds() + 60 + random.Next(200), default, default, default), Author);
                }
            }
        }
    }

    [Property]
    public void The_ranges_of_a_keeper_should_have_every_key_to_which_few_peers_are_closer_and_few_others(ulong seed)
    {
        var random = new RandomSource(seed);
        PeerId[] peers = [.. Enumerable.Range(0, 1 + random.Next(200)).Select(_ => PeerId.Random(random))];
        var width = 1 + random.Next(20);
        var ranges = KeptRanges.Of(peers[0], peers, width);

        var keys = Enumerable.Range(0, 300).Select(_ => PeerId.Random(random))
            .ToLookup(key => peers.Count(peer => key.CompareDistance(peer, peers[0]) < 0) < width);

        Assert.InRange(ranges.Length, 1, KeptRanges.MaxRanges);
        Assert.All(keys[true], key => Assert.Single(ranges, range => range.Contains(key)));
        Assert.InRange(keys[false].Count(key => ranges.Any(range => range.Contains(key))), 0, 15);
    }

    private static void Run(ulong seed, Action<ClaimStore, Claim, ClaimOutcome, DateTimeOffset> check)
    {
        var random = new RandomSource(seed);
        var store = new ClaimStore(new MemoryClaimTable(), Settings);
        var date = DateTimeOffset.UnixEpoch;
        for (var step = 0; step < Steps; step++)
        {
            date += TimeSpan.FromMilliseconds((long)random.Next(1200));
            var claim = Claims[random.Next(Claims.Length)];
            var outcome = ClaimOutcome.Busy;
            store.Transact(() => store.Sweep(date, maxKeys: int.MaxValue), date);
            store.Transact(() => outcome = store.Put(claim, Author).Outcome, date);
            check(store, claim, outcome, date);
        }
    }
}
