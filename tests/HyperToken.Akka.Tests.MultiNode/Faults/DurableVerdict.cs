using HyperToken.MultiNode.Service;

namespace HyperToken.MultiNode.Faults;

/// <summary>Judges the reports of a durable topic. It knows no excuses.</summary>
/// <param name="reports">The reports of all processes, in the order of their times.</param>
/// <param name="nodes">The nodes that remain at the end.</param>
internal sealed class DurableVerdict(Report[] reports, string[] nodes)
{
    private readonly ILookup<string, Report> _byKind = reports.ToLookup(report => report.Kind);

    public IEnumerable<string> Losses => nodes.SelectMany(LossesOf).Concat(LossesOf("the group", "member", _ => true));

    public IEnumerable<string> Gaps => _byKind["named-gap"].Concat(_byKind["member-gap"]).Take(3).Select(gap => $"A gap: {gap}");

    public IEnumerable<string> UnmarkedDuplicates => _byKind["member"].Select(each => $"the group got {each.Text}")
        .Concat(_byKind["named"].Select(each => $"{each.Node} got {each.Text}"))
        .CountBy(delivery => delivery).Where(each => each.Value > 1).Take(3).Select(each => $"Unmarked: {each.Key} {each.Value} times");

    public override string ToString() =>
        $"{Count("started")} processes, {Count("accepted")} messages accepted and {Count("refused")} refused, "
        + $"{Count("named") + Count("member")} unmarked and {Count("named-marked") + Count("member-marked")} marked deliveries";

    private int Count(string kind) => _byKind[kind].Count();

    private IEnumerable<string> LossesOf(string node) => LossesOf($"the subscription of {node}", "named", each => each.Node == node);

    /// <summary>Messages from before a subscription's first start are not owed to it, because all others may have confirmed them.</summary>
    private IEnumerable<string> LossesOf(string subscription, string kind, Func<Report, bool> isOwn)
    {
        var begunAt = _byKind["begun"].Where(isOwn).First(each => each.Text == kind).At;
        var lost = _byKind["publishes"].Where(each => each.At > begunAt).Select(each => each.Text)
            .Intersect(_byKind["accepted"].Select(each => each.Text))
            .Except(_byKind[kind].Concat(_byKind[$"{kind}-marked"]).Where(isOwn).Select(each => each.Text)).ToArray();
        return lost.Length == 0 ? [] : [$"Lost: {subscription} lacks {lost.Length} accepted messages, from {lost[0]} to {lost[^1]}"];
    }
}
