using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

public sealed class ResponseTimeoutsTests
{
    private static readonly TreeSettings Settings = new()
    {
        MinTimeout = TimeSpan.FromMilliseconds(1),
        MaxTimeout = TimeSpan.FromSeconds(2),
        UnknownTimeout = TimeSpan.FromMilliseconds(250),
    };

    private static readonly Contact Contact = Ids.Peer(1);
    private readonly RoutingTable _table = Tables.Of(Ids.Of(0), new KademliaSettings { MaxFailures = 9 }, [Contact]);
    private readonly PeerNeighbours _neighbours;
    private readonly ResponseTimeouts _timeouts = new(Settings);

    public ResponseTimeoutsTests()
    {
        _neighbours = new PeerNeighbours(_table.Snapshot());
        _neighbours.OnLinkOpened(Contact);
    }

    [Fact]
    public void An_unknown_contact_should_get_the_configured_time_out() => AssertMillis(250);

    [Fact]
    public void One_round_trip_should_be_followed_by_twice_as_long()
    {
        // The variation starts at a quarter.
        Measure(100);
        AssertMillis(200);
    }

    [Fact]
    public void Round_trip_and_variation_should_be_smoothed_by_an_eighth_and_a_quarter()
    {
        Measure(100);
        Measure(180);

        // SRTT 7/8 · 100 + 1/8 · 180 = 110; RTTVAR 3/4 · 25 + 1/4 · 80 = 38.75.
        AssertMillis(110 + (4 * 38.75));
    }

    [Fact]
    public void An_even_round_trip_should_leave_a_quarter_for_variation()
    {
        for (var i = 0; i < 100; i++)
            Measure(80);

        AssertMillis(100);
    }

    [Fact]
    public void The_round_trip_from_the_routing_table_should_be_used_without_a_measurement()
    {
        TableKnows(120);
        AssertMillis(180);
    }

    [Fact]
    public void The_first_measurement_should_be_smoothed_with_what_the_table_knows()
    {
        TableKnows(80);
        Measure(160);
        AssertMillis(90 + (4 * 80));
    }

    [Fact]
    public void The_round_trip_from_the_routing_table_should_still_count_after_a_time_out_or_a_load_report()
    {
        TableKnows(120);
        _timeouts.RecordLoad(Contact, 5);
        AssertMillis(180);
        _timeouts.RecordTimeout(Contact, Instant.Zero);
        _timeouts.RecordTimeout(Contact, Instant.Zero);
        AssertMillis(360);
    }

    [Fact]
    public void Each_time_out_after_the_first_should_double_the_wait_up_to_the_maximum()
    {
        // The first silence may be a lost frame.
        foreach (var millis in new[] { 250, 500, 1_000, 2_000, 2_000 })
        {
            _timeouts.RecordTimeout(Contact, Instant.Zero);
            AssertMillis(millis);
        }

        for (var i = 0; i < 300; i++)
            _timeouts.RecordTimeout(Contact, Instant.Zero);

        AssertMillis(2_000);
        Assert.Equal(TimeSpan.FromMilliseconds(250), _timeouts.WithoutBackOff(Contact, _neighbours));
    }

    [Fact]
    public void A_time_out_should_never_be_shorter_than_the_minimum()
    {
        var timeouts = new ResponseTimeouts(Settings with { MinTimeout = TimeSpan.FromMilliseconds(100) });
        timeouts.RecordRoundTrip(Contact, TimeSpan.FromMilliseconds(1), _neighbours.Table, Instant.Zero);
        Assert.Equal(TimeSpan.FromMilliseconds(100), timeouts.Of(Contact, _neighbours));
    }

    [Fact]
    public void A_contact_that_timed_out_should_be_a_suspect_until_it_is_marked_alive()
    {
        _timeouts.RecordTimeout(Contact, Instant.Zero);
        _timeouts.RecordTimeout(Contact, Instant.Zero);
        Assert.Equal((1, Trust.Doubtful), (_timeouts.SuspectCount, TrustOfContact()));

        _timeouts.MarkAlive(Ids.Peer(2));
        Assert.Equal(1, _timeouts.SuspectCount);

        _timeouts.MarkAlive(Contact);
        _timeouts.MarkAlive(Contact);
        Assert.Equal((0, Trust.Trusted), (_timeouts.SuspectCount, TrustOfContact()));
        AssertMillis(250);
    }

