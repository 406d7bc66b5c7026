using HyperToken.Messaging.Log;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

/// <summary>The ends of streams and the cursors of other members, whose tables a file of format 1 may lack.</summary>
public sealed class AddedTablesTests : LogFileTest
{
    private static readonly MemberCursorKey Member = new("node-2", "orders", "billing");
    private static readonly StreamHead Head = new(Alice, null, Last: 9, Second(1), Second(2), Second(3), FileCompleteUpTo: 4, false, false);

    [Fact]
    public void A_head_should_keep_its_latest_end()
    {
        foreach (var end in Enum.GetValues<StreamEnd>().Reverse())
        {
            using (var log = Open())
                log.Write(Nothing with { Heads = [Head with { End = end }] }, Second(1));

            using var next = Open();
            Assert.Equal([Head with { End = end }], next.ReadHeads());
        }
    }

    [Fact]
    public void Eviction_notes_should_be_added_to_a_file_without_their_table_and_stay_until_the_stream_is_forgotten()
    {
        Open().Dispose();
        Run("DROP TABLE eviction_notes");
        using (var log = Open())
        {
            Assert.Empty(log.ReadHeads());
            log.Write(Nothing with { Heads = [Head with { EvictionNotes = [7] }] }, Second(1));
            log.Write(Nothing with { Heads = [Head] }, Second(1));
        }

        using var next = Open();
        Assert.Equal([7], next.ReadHeads()[0].EvictionNotes);
        next.Write(Nothing with { Forgotten = [Alice], Heads = [Head] }, Second(1));
        Assert.Equal([Head], next.ReadHeads());
    }

    [Fact]
    public void An_end_should_not_count_if_only_the_head_was_moved_or_forgotten()
    {
        using (var log = Open())
        {
            var ended = Head with { End = StreamEnd.Complete };
            log.Write(Nothing with { Heads = [ended, ended with { Stream = Bob }] }, Second(1));
            using var sql = new Statements(log.Connection);
            var heads = new StreamHeadTable(sql, Warnings.Add);
            heads.Save(Head with { Last = 10 });
            heads.Remove(Bob);
        }

        using var next = Open();
        Assert.Equal([Head with { Last = 10 }], next.ReadHeads());
        Write(next);
        Assert.Equal(1, next.Connection.QueryInt64("SELECT count(*) FROM stream_ends"));
        Assert.Empty(Warnings);
    }

    [Fact]
    public void A_damaged_end_should_be_unknown_and_a_damaged_cursor_of_a_member_empty()
    {
        using var log = Open();
        log.Write(Saving(Member) with { Heads = [Head with { End = StreamEnd.Lost }] }, Second(1));
        Run("UPDATE stream_ends SET state = 3; UPDATE member_cursors SET cursor = x'08'");
        Assert.Equal([Head], log.ReadHeads());
        Assert.Equal([], log.ReadMemberCursor(Member)!);
        Assert.Equal(2, Warnings.Count);
    }

    [Fact]
    public void An_older_file_should_be_readable_without_room_and_get_the_tables_with_its_first_commit()
    {
        CreateOldFile();
        using (var log = Open())
        {
            log.Connection.Run("PRAGMA max_page_count = 1");
            Assert.ThrowsAny<IOException>(() => log.Write(Saving(Member), Second(9)));
            Assert.True(log.KnowsAllCursors);
            Assert.Null(log.ReadMemberCursor(Member));
            Assert.Equal([StreamEnd.Unknown, StreamEnd.Unknown], log.ReadHeads().Select(head => head.End));

            log.Connection.Run("PRAGMA max_page_count = 1000");
            log.Write(Saving(Member), Second(9));
        }

        using var next = Open();
        Assert.Equal([7], next.ReadMemberCursor(Member));
        Assert.Null(next.ReadMemberCursor(Member with { Node = "node-3" }));
        Assert.Equal([1, 2, 3], next.ReadCursor(Billing));
        Assert.Equal(1, next.Connection.QueryInt64("PRAGMA user_version"));
    }

    [Fact]
    public void One_cursor_of_a_member_too_many_should_push_out_the_oldest_of_them_and_be_remembered()
    {
        var keys = Enumerable.Range(0, MemberCursorTable.MaxCursors).Select(name => Member with { Name = $"{name}" }).ToArray();
        using (var created = Open())
        {
            Assert.False(created.KnowsAllCursors);
            created.Write(Saving(keys) with { Cursors = new Dictionary<SubscriptionKey, byte[]> { [Billing] = [1] } }, Second(9));
        }

        using (var log = Open())
        {
            log.Write(Saving(keys[0]), Second(2));
            Assert.True(log.KnowsAllCursors);
            log.Write(Saving(Member), Second(1));
            Assert.False(log.KnowsAllCursors);
            Assert.Contains("at most 10000 cursors of other members", Assert.Single(Warnings));
        }

        using var next = Open();
        Assert.False(next.KnowsAllCursors);
        Assert.Equal([keys[1]], keys.Where(key => next.ReadMemberCursor(key) is null));
        Assert.Equal([1], next.ReadCursor(Billing));
    }

    [Fact]
    public void A_file_whose_own_cursors_may_have_been_dropped_without_a_record_should_not_claim_to_know_all()
    {
        CreateOldFile();
        Run($"""
            WITH RECURSIVE names (n) AS (SELECT 3 UNION SELECT n + 1 FROM names WHERE n < {CursorTable.MaxCursors})
            INSERT INTO cursors SELECT '', n, 0, 0, x'' FROM names
            """);
        using var log = Open();
        Assert.False(log.KnowsAllCursors);
    }

    private static LogBatch Saving(params MemberCursorKey[] keys) =>
        Nothing with { MemberCursors = keys.ToDictionary(key => key, _ => new byte[] { 7 }) };
}
