using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Kademlia;

public sealed class LookupTimingTests
{
    private static readonly PeerId Self = Ids.Of(1000);
    private static readonly KademliaSettings Settings = new(K: 4, Alpha: 2) { Paths = 1 };
    private static readonly LookupTiming Pace = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300), Radius: 0);
    private readonly List<Contact> _givenUp = [];
    private readonly List<Contact> _repeated = [];

    [Fact]
    public void When_an_answer_names_nobody_closer_all_of_the_closest_should_be_asked_at_once()
    {
        var lookup = Lookup(Pace, 10, 20, 30, 40, 50);
        AssertAsks(lookup, 0, 10, 20);
        lookup.Answered(Ids.At(10), [At(5)], Millis(1));
        AssertAsks(lookup, 1, 5);
        lookup.Answered(Ids.At(5), [At(15), At(16), At(17)], Millis(2));
        AssertAsks(lookup, 2, 15, 16);
    }

    [Fact]
    public void Contacts_as_close_as_the_closest_probably_are_should_be_asked_at_once()
    {
        AssertAsks(Lookup(Pace with { Radius = 1 }, 10, 20, 30, 40, 50), 0, 10, 20, 30, 40);
        AssertAsks(Lookup(Pace, 10, 20, 30, 40, 50), 0, 10, 20);
    }

    [Fact]
    public void A_silent_contact_should_be_asked_once_more_and_the_next_one_with_it()
    {
        var lookup = Lookup(Pace with { Radius = 1 }, 1, 2, 3, 4, 5, 6);
        AssertAsks(lookup, 0, 1, 2, 3, 4);
        foreach (var distance in new[] { 2, 3, 4 })
            lookup.Answered(Ids.At(distance), [], Millis(1));

        Assert.Equal(Millis(100), lookup.NextDeadline);
        Advance(lookup, 100);
        Assert.Equal([Ids.At(1)], _repeated.Select(contact => contact.Id));
        AssertAsks(lookup, 100, 5);
        lookup.Answered(Ids.At(5), [], Millis(101));
        Assert.False(lookup.IsComplete);

        Assert.Equal(Millis(300), lookup.NextDeadline);
        Advance(lookup, 300);
        Assert.Equal([Ids.At(1)], _givenUp.Select(contact => contact.Id));
        Assert.Single(_repeated);
        Assert.True(lookup.IsComplete);
        Assert.Equal((6, 1), (lookup.Queries, lookup.Result().Failures));
    }

    [Fact]
    public void A_far_contact_that_names_nobody_closer_should_not_lift_the_limit_of_queries()
    {
        var lookup = Lookup(Pace, 10, 20, 30, 40, 50);
        AssertAsks(lookup, 0, 10, 20);
        lookup.Answered(Ids.At(20), [], Millis(1));
        AssertAsks(lookup, 1, 30);
    }

    [Fact]
    public void The_closest_contacts_should_be_queried_first_and_the_other_paths_next()
    {
        var seeds = Enumerable.Range(1, 6).Select(At).ToList();
        var lookup = new NodeLookup(Self, Ids.Zero, 4, 3, Settings with { Alpha = 3, Paths = 3 }, seeds) { Timing = Pace };
        AssertAsks(lookup, 0, 1, 2, 3);

        lookup.Answered(Ids.At(2), [], Millis(1));
        AssertAsks(lookup, 1, 5);
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 4)]
    public void Only_a_few_queries_should_be_repeated_until_there_is_a_sign_of_loss(bool isLossKnown, int atFirst)
    {
        var lookup = Lookup(Pace with { Radius = 1, RetriesAll = isLossKnown }, 1, 2, 3, 4);
        AssertAsks(lookup, 0, 1, 2, 3, 4);
        Advance(lookup, 100);
        Assert.Equal(atFirst, _repeated.Count);
        Assert.False(lookup.Result().HasLateAnswers);

        lookup.Answered(Ids.At(1), [], Millis(110));
        Assert.Equal(Millis(isLossKnown ? 300 : 110), lookup.NextDeadline);
        Advance(lookup, 110);
        Assert.Equal([Ids.At(1), Ids.At(2), Ids.At(3), Ids.At(4)], _repeated.Select(contact => contact.Id));
        Assert.True(lookup.Result().HasLateAnswers);
    }

    [Fact]
    public void Spares_should_be_asked_with_the_closest_but_not_waited_for()
    {
        var lookup = Lookup(Pace with { Radius = 1, Spares = 2 }, 1, 2, 3, 4, 5, 6, 7);
        AssertAsks(lookup, 0, 1, 2, 3, 4, 5, 6);
        for (var distance = 1; distance <= 4; distance++)
            lookup.Answered(Ids.At(distance), [], Millis(1));

        AssertAsks(lookup, 1);
        Assert.True(lookup.IsComplete);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public void Three_quarters_of_the_closest_should_be_enough_for_a_lookup_that_does_not_need_everybody(int answers, bool isEnough)
    {
        var lookup = Lookup(Pace with { Radius = 1, ReplacesSilent = false, WaitsForAll = false }, 1, 2, 3, 4);
        AssertAsks(lookup, 0, 1, 2, 3, 4);
        for (var distance = 1; distance <= answers; distance++)
            lookup.Answered(Ids.At(distance), [], Millis(1));

        Assert.False(lookup.IsComplete);
        Advance(lookup, 100);
        Assert.Equal(isEnough, lookup.IsComplete);
        Assert.Equal(4 - answers, lookup.Stragglers.Count());
    }

    [Fact]
    public void While_answers_take_long_because_a_connection_is_busy_nobody_should_be_given_up_early()
    {
        var lookup = Lookup(Pace with { Radius = 1 }, 1, 2);
        AssertAsks(lookup, 0, 1, 2);
        Advance(lookup, 100);
        Assert.Equal(Instant.Zero + Settings.QueryGiveUp, lookup.NextDeadline);

        lookup.Answered(Ids.At(1), [], Millis(1000));
        Assert.Equal(Millis(100 + 1250), lookup.NextDeadline);
    }

    [Fact]
    public void The_first_answer_should_not_move_a_deadline_into_the_past()
    {
        var lookup = Lookup(Pace, 1, 2, 3);
        AssertAsks(lookup, 0, 1, 2);
        Advance(lookup, 100);
        AssertAsks(lookup, 400, 3);

        lookup.Answered(Ids.At(3), [], Millis(410));
        Assert.Equal(Millis(410), lookup.NextDeadline);
        Advance(lookup, 410);
        Assert.True(lookup.IsComplete);
    }

    [Fact]
    public void A_peer_that_could_not_run_for_a_while_should_give_up_nobody()
    {
        var lookup = Lookup(Pace, 1);
        AssertAsks(lookup, 0, 1);
        Advance(lookup, 5_000);
        Assert.Empty(_givenUp);
        Assert.NotNull(lookup.Answered(Ids.At(1), [], Millis(5_001)));
        Assert.True(lookup.IsComplete);
    }

    [Fact]
    public void Repeated_queries_should_count_towards_the_limit()
    {
        var lookup = new NodeLookup(Self, Ids.Zero, 4, 2, Settings with { MaxQueries = 3 }, [At(1), At(2)]) { Timing = Pace };
        AssertAsks(lookup, 0, 1, 2);
        Advance(lookup, 100);
        Assert.Single(_repeated);
        Assert.Equal(3, lookup.Queries);
    }

    [Theory]
    [InlineData(10, 250, 500)]
    [InlineData(300, 375, 750)]
    [InlineData(600, 500, 1_500)]
    [InlineData(3_000, 500, 2_000)]
    public void The_farthest_contact_should_tell_how_long_answers_take(int farthest, int repeat, int giveUp)
    {
        var table = Tables.Of(Self, new KademliaSettings(), Ids.Peers(3));
        table.Measured(Ids.Of(0), TimeSpan.FromMilliseconds(5));
        table.Measured(Ids.Of(1), TimeSpan.FromMilliseconds(farthest));

        var pace = LookupTiming.Of(table.Snapshot(), new KademliaSettings(), width: 20);
        Assert.Equal((repeat, giveUp), (pace.RetryAfter.TotalMilliseconds, pace.FailAfter.TotalMilliseconds));
    }

    [Fact]
    public void A_query_should_not_be_repeated_while_its_link_opens()
    {
        var roundTrip = TimeSpan.FromMilliseconds(150);
        var table = Tables.Of(Self, new KademliaSettings(), Ids.Peers(3));
        table.Measured(Ids.Of(0), roundTrip);

        var timing = LookupTiming.Of(table.Snapshot(), new KademliaSettings(), width: 20, dialRoundTrips: 1.5);

        Assert.InRange(timing.RetryAfter, 2.5 * roundTrip, new KademliaSettings().QueryTimeout);
    }

    [Fact]
    public void A_longer_configured_time_out_should_delay_the_failure_of_a_query()
    {
        var table = Tables.Of(Self, new KademliaSettings(), Ids.Peers(3));
        table.Measured(Ids.Of(0), TimeSpan.FromMilliseconds(5));
        var settings = new KademliaSettings { QueryGiveUp = TimeSpan.FromSeconds(20) };
        Assert.Equal(TimeSpan.FromSeconds(5), LookupTiming.Of(table.Snapshot(), settings, width: 20).FailAfter);
    }

    [Fact]
    public void Without_measurements_the_settings_should_apply()
    {
        var settings = new KademliaSettings();
        Assert.Equal(
            new LookupTiming(settings.QueryTimeout, settings.QueryGiveUp, 0), LookupTiming.Of(Tables.Snapshot(Self), settings, 20));

        var unmeasured = LookupTiming.Of(Tables.Snapshot(Self, Ids.Peers(3)), settings, 20);
        Assert.Equal((settings.QueryTimeout, settings.QueryGiveUp), (unmeasured.RetryAfter, unmeasured.FailAfter));
    }

    [Fact]
    public void The_radius_should_be_the_share_of_the_ids_in_which_the_closest_are_expected()
    {
        // A table without a full bucket knows the whole network: 20 peers, of which 5 are wanted.
        var table = Tables.Snapshot(Self, Ids.Peers(19));
        Assert.True(table.IsComplete);
        Assert.Equal(0.25, LookupTiming.Of(table, new KademliaSettings(), width: 5).Radius / Math.Pow(2, 64), precision: 6);
        Assert.Equal(ulong.MaxValue, LookupTiming.Of(table, new KademliaSettings(), width: 40).Radius);
    }

    private static NodeLookup Lookup(LookupTiming pace, params int[] seeds) =>
        new(Self, Ids.Zero, 4, Settings.Alpha, Settings, [.. seeds.Select(At)]) { Timing = pace };

    private static Contact At(int distance) => new(Ids.At(distance));

    private static Instant Millis(int millis) => new(millis * 1000L);

    private static void AssertAsks(NodeLookup lookup, int millis, params int[] expected)
    {
        var asked = new List<PeerId>();
        while (lookup.TryNext(Millis(millis), out var contact))
            asked.Add(contact.Id);

        Assert.Equal(expected.Select(distance => Ids.At(distance)), asked);
    }

    private void Advance(NodeLookup lookup, int millis) => lookup.Advance(Millis(millis), _givenUp, _repeated);
}
