using HyperToken.Messaging.Status;
using HyperToken.Operations;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Tests.Inspection;

public sealed class DurableTopicViewTests
{
    private static readonly DurableTopicReport Other = new("orders") { IsActive = true, Replicas = ["b", "c"], KeepBytes = 100 };
    private static readonly DurableTopicReport Replica = Other with { IsReplica = true };

    [Fact]
    public void The_figures_should_be_the_worst_that_a_replica_reports()
    {
        var view = Merge(
            Other with { Bytes = 99 },
            Replica with { Bytes = 50, Unconfirmed = 7, MissingCopies = 1 },
            Replica with { Bytes = 8, KeepBytes = 10, Unconfirmed = 6, MissingCopies = 2, OldestUnconfirmed = TimeSpan.FromSeconds(3) });

        Assert.Equal([8, 10, 7, 3000, 2], [view.Bytes, view.KeepBytes, view.Unconfirmed, view.OldestUnconfirmedMs, view.MissingCopies]);
        Assert.Equal(["b", "c"], view.Replicas);
        Assert.Equal("durable", view.State);
        Assert.Empty(view.Notes());
    }

    [Fact]
    public void A_backlog_should_be_unknown_without_a_replica() => Assert.Null(Merge(Other).Unconfirmed);

    [Fact]
    public void A_full_topic_should_have_the_cause_that_a_replica_gives() => AssertNote(
        "full", "full on a, c, because billing lags.",
        Other with { FullBecause = "its replicas take no more copies" }, Replica, Replica with { FullBecause = "billing lags" });

    [Theory]
    [InlineData(false, "broadcast", "on d. Until all members have it")]
    [InlineData(true, "durable", "on d. It stops being durable when no member has it")]
    public void A_member_without_the_declaration_should_be_named_once(bool isActive, string state, string note)
    {
        var report = Other with { IsActive = isActive, NotDeclaredBy = ["d"] };
        AssertNote(state, note, report, report);
    }

    [Fact]
    public void A_conflict_should_name_the_minority() =>
        AssertNote("durable", "pattern on a.", Replica with { ConflictsWith = ["b", "c"] }, Replica with { ConflictsWith = ["a"] });

    [Fact]
    public void A_single_member_should_say_that_it_keeps_one_copy() => AssertNote("alone", "single copy", Replica with { IsAlone = true });

    [Fact]
    public void A_single_member_that_needs_two_copies_should_say_only_that_it_refuses() =>
        AssertNote("alone", "refuses all messages", Replica with { IsAlone = true, RefusesBecause = "it needs 2 copies" });

    [Fact]
    public void An_answer_should_list_the_topics_of_a_replica_and_a_few_others_the_troubled_first()
    {
        var full = Other with { FullBecause = "cause", NotDeclaredBy = [.. Enumerable.Repeat("node", 99)] };
        var sent = Send([.. Enumerable.Repeat(Other, 50), full, .. Enumerable.Repeat(Replica, 30)]);

        Assert.Equal(30 + DurableTopicStatus.MaxForeignTopics, sent.Count);
        Assert.Equal(DurableTopicStatus.MaxNames, sent[30].NotDeclaredBy.Count);
    }

    private static void AssertNote(string state, string note, params DurableTopicReport[] reports)
    {
        var view = Merge(reports);
        Assert.Equal(state, view.State);
        Assert.Contains(note, Assert.Single(view.Notes()));
    }

    /// <summary>Merges the answers of the nodes a, b and c.</summary>
    private static DurableTopicView Merge(params DurableTopicReport[] reports) =>
        Assert.Single(DurableTopicView.Merge(reports.Zip("abc", (report, node) => ($"{node}", Send(report))))!);

    private static IReadOnlyList<DurableTopicReport> Send(params DurableTopicReport[] reports)
    {
        var payload = new NodeStatus("node", "1", "leaf") { DurableTopics = reports }.ToPayload(question: 1);
        var message = new EnvelopeBody(PeerId.Derive(1, 1), 1, 1, 0, StatusQuestion.MessageType, payload);
        return NodeStatus.TryRead(message, out _)!.DurableTopics;
    }
}
