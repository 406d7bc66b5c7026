using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Tests.Status;

public sealed class TraceTreeTests
{
    /// <summary>The origin is in one half of the ids, and all others are in the subtree of the other half.</summary>
    private const ulong Origin = 0, First = 0x8UL << 60, Second = 0xAUL << 60, Third = 0xCUL << 60;
    private const int Half = 255;

    [Fact]
    public void A_dead_delegate_its_substitute_and_a_repaired_peer_should_be_told_apart()
    {
        var hops = Walk(
            sentTo: [First], Report(Second, from: Origin, ms: 30), Report(Third, from: Second, ms: 90) with { IsRepair = true });

        Assert.Equal([HopKind.Origin, HopKind.Silent, HopKind.Failover, HopKind.Repair], hops.Select(hop => hop.Kind));
        Assert.Equal([0, 30, 90], hops[^1].Path().Select(hop => hop.Ms));
    }

    [Fact]
    public void A_leaf_whose_id_is_in_a_dead_delegate_s_subtree_should_not_count_as_its_substitute()
    {
        var hops = Walk(sentTo: [First], Report(Second, from: Origin, ms: 30) with { Arrival = new TracedCopy(Origin, Height: 0) });

        Assert.Equal(HopKind.Forwarded, hops[^1].Kind);
    }

    [Fact]
    public void A_peer_that_reports_only_its_hops_should_stand_between_its_sender_and_its_receivers()
    {
        var hops = Walk(sentTo: [First], new HopReport(First, "old") { Hops = 1, AnswerMs = 80 }, Report(Second, from: First, ms: 20));

        Assert.Equal(
            [(Origin, 0, false), (First, 40, true), (Second, 20, false)],
            hops[^1].Path().Select(hop => (hop.Peer, hop.Ms!.Value, hop.IsEstimate)));
    }

    [Theory]
    [InlineData(-60_000)]
    [InlineData(5)]
    [InlineData(60_000)]
    public void An_impossible_time_should_become_an_estimate(int byClock)
    {
        var hops = Walk(sentTo: [First], Report(First, from: Origin, ms: 10), Report(Second, from: First, byClock));

        Assert.Equal((55, true), (hops[^1].Ms, hops[^1].IsEstimate));
    }

    [Fact]
    public void Any_reports_should_give_a_bounded_forest_with_each_reporter_once()
    {
        var random = new Random(1);
        for (var run = 0; run < 300; run++)
        {
            var reports = Enumerable.Range(0, random.Next(30)).Select(_ => Report(AnyPeer(), AnyPeer(), ms: 0) with
            {
                AtMicros = random.NextInt64(long.MinValue, long.MaxValue),
                Sent = [.. Enumerable.Range(0, random.Next(100)).Select(_ => new TracedCopy((ulong)random.Next(2000), random.Next(257)))],
            }).ToArray();

            var hops = Walk(sentTo: [AnyPeer()], reports);

            var order = hops.Index().ToDictionary(each => each.Item.Peer, each => each.Index);
            Assert.Equal(0, order[Origin]);
            Assert.All(reports, report => Assert.InRange(hops[order[report.Peer]].Ms!.Value, 0, 100));
            Assert.All(hops, hop => Assert.True(hop.Parent is null || order[hop.Parent.Peer] < order[hop.Peer]));
            Assert.InRange(hops.Count(hop => hop.Kind == HopKind.Silent), 0, 2 * StatusQuestion.MaxAnswers);
        }

        ulong AnyPeer() => (ulong)random.Next(20);
    }

    [Fact]
    public void A_sample_should_be_one_range_of_ids_and_the_peers_that_forward_to_it()
    {
        var quarter = new TraceQuestion(StatusQuestion.To(number: Third + 7, networkSize: 3 * StatusQuestion.MaxAnswers));

        Assert.True(quarter.IsFor(new HopReport(Third, "inside")));
        Assert.True(quarter.IsFor(new HopReport(First, "its delegate") { Arrival = new TracedCopy(Origin, Half) }));
        Assert.True(quarter.IsFor(new HopReport(Origin, "its supernode") { Sent = [new TracedCopy(Third, Height: 0)] }));
        Assert.False(quarter.IsFor(new HopReport(Second, "beside") { Arrival = new TracedCopy(First, Half - 1) }));
    }

    private static HopReport Report(ulong peer, ulong from, int ms) =>
        new(peer, "peer") { Arrival = new TracedCopy(from, Half), AtMicros = 1000L * ms, AnswerMs = 100 };

    private static List<TraceHop> Walk(ulong[] sentTo, params HopReport[] reports)
    {
        var origin = new HopReport(Origin, "origin") { AtMicros = 0, Sent = [.. sentTo.Select(peer => new TracedCopy(peer, Half))] };
        return new TraceTree(origin, reports, expectsReport: _ => true).Walk();
    }
}