    [Fact]
    public void Late_answers_of_one_contact_should_give_the_others_more_time()
    {
        Measure(100);
        foreach (var millis in new[] { 100, 700 })
            _timeouts.RecordRoundTrip(Ids.Peer(2), TimeSpan.FromMilliseconds(millis), _neighbours.Table, Instant.Zero);

        AssertMillis(100 + 600);
    }

    [Fact]
    public void An_answer_should_clear_the_doubt()
    {
        _timeouts.RecordTimeout(Contact, Instant.Zero);
        Measure(100);
        Assert.Equal(0, _timeouts.SuspectCount);
        AssertMillis(200);
    }

    [Fact]
    public void Failures_in_the_routing_table_should_lower_the_trust_too()
    {
        // Two consecutive pings may get lost.
        for (var failure = 0; failure < 2; failure++)
        {
            _table.Failed(Contact.Id, refused: false, Instant.Zero);
            TakeSnapshot();
            Assert.Equal(Trust.Doubtful, TrustOfContact());
        }

        _table.Failed(Contact.Id, refused: false, Instant.Zero);
        TakeSnapshot();
        Assert.Equal(Trust.Dead, TrustOfContact());
    }

    [Fact]
    public void A_link_to_be_opened_should_be_given_its_round_trips()
    {
        Measure(100);
        _neighbours.OnLinkClosed(Contact.Id);
        AssertMillis(200 + (Settings.DialRoundTrips * 100));
    }

    [Fact]
    public void Only_a_new_or_clearly_changed_round_trip_should_be_reported_to_the_routing_table()
    {
        Assert.True(_timeouts.RecordRoundTrip(Contact, TimeSpan.FromMilliseconds(100), _neighbours.Table, Instant.Zero));
        TableKnows(100);
        Assert.False(_timeouts.RecordRoundTrip(Contact, TimeSpan.FromMilliseconds(110), _neighbours.Table, Instant.Zero));

        var told = false;
        for (var i = 0; i < 5; i++)
            told |= _timeouts.RecordRoundTrip(Contact, TimeSpan.FromMilliseconds(400), _neighbours.Table, Instant.Zero);

        Assert.True(told);
    }

    [Fact]
    public void A_candidate_should_have_the_measured_round_trip_and_load()
    {
        Assert.Equal((250_000, 1f), Assess());
        TableKnows(60);
        Assert.Equal((60_000, 1f), Assess());
        Measure(60);
        _timeouts.RecordLoad(Contact, 320);

        // The mean over 32 acknowledgements is 10 now: 330 compared with 20.
        Assert.Equal((60_000, 16.5f), Assess());
        Assert.Equal(10, _timeouts.MeanLoad);
    }

    [Fact]
    public void Thousands_of_contacts_should_not_be_remembered_for_ever()
    {
        for (var i = 0; i < 10_000; i++)
        {
            _timeouts.RecordTimeout(Ids.Peer(i), Instant.Zero);
            Assert.InRange(_timeouts.SuspectCount, 1, 4096);
        }

        for (var i = 0; i < 10_000; i++)
            _timeouts.MarkAlive(Ids.Peer(i));

        Assert.Equal(0, _timeouts.SuspectCount);
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(90, false)]
    public void A_lasting_rise_in_latency_should_stop_counting_as_congestion(int seconds, bool areLate)
    {
        Measure(10);
        for (var second = 1; second <= seconds; second++)
            _timeouts.RecordRoundTrip(
                Contact, TimeSpan.FromMilliseconds(300), _neighbours.Table, Instant.Zero + TimeSpan.FromSeconds(second));

        Assert.Equal(areLate, _timeouts.AreResponsesLate);
    }

    private void Measure(int millis) =>
        _timeouts.RecordRoundTrip(Contact, TimeSpan.FromMilliseconds(millis), _neighbours.Table, Instant.Zero);

    private void TableKnows(int millis)
    {
        _table.Measured(Contact.Id, TimeSpan.FromMilliseconds(millis));
        TakeSnapshot();
    }

    private void TakeSnapshot() => _neighbours.Table = _table.Snapshot();

    private Trust TrustOfContact() => _timeouts.TrustIn(Tables.All(_neighbours.Table).Single());

    private (int Micros, float Load) Assess()
    {
        var candidate = _timeouts.ToCandidate(Ids.Of(0), Tables.All(_neighbours.Table).Single());
        return (candidate.RoundTripMicros, candidate.Load);
    }

    private void AssertMillis(double expected) => Assert.Equal(TimeSpan.FromMilliseconds(expected), _timeouts.Of(Contact, _neighbours));
}
