using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

public sealed class ClaimStoreTests
{
    private static readonly PeerId[] Keys = [.. Enumerable.Range(1, 40).Select(Ids.Of)];

    private readonly VirtualDisk _disk = new();
    private ClaimStore _store;

    public ClaimStoreTests() => _store = new ClaimStore(_disk, new ClaimSettings());

    [Fact]
    public void Two_claims_of_a_key_should_be_kept_and_a_third_refused()
    {
        var first = Make.Claim(Make.Alice, Keys[0], 1);
        var second = Make.Claim(Make.Alice, Keys[0], 2);
        Assert.Equal(ClaimOutcome.Kept, Put(first));
        Assert.Equal(ClaimOutcome.Kept, Put(second));
        Assert.Equal(ClaimOutcome.Conflict, Put(Make.Claim(Make.Bob, Keys[0], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(first));
        Assert.Equal([first, second], Find(Keys[0]));
        Assert.Equal(1, _store.Figures!.Keys);
    }

    [Fact]
    public void The_same_claim_should_last_until_its_latest_end()
    {
        Put(Make.Claim(Make.Alice, Keys[0], 1, until: 100));
        Put(Make.Claim(Make.Alice, Keys[0], 1, until: 200));
        Put(Make.Claim(Make.Alice, Keys[0], 1, until: 50));
        Assert.Equal(200, Assert.Single(Find(Keys[0])).UntilUnixSeconds);
    }

    [Fact]
    public void A_claim_should_be_gone_at_its_end_and_the_other_stay()
    {
        Put(Make.Claim(Make.Alice, Keys[0], 1, until: 100));
        Put(Make.Claim(Make.Bob, Keys[0], 2, until: 200));
        Assert.Equal(2, Find(Keys[0], second: 99.9).Length);
        Assert.Equal(Make.Bob.Id, Assert.Single(Find(Keys[0], second: 100)).Author);

        Assert.Equal(1, Use(store => store.Sweep(Make.Date(100), maxKeys: 10)));
        Assert.Equal((1, 200), (_store.Figures!.Keys, _store.Figures.EarliestExpiry));
        Assert.Equal(1, Use(store => store.Sweep(Make.Date(200), maxKeys: 10)));
        Assert.Equal((0, 0, null), (_store.Figures.Keys, _store.Figures.Bytes, _store.Figures.EarliestExpiry));
    }

    [Fact]
    public void An_author_whose_clock_is_seconds_ahead_should_take_a_key_that_becomes_free()
    {
        Put(Make.Claim(Make.Alice, Keys[0], 1, until: 100));
        Put(Make.Claim(Make.Alice, Keys[1], 1, until: 100));
        var second = Make.Claim(Make.Bob, Keys[0], 1, until: 200);
        Put(second, second: 90);
        Put(Make.Claim(Make.Bob, Keys[1], 1, until: 200), second: 89);
        Assert.Equal([second], Find(Keys[0], second: 90));
        Assert.Equal(2, Find(Keys[1], second: 90).Length);
    }

    [Fact]
    public void A_claim_that_is_about_to_end_should_be_taken_only_from_another_keeper()
    {
        var claim = Make.Claim(Make.Alice, Keys[0], 1);
        Assert.Equal(ClaimOutcome.TooLongLived, Put(Make.Claim(Make.Alice, Keys[0], 1, until: 400 * 86_400)));
        Assert.Equal(ClaimOutcome.Ended, Put(claim, second: 971));
        Assert.Equal(ClaimOutcome.Kept, Put(claim, second: 971, new Sender(SourceId.None, IsKeeper: true)));
    }

    [Fact]
    public void A_full_keeper_should_refuse_new_keys_and_still_take_renewals_and_contradictions()
    {
        _store = new ClaimStore(_disk, new ClaimSettings { MaxKeys = 1 });
        Put(Make.Claim(Make.Alice, Keys[0], 1));
        Assert.Equal(ClaimOutcome.Full, Put(Make.Claim(Make.Alice, Keys[1], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(Make.Claim(Make.Alice, Keys[0], 1, until: 2000)));
        Assert.Equal(ClaimOutcome.Kept, Put(Make.Claim(Make.Bob, Keys[0], 1)));
        Assert.Equal((1, 0, 1.0), (_store.Figures!.Keys, _store.Figures.Room, _store.Figures.Fill));
    }

    [Fact]
    public void A_keeper_should_be_full_when_its_disk_is()
    {
        Put(Make.Claim(Make.Alice, Keys[0], 1));
        _disk.FreeBytes = 0;
        Assert.Equal(ClaimOutcome.Full, Put(Make.Claim(Make.Alice, Keys[1], 1)));
        Assert.Equal((0, 1.0), (_store.Figures!.Room, _store.Figures.Fill));
    }

    [Fact]
    public void A_lower_limit_should_delete_nothing_at_a_restart()
    {
        Array.ForEach(Keys, key => Put(Make.Claim(Make.Alice, key, 1)));
        _store = new ClaimStore(_disk, new ClaimSettings { MaxKeys = 3, MaxClaimsOfAuthor = 1 });
        Assert.All(Keys, key => Assert.Single(Find(key)));
        Assert.Equal(Keys.Length, _store.Figures!.Keys);
    }

    [Fact]
    public void Each_address_should_get_a_sixteenth_once_the_keeper_is_over_half_full_also_after_a_restart()
    {
        var settings = new ClaimSettings { MaxKeys = 32 };
        var next = 0;
        _store = new ClaimStore(_disk, settings);
        Assert.Equal(17, Flood(new SourceId(7)));

        _store = new ClaimStore(_disk, settings);
        Assert.Equal((0, 2, 13), (Flood(new SourceId(7)), Flood(new SourceId(8)), Flood(SourceId.None)));

        int Flood(SourceId source) =>
            Enumerable.Range(0, 40).Count(_ => Put(Make.Claim(Make.Alice, Ids.Of(next++), 1), 0, new Sender(source)) == ClaimOutcome.Kept);
    }

    [Fact]
    public void An_author_with_too_many_claims_should_keep_the_old_ones_and_still_be_found_out()
    {
        _store = new ClaimStore(_disk, new ClaimSettings { MaxClaimsOfAuthor = 2 });
        Put(Make.Claim(Make.Alice, Keys[5], 1));
        Put(Make.Claim(Make.Alice, Keys[4], 1));
        Assert.Equal(ClaimOutcome.OverShare, Put(Make.Claim(Make.Alice, Keys[0], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(Make.Claim(Make.Bob, Keys[0], 1)));
        Assert.Equal(ClaimOutcome.Kept, Put(Make.Claim(Make.Alice, Keys[5], 2)));
        Assert.Equal(2, Find(Keys[5]).Length);
    }

    [Fact]
    public void A_banned_author_should_stay_refused_after_a_restart_also_through_other_keepers()
    {
        Use(store => store.SetBanned(Make.Bob.Id, true));
        _store = new ClaimStore(_disk, new ClaimSettings());
        Assert.Equal(ClaimOutcome.Rejected, Put(Make.Claim(Make.Bob, Keys[0], 1), 0, new Sender(SourceId.None, IsKeeper: true)));
    }

    private ClaimOutcome Put(Claim claim, double second = 0, Sender? sender = null) =>
        Use(store => store.Put(claim, sender ?? new Sender(SourceId.None)).Outcome, second);

    private Claim[] Find(PeerId key, double second = 0) => Use(store => store.Find(key), second);

    private TResult Use<TResult>(Func<ClaimStore, TResult> work, double second = 0)
    {
        TResult result = default!;
        _store.Transact(() => result = work(_store), Make.Date(second));
        return result;
    }
}
