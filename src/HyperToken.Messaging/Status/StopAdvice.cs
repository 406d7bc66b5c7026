using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Status;

/// <summary>Tells an operator whether any one node of a network may be stopped now, and which hand-overs are under way.</summary>
/// <param name="IsSafe">Whether all nodes that keep something respond, everything has a second copy, and no copy is under way.</param>
/// <param name="Summary">The same in one line, with the reason.</param>
/// <param name="Notes">A line for each node that drains, has copies to wait for, or may lack some of its share.</param>
internal sealed record StopAdvice(bool IsSafe, string Summary, IReadOnlyList<string> Notes)
{
    /// <summary>A clause that names the silent members and relays, or null.</summary>
    public string? Silence { get; init; }

    /// <param name="answers">The nodes that have answered, including the one that has asked.</param>
    /// <param name="isSample">Whether only some nodes were asked.</param>
    public static StopAdvice Of(IReadOnlyDictionary<PeerId, NodeStatus> answers, bool isSample)
    {
        NodeStatus[] nodes = [.. answers.Values.OrderBy(node => node.Name, StringComparer.Ordinal)];
        var silence = LifeCycleText.OfSilence(SilentPartners(answers, isSample).Select(partner => partner.Name));
        var hazard = silence ?? nodes.Select(HazardOf).FirstOrDefault(each => each is not null);
        var summary = hazard is null
            ? $"any one node may be stopped now{LimitOf(nodes, isSample)}"
            : $"not every node may be stopped now: {hazard}";
        var notes = nodes.Select(node => NoteOf(node, silence)).OfType<string>().Concat(nodes.SelectMany(DoubtsOf));
        return new StopAdvice(hazard is null, summary, [.. notes.Order(StringComparer.Ordinal)]) { Silence = silence };
    }

    /// <summary>A partner that has just stalled or crashed is known only by its missing answer.</summary>
    private static IEnumerable<Partner> SilentPartners(IReadOnlyDictionary<PeerId, NodeStatus> answers, bool isSample)
    {
        var answered = answers.Keys.Select(id => id.Prefix).ToHashSet();
        return answers.Values.SelectMany(node => node.LifeCycle?.Partners ?? [])
            .Where(partner => partner.IsSilent || (!isSample && !answered.Contains(partner.Prefix)));
    }

    private static string? HazardOf(NodeStatus node) => node.LifeCycle?.StopHazard is { } hazard ? $"{node.Name} {hazard}" : null;

    private static string LimitOf(NodeStatus[] nodes, bool isSample) => isSample ? ", as far as those that were asked know"
        : nodes.Any(node => node.LifeCycle is null) ? ", as far as nodes up to version 0.2.0-alpha.0.1262 can tell"
        : "";

    private static IEnumerable<string> DoubtsOf(NodeStatus node) =>
        node.LifeCycle?.Doubts.Select(doubt => $"in doubt: {node.Name}. {doubt}") ?? [];

    private static string? NoteOf(NodeStatus node, string? silence) => node.LifeCycle switch
    {
        { Stage: LifeStage.Drained } report => (silence ?? report.NeededBecause) is { } cause
            ? $"drained: {node.Name} has handed everything over, but should keep running, because {cause}"
            : $"drained: {node.Name} may be stopped, and its disk deleted",
        { Failure: { } failure } => $"draining: {node.Name} has failed, because {failure}",
        { Stage: LifeStage.Draining } report => $"draining: {node.Name}, {LifeCycleText.OfCopying(report.Holdings)}",
        { Stage: LifeStage.CatchingUp } report => $"catching up: {node.Name}, {LifeCycleText.OfCopying(report.Holdings)}",
        { } report when report.Holdings.Any(each => each.Missing > 0) =>
            $"missing copies: {node.Name}, {LifeCycleText.OfCopying(report.Holdings)}",
        _ => null,
    };
}
