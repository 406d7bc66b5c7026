using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Leaves;

public sealed class AnnouncementsTests
{
    private const int Messages = 30;
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Peak = TimeSpan.FromSeconds(4);
    private readonly RecordingOutput _output = new();
    private readonly MessageMemory _memory = new(new RepairSettings());
    private readonly Congestion _congestion;
    private readonly Announcements _announcements;
    private readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Ids.Of(9), []))
    {
        Role = new RoleSnapshot(PeerRole.Leaf, [Ids.Peer(2), Ids.Peer(1), Ids.Peer(0)], [], []),
    };

    private Instant _now;

    public AnnouncementsTests()
    {
        _congestion = new Congestion(_memory, new RandomSource(0));
        _announcements = new Announcements(new SupernodeSettings { AnnouncementWait = Wait }, _memory, _congestion, new PeerCounters());
    }

    private Turn Turn => new(_neighbours, _now, _output);

    [Fact]
    public void Where_everybody_is_slow_a_message_should_not_be_asked_for_again_and_again()
    {
        for (var sequence = 1; sequence <= Messages; sequence++)
            Come(sequence, after: TimeSpan.FromSeconds(1.8));

        Assert.InRange(_output.TakeSent<WantFrame>().Count, 1, Messages / 3);
    }

    [Fact]
    public void A_missing_message_should_be_asked_for_soon_again_once_others_are_quick()
    {
        Come(1, after: TimeSpan.FromSeconds(1.8));
        for (var sequence = 2; sequence <= Messages; sequence++)
            Come(sequence, after: TimeSpan.FromMilliseconds(10));

        _output.TakeSent<WantFrame>();
        _announcements.OnHave(Ids.Peer(1), Message(Messages + 1).Id, Turn);
        Pass(2 * Wait);

        Assert.Single(_output.TakeSent<WantFrame>());
    }

    [Fact]
    public void Standbys_that_announced_a_message_should_be_asked_in_turn()
    {
        foreach (var standby in Ids.Peers(3))
            _announcements.OnHave(standby, Message(1).Id, Turn);

        Pass(TimeSpan.FromMinutes(1));

        var asked = _output.TakeSent<WantFrame>().Select(sent => sent.To.Id);
        Assert.Equal([Ids.Of(0), Ids.Of(1), Ids.Of(2), Ids.Of(0), Ids.Of(1), Ids.Of(2)], asked);
        Assert.Equal(0, _announcements.Count);
    }

    [Fact]
    public void On_full_lines_a_leaf_should_wait_long_for_its_primary_and_briefly_for_a_requested_message()
    {
        ReportFullLines();
        _announcements.OnHave(Ids.Peer(1), Message(1).Id, Turn);

        Pass(7 * Peak);
        Assert.Empty(_output.TakeSent<WantFrame>());
        Pass(2 * Peak);
        Assert.Single(_output.TakeSent<WantFrame>());
        Pass(2 * Peak);
        Assert.Single(_output.TakeSent<WantFrame>());
    }

    [Fact]
    public void On_full_lines_a_leaf_should_not_wait_long_for_a_message_that_its_new_primary_has_announced()
    {
        ReportFullLines();
        _announcements.OnHave(Ids.Peer(2), Message(1).Id, Turn);

        Pass(Peak);
        Assert.Empty(_output.TakeSent<WantFrame>());
        Pass(2 * Peak);
        Assert.Single(_output.TakeSent<WantFrame>());
    }

    private static EnvelopeBody Message(int sequence) => new(Ids.Of(9), 1, (ulong)sequence, 0, "line", new byte[1]);

    /// <summary>A standby announces a message, and the primary sends it some time later.</summary>
    private void Come(int sequence, TimeSpan after)
    {
        var id = Message(sequence).Id;
        _announcements.OnHave(Ids.Peer(1), id, Turn);
        Pass(after);
        _announcements.OnPayload(Ids.Peer(2), id, length: 256, _now);
        Pass(TimeSpan.FromSeconds(5));
    }

    private void ReportFullLines()
    {
        foreach (var supernode in _neighbours.Role!.Supernodes)
            _congestion.OnReport(supernode, new QueueReport(Peak, Peak), Turn);
    }

    private void Pass(TimeSpan span)
    {
        var end = _now + span;
        while (_announcements.NextDeadline <= end)
        {
            _now = _announcements.NextDeadline;
            _announcements.Advance(Turn);
        }

        _now = end;
    }
}
