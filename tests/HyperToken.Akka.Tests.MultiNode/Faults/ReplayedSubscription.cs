using HyperToken.MultiNode.Service;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;

namespace HyperToken.MultiNode.Faults;

/// <summary>Tells the checker of one subscription what its reports leave open: when it has begun, and which messages a gap means.</summary>
/// <param name="checker">The checker.</param>
/// <param name="delivered">All messages that the subscription gets, sooner or later.</param>
internal sealed class ReplayedSubscription(SubscriptionChecker checker, IEnumerable<Number> delivered)
{
    private readonly HashSet<(string Process, ulong Number)> _delivered =
        [.. delivered.Select(number => ($"{number.Node}-{number.Life}", (ulong)number.Value))];

    private readonly HashSet<ProcessHistory> _begun = [];
    private readonly Dictionary<ProcessHistory, ulong> _positions = [];

    public SubscriptionChecker Checker => checker;

    /// <summary>Only the first call for each process counts.</summary>
    public void OnBegun(ProcessHistory process, Instant since, Instant at)
    {
        if (_begun.Add(process))
            checker.OnBegun(process, since, at);
    }

    public void OnStartedWithoutCursor(ProcessHistory process, Instant at, bool hasWarned)
    {
        _positions.Clear();
        checker.OnStartedWithoutCursor(process, at, hasWarned);
    }

    public void OnReceived(ProcessHistory process, MessageHistory message, bool isMarked, Instant at)
    {
        _positions[message.Publisher] = Math.Max(_positions.GetValueOrDefault(message.Publisher), message.Number);
        checker.OnReceived(process, message, isMarked, at);
    }

    /// <summary>
    /// A <see cref="SubscriptionGap"/> has no position, but the checker needs one to find a false gap. So a gap counts as beginning after
    /// the latest message of its publisher, if none of that range is ever delivered.
    /// </summary>
    public void OnGap(ProcessHistory process, ReportedGap gap, Instant at)
    {
        if (gap is { Publisher: { } publisher, Count: { } count } && _positions.TryGetValue(publisher, out var position)
            && !_delivered.Any(each => each.Number > position && each.Number <= position + (ulong)count && each.Process == $"{publisher}"))
        {
            (gap, _positions[publisher]) = (gap with { FirstSequence = position + 1 }, position + (ulong)count);
        }

        checker.OnGap(process, gap, at);
    }
}
