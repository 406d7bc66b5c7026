using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Counts the peers reached through this peer, for an acknowledged broadcast: one whose origin wants that number. The parent is the contact
/// that sent the message here and waits for the count.
/// </summary>
internal sealed class ReachTally
{
    /// <summary>Creates the tally of a peer that serves (forwards to) a subtree for its parent; see <see cref="Subtree.Height"/>.</summary>
    public ReachTally(Contact parent, int height)
    {
        Parent = parent;
        Height = (ushort)height;
        Deadline = Instant.Never;
    }

    /// <summary>Creates the tally at the origin, which is reported at the deadline even if it is incomplete.</summary>
    public ReachTally(Instant deadline)
    {
        Height = PeerId.Bits;
        Deadline = deadline;
    }

    public Instant Deadline { get; }

    public Contact? Parent { get; }

    public ushort Height { get; }

    /// <summary>Whether the result was reported.</summary>
    public bool IsReported { get; set; }

    /// <summary>Returns the message if it has a tally with this contact as parent and with this height, otherwise null.</summary>
    public static TreeMessage? Find(HeldMessage held, Contact contact, int height) =>
        held.ForwardingState is TreeMessage { Reach: { } reach } message && reach.Parent?.Id == contact.Id && reach.Height == height
            ? message
            : null;

    /// <summary>Returns the number that was reported to the parent, this peer included, or null if none was.</summary>
    public static uint? ReportedCount(TreeMessage message) => message.Reach is { IsReported: true } ? 1 + SumOf(message) : null;

    /// <summary>Returns the number of peers reached in all subtrees, plus this peer's leaves, which do not acknowledge.</summary>
    public static uint SumOf(TreeMessage message)
    {
        ulong sum = message.Held.LeavesReached;
        foreach (var subtree in message.Subtrees)
            sum += subtree.Reached;

        return (uint)Math.Min(int.MaxValue, sum);
    }
}

/// <summary>
/// Reports the results of acknowledged broadcasts. The origin reports to the application, when everything is served or the time
/// limit is reached. All other peers report to the peer that gave them their subtree.
/// </summary>
internal sealed class ReachReports
{
    private List<TreeMessage>? _own;

    /// <summary>The earliest deadline of this peer's own messages.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Starts counting for a message that this peer has published.</summary>
    public void Begin(TreeMessage message, Instant deadline, IPeerOutput output)
    {
        message.Reach = new ReachTally(deadline);
        (_own ??= []).Add(message);
        NextDeadline = Instant.Min(NextDeadline, deadline);
        if (message.OpenSubtreeCount == 0)
            OnAllServed(message, output);
    }

    /// <summary>Reports the result of a message whose subtrees are all served.</summary>
    public void OnAllServed(TreeMessage message, IPeerOutput output)
    {
        if (message.Reach is not { IsReported: false } reach)
            return;

        reach.IsReported = true;
        var sum = ReachTally.SumOf(message);
        if (reach.Parent is { } parent)
            output.Send(parent, new DoneFrame(message.Held.Id, reach.Height, 1 + sum));
        else
            Report(message, isComplete: true, output);
    }

    /// <summary>Reports incomplete results whose time limit is reached.</summary>
    public void Advance(Turn turn)
    {
        while (NextDeadline <= turn.Now)
        {
            var due = _own!.First(message => message.Reach!.Deadline == NextDeadline);
            due.Reach!.IsReported = true;
            Report(due, isComplete: false, turn.Output);
        }
    }

    private void Report(TreeMessage message, bool isComplete, IPeerOutput output)
    {
        _own!.Remove(message);
        NextDeadline = _own.Count == 0 ? Instant.Never : _own.Min(open => open.Reach!.Deadline);
        output.Signal(new ReachKnown(message.Held.WholeId, ReachTally.SumOf(message), isComplete));
    }
}
