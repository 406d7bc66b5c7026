using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Status;

namespace HyperToken.Inspection;

/// <summary>Tells an operator whether any one node of a network may be stopped now, and which hand-overs are under way.</summary>
/// <param name="IsSafe">Whether everything has a second copy, and no copy is under way.</param>
/// <param name="Summary">The same in one line, with the reason.</param>
/// <param name="Notes">A line for each node that drains or has copies to wait for.</param>
internal sealed record StopAdvice(bool IsSafe, string Summary, IReadOnlyList<string> Notes)
{
    /// <param name="nodes">The nodes that have answered.</param>
    /// <param name="isSample">Whether only some nodes were asked.</param>
    public static StopAdvice Of(IReadOnlyList<NodeStatus> nodes, bool isSample)
    {
        var hazards = nodes.Where(node => HazardOf(node) is not null).OrderBy(node => node.Name, StringComparer.Ordinal).ToArray();
        var summary = hazards is [var first, ..]
            ? $"not every node may be stopped now: {first.Name} {HazardOf(first)}"
            : $"any one node may be stopped now{LimitOf(nodes, isSample)}";
        return new StopAdvice(hazards is [], summary, [.. nodes.Select(NoteOf).OfType<string>().Order(StringComparer.Ordinal)]);
    }

    /// <summary>An earlier release has no life cycle, but reports the missing copies of its durable topics.</summary>
    private static string? HazardOf(NodeStatus node) => node.LifeCycle is { } lifeCycle ? lifeCycle.StopHazard
        : node.DurableTopics.Any(topic => topic.MissingCopies > 0) ? "waits for copies of durable messages"
        : null;

    private static string LimitOf(IReadOnlyList<NodeStatus> nodes, bool isSample) => isSample ? ", as far as those that were asked know"
        : nodes.Any(node => node.LifeCycle is null) ? ", as far as nodes up to version 0.2.0-alpha.0.1262 can tell"
        : "";

    private static string? NoteOf(NodeStatus node) => node.LifeCycle switch
    {
        { Stage: LifeStage.Drained } => $"drained: {node.Name} may be stopped, and its disk deleted",
        { Failure: { } failure } => $"draining: {node.Name} has failed, because {failure}",
        { Stage: LifeStage.Draining } report => $"draining: {node.Name}, {LifeCycleText.OfCopying(report.Holdings)}",
        { Stage: LifeStage.CatchingUp } report => $"catching up: {node.Name}, {LifeCycleText.OfCopying(report.Holdings)}",
        { } report when report.Holdings.Any(each => each.Missing > 0) =>
            $"missing copies: {node.Name}, {LifeCycleText.OfCopying(report.Holdings)}",
        _ => null,
    };
}
