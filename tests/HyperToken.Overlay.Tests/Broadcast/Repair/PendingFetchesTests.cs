using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

public sealed class PendingFetchesTests
{
    private static readonly StreamId Stream = new(1, 1);
    private static readonly PeerId Neighbour = Ids.Of(1);
    private readonly NeighbourScores _scores = new();

    [Fact]
    public void An_answer_should_leave_no_deadline_in_the_past_though_later_requests_wait_less()
    {
        var asked = new PendingFetches(TimeSpan.FromSeconds(1), _scores);
        var now = Instant.Zero;
        asked.Add(Stream, 1, now, now);
        now += TimeSpan.FromSeconds(5);
        Assert.True(asked.TryTake(Stream, 1, now, out _));

        // The wait is long now. Fast answers make it shorter for every further request.
        for (ulong sequence = 2; sequence < 30; sequence++)
        {
            asked.Add(Stream, 100 + sequence, now, now);
            asked.Add(Stream, sequence, now, now);
            Assert.True(asked.TryTake(Stream, sequence, now, out _));
        }

        now = asked.NextDeadline - TimeSpan.FromMilliseconds(1);
        Assert.False(asked.Expire(blames: true, now));
        Assert.True(asked.TryTake(Stream, 102, now, out _));

        Assert.True(asked.NextDeadline > now);
    }

    [Fact]
    public void A_neighbour_that_does_not_send_what_it_has_listed_should_lose_score_once_for_each_request()
    {
        var asked = new PendingFetches(TimeSpan.FromSeconds(1), _scores);
        for (ulong sequence = 1; sequence <= 10; sequence++)
            asked.Add(Stream, sequence, Instant.Zero, Instant.Zero, Neighbour);

        var now = asked.NextDeadline;
        Assert.True(asked.Expire(blames: true, now));
        Assert.InRange(_scores.Of(Neighbour, now), 0.6, 0.7);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(4, true)]
    public void Two_neighbours_that_are_late_should_each_lose_score_once_unless_they_have_sent_half(ulong sent, bool areBlamed)
    {
        var asked = new PendingFetches(TimeSpan.FromSeconds(1), _scores);
        for (ulong sequence = 1; sequence <= 20; sequence++)
            asked.Add(Stream, sequence, Instant.Zero, Instant.Zero, Ids.Of((int)(sequence % 2)));
        for (ulong sequence = 1; sequence <= 2 * sent; sequence++)
            Assert.True(asked.TryTake(Stream, sequence, Instant.Zero, out _));

        var now = asked.NextDeadline;
        Assert.True(asked.Expire(blames: true, now));
        Assert.All([Ids.Of(0), Ids.Of(1)], neighbour => Assert.Equal(areBlamed ? 2.0 / 3 : 1, _scores.Of(neighbour, now), 3));
    }

    [Theory]
    [InlineData(1, 900, true)]
    [InlineData(1, 1100, true)]
    [InlineData(5, 400, true)]
    [InlineData(5, 600, false)]
    public void Others_should_be_asked_sooner_for_a_message_that_is_overdue(int ageSeconds, int waitedMillis, bool mustWait)
    {
        var asked = new PendingFetches(TimeSpan.FromSeconds(1), _scores);
        var now = Instant.Zero + TimeSpan.FromSeconds(10);
        asked.Add(Stream, 1, now + TimeSpan.FromSeconds(-ageSeconds), now, Neighbour);

        now += TimeSpan.FromMilliseconds(waitedMillis);
        Assert.Equal(mustWait, asked.MustWait(Stream, 1, Ids.Of(2), now));
        Assert.True(asked.MustWait(Stream, 1, Neighbour, now));

        asked.Add(Stream, 1, now, now, Ids.Of(2));
        Assert.True(asked.MustWait(Stream, 1, Ids.Of(3), now + TimeSpan.FromMilliseconds(waitedMillis)));
    }

    [Fact]
    public void A_neighbour_that_has_promised_nothing_should_keep_its_score()
    {
        var asked = new PendingFetches(TimeSpan.FromSeconds(1), _scores);
        asked.Add(Stream, 1, Instant.Zero, Instant.Zero);

        Assert.True(asked.Expire(blames: true, asked.NextDeadline));
        Assert.Equal(0, _scores.Count);
    }
}
