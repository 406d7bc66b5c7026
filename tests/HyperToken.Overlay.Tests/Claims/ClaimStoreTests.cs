using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

public sealed class ClaimStoreTests
{
    private static readonly PeerId Self = Ids.Of(0);

    /// <summary>Keys, the closest to the keeper first.</summary>
    private static readonly PeerId[] Keys = [.. Enumerable.Range(1, 12).Select(Ids.Of).OrderBy(key => Self.DistanceTo(key))];

    private readonly PeerCounters _counters = new();

    [Fact]
    public void Two_claims_of_a_key_should_be_kept_and_a_third_refused()
    {
        var store = Store();
        var first = Make.Claim(Make.Alice, Keys[0], 1);
        var second = Make.Claim(Make.Alice, Keys[0], 2);
        Assert.Equal(ClaimOutcome.Kept, Put(store, first));
        Assert.Equal(ClaimOutcome.Kept, Put(store, second));
        Assert.Equal(ClaimOutcome.Conflict, Put(store, Make.Claim(Make.Bob, Keys[0], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(store, first));
        Assert.Equal([first, second], store.Find(Keys[0], Make.Date(0)));
        Assert.Equal((1, 2L, 1L), (store.Count, _counters.ClaimsKept, _counters.ClaimsRefused));
    }

    [Fact]
    public void The_same_claim_should_last_until_its_latest_end()
    {
        var store = Store();
        Put(store, Make.Claim(Make.Alice, Keys[0], 1, until: 100));
        Put(store, Make.Claim(Make.Alice, Keys[0], 1, until: 200));
        Put(store, Make.Claim(Make.Alice, Keys[0], 1, until: 50));
        Assert.Equal(200, Assert.Single(store.Find(Keys[0], Make.Date(0))).UntilUnixSeconds);
    }

    [Fact]
    public void A_claim_should_be_gone_at_its_end_and_the_other_stay()
    {
        var store = Store();
        Put(store, Make.Claim(Make.Alice, Keys[0], 1, until: 100));
        Put(store, Make.Claim(Make.Bob, Keys[0], 2, until: 200));
        Assert.Equal(2, store.Find(Keys[0], Make.Date(99.9)).Count);
        Assert.Equal(Make.Bob.Id, Assert.Single(store.Find(Keys[0], Make.Date(100))).Author);

        store.Advance(Make.Date(100));
        Assert.Equal((1, 1L, Make.Date(200)), (store.Count, _counters.ClaimsEnded, store.NextExpiry));
        store.Advance(Make.Date(200));
        Assert.Equal((0, 0L, 2L), (store.Count, store.Bytes, _counters.ClaimsEnded));
        Assert.Null(store.NextExpiry);
    }

    [Fact]
    public void An_author_whose_clock_is_seconds_ahead_should_take_a_key_that_becomes_free()
    {
        var store = Store();
        Put(store, Make.Claim(Make.Alice, Keys[0], 1, until: 100));
        Put(store, Make.Claim(Make.Alice, Keys[1], 1, until: 100));
        var second = Make.Claim(Make.Bob, Keys[0], 1, until: 200);
        store.Put(second, Self, Make.Date(90), default);
        store.Put(Make.Claim(Make.Bob, Keys[1], 1, until: 200), Self, Make.Date(89), default);
        Assert.Equal([second], store.Find(Keys[0], Make.Date(90)));
        Assert.Equal(2, store.Find(Keys[1], Make.Date(90)).Count);
    }

    [Fact]
    public void Bad_claims_should_be_refused_by_name()
    {
        var store = Store();
        var claim = Make.Claim(Make.Alice, Keys[0], 1);
        Assert.Equal(ClaimOutcome.BadSignature, Put(store, Make.Forged(claim)));
        Assert.Equal(ClaimOutcome.Ended, store.Put(claim, Self, Make.Date(971), default));
        Assert.Equal(ClaimOutcome.TooLongLived, Put(store, Make.Claim(Make.Alice, Keys[0], 1, until: 400 * 86_400)));
        Assert.Equal(ClaimOutcome.TooLarge, Put(store, Claim.FromWire(Keys[0], 1000, new byte[4097], claim.PublicKey, claim.Signature)));
        Assert.Equal((0, 4L), (store.Count, _counters.ClaimsRefused));
    }

    [Fact]
    public void The_farthest_keys_should_make_room_for_closer_ones_only()
    {
        var store = Store(new ClaimSettings { MaxKeys = 2 });
        Put(store, Make.Claim(Make.Alice, Keys[3], 1));
        Put(store, Make.Claim(Make.Bob, Keys[3], 1));
        Put(store, Make.Claim(Make.Alice, Keys[1], 1));
        Assert.False(store.HasCapacityFor(Keys[4]));
        Assert.Equal(ClaimOutcome.Full, Put(store, Make.Claim(Make.Alice, Keys[4], 1)));

        Assert.True(store.HasCapacityFor(Keys[2]));
        Assert.Equal(ClaimOutcome.Kept, Put(store, Make.Claim(Make.Alice, Keys[2], 1)));
        Assert.Empty(store.Find(Keys[3], Make.Date(0)));
        Assert.Equal((2, 2L), (store.Count, _counters.ClaimsDisplaced));
    }

    [Fact]
    public void An_author_with_too_many_claims_should_keep_the_old_ones_and_still_be_found_out()
    {
        var store = Store(new ClaimSettings { MaxClaimsOfAuthor = 2 });
        Put(store, Make.Claim(Make.Alice, Keys[5], 1));
        Put(store, Make.Claim(Make.Alice, Keys[4], 1));
        Assert.Equal(ClaimOutcome.Busy, Put(store, Make.Claim(Make.Alice, Keys[0], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(store, Make.Claim(Make.Bob, Keys[0], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(store, Make.Claim(Make.Alice, Keys[5], 2)));
        Assert.Equal(2, store.Find(Keys[5], Make.Date(0)).Count);
    }

    [Fact]
    public void An_author_should_not_write_faster_than_allowed()
    {
        var store = Store(new ClaimSettings { AuthorBurst = 2, AuthorPerSecond = 1 });
        Assert.Equal(
            [ClaimOutcome.Kept, ClaimOutcome.Kept, ClaimOutcome.Busy],
            Keys.Take(3).Select(key => Put(store, Make.Claim(Make.Alice, key, 1))));
        Assert.Equal(ClaimOutcome.Kept, store.Put(Make.Claim(Make.Alice, Keys[2], 1), Self, Make.Date(1), Make.At(1)));
    }

    [Fact]
    public void A_neighbour_should_not_cause_more_checks_of_signatures_than_allowed()
    {
        var store = Store();
        var forged = Make.Forged(Make.Claim(Make.Alice, Keys[0], 1));
        var outcomes = Enumerable.Range(0, 1025).Select(_ => Put(store, forged)).ToList();
        Assert.Equal(ClaimOutcome.BadSignature, outcomes[1023]);
        Assert.Equal(ClaimOutcome.Busy, outcomes[1024]);
        Assert.Equal(ClaimOutcome.BadSignature, store.Put(forged, Ids.Of(9), Make.Date(0), default));

        // A new keeper asks its neighbours for all that they keep.
        Assert.Equal(ClaimOutcome.BadSignature, store.Put(forged, Self, Make.Date(0), default, isRequested: true));
    }

    [Fact]
    public void Changes_should_be_told_once_with_what_is_kept_now()
    {
        var store = Store(new ClaimSettings { MaxKeys = 2 });
        var claims = Keys.Take(3).Reverse().Select(key => Make.Claim(Make.Alice, key, 1, until: 100)).ToArray();
        foreach (var claim in claims)
            Put(store, claim);

        // The farthest key was evicted before the changes were read.
        Assert.Equal([(Keys[2], 0), (Keys[1], 1), (Keys[0], 1)], Changes(store));
        Put(store, claims[2]);
        Assert.Empty(store.TakeChanges());
        store.Advance(Make.Date(100));
        Assert.Equal([(Keys[0], 0), (Keys[1], 0)], Changes(store).OrderBy(change => Self.DistanceTo(change.Key)));
    }

    [Fact]
    public void A_restart_should_bring_back_what_was_kept_whatever_its_author_may_write_now()
    {
        var store = Store(new ClaimSettings { MaxKeys = 3, MaxClaimsOfAuthor = 1, AuthorBurst = 1 });
        Claim[] kept =
        [
            Make.Claim(Make.Alice, Keys[0], 1),
            Make.Claim(Make.Alice, Keys[0], 2),
            Make.Claim(Make.Alice, Keys[1], 1),
            Make.Claim(Make.Alice, Keys[2], 1),
        ];
        foreach (var claim in (Claim[])[.. kept, Make.Claim(Make.Bob, Keys[0], 3), kept[0], Make.Claim(Make.Bob, Keys[5], 1, until: 10)])
            store.Restore(claim, Make.Date(10));

        Assert.Equal(kept[..2], store.Find(Keys[0], Make.Date(10)));
        Assert.Equal(3, store.Count);
        Assert.Empty(store.TakeChanges());

        // The store is full, so it reports this claim as removed and the host deletes its copy.
        store.Restore(Make.Claim(Make.Bob, Keys[7], 1), Make.Date(10));
        Assert.Equal([(Keys[7], 0)], Changes(store));
    }

    private static IEnumerable<(PeerId Key, int Claims)> Changes(ClaimStore store) =>
        store.TakeChanges().Select(change => (change.Key, change.Claims.Count));

    private static ClaimOutcome Put(ClaimStore store, Claim claim) => store.Put(claim, Self, Make.Date(0), default);

    private ClaimStore Store(ClaimSettings? settings = null) => new(Self, settings ?? new ClaimSettings(), _counters);
}
