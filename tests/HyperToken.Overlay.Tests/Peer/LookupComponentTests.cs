using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

public sealed class LookupComponentTests
{
    private const uint Number = 7;
    private static readonly PeerId Self = Ids.Of(1000);
    private static readonly PeerId Target = Ids.Zero;
    private static readonly KademliaSettings Settings = new(K: 4);
    private readonly RecordingOutput _output = new();

    [Fact]
    public void A_lookup_without_seeds_should_report_at_once()
    {
        var lookup = Start();
        Assert.True(lookup.IsCompleted);
        Assert.Empty(Assert.Single(_output.Take<LookupCompleted>()).Result.Closest);
        Assert.Equal(Instant.Never, lookup.NextDeadline);
    }

    [Fact]
    public void Its_queries_should_carry_its_number_and_ask_for_as_many_contacts_as_wanted()
    {
        var lookup = Start(1, 2, 3);
        var asked = _output.TakeSent<FindNodeFrame>();
        Assert.Equal([Ids.At(1), Ids.At(2)], asked.Select(sent => sent.To.Id));
        Assert.All(asked, sent =>
        {
            Assert.Equal(Number, LookupComponent.NumberOf(sent.Frame.Request));
            Assert.Equal((Target, 20), (sent.Frame.Target, sent.Frame.Count));
        });
        Assert.Equal(Instant.Zero + Settings.QueryTimeout, lookup.NextDeadline);
    }

    [Fact]
    public void An_answer_should_measure_and_lead_on()
    {
        var lookup = Start(10);
        _output.Sent.Clear();
        lookup.Handle(Answer(10, 5), Millis(30), _output);
        Assert.Equal(new RoundTripMeasured(Ids.At(10), TimeSpan.FromMilliseconds(30)), Assert.Single(_output.Take<RoundTripMeasured>()));
        Assert.Equal(Ids.At(5), Assert.Single(_output.TakeSent<FindNodeFrame>()).To.Id);

        lookup.Handle(Answer(5), Millis(60), _output);
        var completed = Assert.Single(_output.Take<LookupCompleted>());
        Assert.Equal((Number, LookupPurpose.Application), (completed.Number, completed.Purpose));
        Assert.Equal([Ids.At(5), Ids.At(10)], completed.Result.Closest.Select(contact => contact.Id));
    }

    [Fact]
    public void Answers_of_other_lookups_and_of_strangers_should_change_nothing()
    {
        var lookup = Start(10);
        _output.Sent.Clear();
        lookup.Handle(Answer(10, 5) with { Request = Number + 1 }, Millis(1), _output);
        lookup.Handle(Answer(77, 5), Millis(1), _output);
        Assert.Empty(_output.Sent);
        Assert.Empty(_output.Signals);
        Assert.False(lookup.IsCompleted);
    }

    [Fact]
    public void An_unreachable_contact_should_be_replaced()
    {
        var lookup = Start(1, 2, 3, 4);
        _output.Sent.Clear();
        lookup.Handle(new SendFailed(At(1), new FindNodeFrame(Number, Target, 4)), Millis(1), _output);
        Assert.Equal(Ids.At(3), Assert.Single(_output.TakeSent<FindNodeFrame>()).To.Id);
        lookup.Handle(new LinkClosed(At(2), Lost: true), Millis(2), _output);
        Assert.Equal(Ids.At(4), Assert.Single(_output.TakeSent<FindNodeFrame>()).To.Id);
        lookup.Handle(new SendFailed(At(77), null), Millis(3), _output);
        Assert.Empty(_output.Sent);
    }

    [Fact]
    public void Silence_should_be_reported_as_failure_when_given_up()
    {
        var lookup = Start(10);
        lookup.Advance(Instant.Zero + Settings.QueryTimeout, _output);
        Assert.Empty(_output.Signals);
        lookup.Advance(Instant.Zero + Settings.QueryGiveUp, _output);
        var failed = Assert.Single(_output.Take<ContactFailed>());
        Assert.Equal((Ids.At(10), false), (failed.Contact.Id, failed.Refused));
        Assert.Equal(1, Assert.Single(_output.Take<LookupCompleted>()).Result.Failures);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    public void A_silent_neighbour_should_be_pinged_only_when_a_peer_looks_up_its_own_id(bool isOwnId, int pings)
    {
        var request = new LookupRequested(Number, LookupPurpose.Maintenance, isOwnId ? Self : Target, 4, 2, 20, [At(10), At(11)]);
        var lookup = new LookupComponent(Self, request, Settings);
        lookup.Start(Instant.Zero, _output);
        lookup.Handle(Answer(11), Millis(1), _output);

        lookup.Advance(Instant.Zero + Settings.QueryTimeout, _output);
        Assert.Empty(_output.TakeSent<PingFrame>());

        lookup.Advance(Instant.Zero + Settings.QueryGiveUp, _output);
        Assert.Equal(Enumerable.Repeat(Ids.At(10), pings), _output.TakeSent<PingFrame>().Select(sent => sent.To.Id));
    }

    [Fact]
    public void The_answer_to_a_repeated_query_should_count_but_measure_nothing()
    {
        var pace = new LookupTiming(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300), Radius: 0);
        var lookup = Start(pace, 10);
        _output.Sent.Clear();
        lookup.Advance(Millis(100), _output);
        var repeated = Assert.Single(_output.TakeSent<FindNodeFrame>());
        Assert.Equal((Ids.At(10), Number), (repeated.To.Id, LookupComponent.NumberOf(repeated.Frame.Request)));

        lookup.Handle(Answer(10) with { Request = repeated.Frame.Request }, Millis(130), _output);
        Assert.Empty(_output.Take<RoundTripMeasured>());
        Assert.Equal(Ids.At(10), Assert.Single(Assert.Single(_output.Take<LookupCompleted>()).Result.Closest).Id);
    }

    [Fact]
    public void A_lookup_in_a_hurry_should_leave_it_to_the_table_whether_a_silent_contact_has_failed()
    {
        var lookup = Start(new LookupTiming(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300), Radius: 0), 10);
        lookup.Advance(Millis(100), _output);
        lookup.Advance(Millis(2000), _output);
        Assert.Equal(Ids.At(10), Assert.Single(_output.Take<ContactSuspected>()).Contact.Id);
        Assert.Empty(_output.Take<ContactFailed>());
        Assert.True(lookup.IsCompleted);
    }

    [Fact]
    public void A_lookup_that_ends_without_a_silent_contact_should_have_the_table_ping_it()
    {
        var pace = new LookupTiming(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300), Radius: ulong.MaxValue)
        {
            WaitsForAll = false,
        };
        var lookup = Start(pace, 10, 11, 12, 13);
        foreach (var distance in new[] { 10, 11, 12 })
            lookup.Handle(Answer(distance), Millis(1), _output);

        lookup.Advance(Millis(100), _output);
        Assert.True(lookup.IsCompleted);
        Assert.Equal(Ids.At(13), Assert.Single(_output.Take<ContactSuspected>()).Contact.Id);
    }

    [Fact]
    public void A_late_answer_to_the_first_query_should_measure_the_whole_time()
    {
        var lookup = Start(new LookupTiming(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300), Radius: 0), 10);
        lookup.Advance(Millis(100), _output);
        lookup.Handle(Answer(10), Millis(130), _output);
        Assert.Equal(TimeSpan.FromMilliseconds(130), Assert.Single(_output.Take<RoundTripMeasured>()).RoundTrip);
    }

    [Fact]
    public void A_completed_lookup_should_say_nothing_more()
    {
        var lookup = Start(10);
        lookup.Handle(Answer(10), Millis(1), _output);
        Assert.True(lookup.IsCompleted);
        _output.Signals.Clear();
        _output.Sent.Clear();

        lookup.Handle(Answer(10, 5), Millis(2), _output);
        lookup.Handle(new SendFailed(At(10), null), Millis(2), _output);
        lookup.Advance(Millis(9999), _output);
        Assert.Empty(_output.Signals);
        Assert.Empty(_output.Sent);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 8)]
    public void A_routine_lookup_should_ask_for_spare_contacts_only_if_a_contact_is_silent(bool isSilent, int wanted)
    {
        var request = new LookupRequested(Number, LookupPurpose.Maintenance, Target, 4, 2, 8, [At(10), At(11)]) { RoutineWanted = 4 };
        var lookup = new LookupComponent(Self, request, Settings);
        var now = isSilent ? Instant.Zero + Settings.QueryTimeout : Millis(1);
        lookup.Start(Instant.Zero, _output);
        lookup.Advance(now, _output);
        _output.Sent.Clear();

        lookup.Handle(Answer(10, 5), now, _output);

        Assert.Equal(wanted, Assert.Single(_output.TakeSent<FindNodeFrame>()).Frame.Count);
    }

    [Fact]
    public void A_lookup_of_a_crowded_range_should_keep_its_limit_when_half_of_the_contacts_fail()
    {
        var request = new LookupRequested(Number, LookupPurpose.Claim, Target, 20, 20, 20, [.. Enumerable.Range(1, 150).Select(At)])
        {
            Range = new LookupRange(ulong.MaxValue, new FindClaimsFrame(Number, Target)),
        };
        var distances = Enumerable.Range(1, 150).ToDictionary(distance => Ids.At(distance));
        var lookup = new LookupComponent(Self, request, new KademliaSettings(K: 20));
        List<int> asked = [];
        lookup.Start(Instant.Zero, _output);
        while (_output.TakeSent<FindNodeFrame>().Select(sent => distances[sent.To.Id]).ToArray() is [_, ..] round)
        {
            asked.AddRange(round);
            foreach (var distance in round)
                lookup.Handle(distance % 2 == 0 ? Answer(distance) : new SendFailed(At(distance), null), Millis(1), _output);
        }

        var result = Assert.Single(_output.Take<LookupCompleted>()).Result;
        Assert.Equal((LookupWidener.MaxContacts, LookupWidener.MaxContacts), (asked.Count, result.Queries));
        Assert.Equal(asked.Where(int.IsEvenInteger).Order(), result.Closest.Select(contact => distances[contact.Id]));
    }

    private static Contact At(int distance) => new(Ids.At(distance));

    private static Instant Millis(int millis) => new(millis * 1000L);

    private static QueryAnswered Answer(int from, params int[] contacts) => new(At(from), Number, contacts.Select(At).ToList());

    private LookupComponent Start(params int[] seeds) => Start(null, seeds);

    private LookupComponent Start(LookupTiming? pace, params int[] seeds)
    {
        var request = new LookupRequested(Number, LookupPurpose.Application, Target, 4, 2, 20, seeds.Select(At).ToList()) { Timing = pace };
        var lookup = new LookupComponent(Self, request, Settings);
        lookup.Start(Instant.Zero, _output);
        return lookup;
    }
}
