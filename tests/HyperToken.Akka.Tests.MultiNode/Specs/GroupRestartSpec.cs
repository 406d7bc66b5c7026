using System.Diagnostics;
using HyperToken.MultiNode.Service;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// Five nodes are the members of a group. They restart one by one, and then two are killed, while 200 messages a second are
/// published. Each message is handled, and each repetition is marked.
/// </summary>
internal sealed class GroupRestartSpec(string logs, TextWriter output) : ServiceSpec(logs, output, nodes: 5)
{
    private const string Settings = $$"""
        {{ServiceProgram.InGroup}} = on
        hypertoken.topics.selective = [">"]
        """;

    private const int PerSecond = 200;

    private readonly Stopwatch _publishing = new();
    private int _publisher;
    private int _published;

    protected override async Task OperateAsync()
    {
        await StartAllAsync(_ => Settings);
        _publishing.Start();
        foreach (var node in Nodes)
        {
            // The oldest node dispatches, so each step hands the group over.
            _publisher = (_publisher + 1) % Nodes.Count;
            node.Stop();
            await UntilAsync($"{node} has stopped", () => node.HasEnded);
            await RestartAsync(node);
        }

        await CheckAsync("restarted node by node");
        _publisher = 1;
        await RestartAsync(Nodes[2]);
        await RestartAsync(Nodes[0]);
        await CheckAsync("a member and the dispatcher killed and started again");
    }

    protected override void OnTick()
    {
        if (Nodes.FirstOrDefault(node => node.Gaps.Count > 0) is { } lacking)
            Assert.Fail($"{lacking} has got {lacking.Gaps[0]}.");

        var due = (int)(_publishing.Elapsed.TotalSeconds * PerSecond);
        if (due > _published)
            Nodes[_publisher].Publish(due - _published);

        _published = due;
    }

    private async Task RestartAsync(ServiceNode node)
    {
        await node.KillAsync();
        node.Start(seedNodes: Nodes.Except([node]), Settings);
        await UntilAsync($"{node} is ready", () => node.IsReady);
        var before = node.AsMember.Count;
        await UntilAsync($"{node} takes its share", () => node.AsMember.Count > before);
    }

    private async Task CheckAsync(string step)
    {
        var accepted = Nodes.SelectMany(node => node.Accepted).ToHashSet();
        foreach (var node in Nodes)
            node.Accepted.Clear();

        await UntilAsync(
            "each message is handled", () => accepted.IsSubsetOf(Nodes.SelectMany(node => node.AsMember).Select(each => each.Number)));
        var handled = Nodes.SelectMany(node => node.AsMember).Where(each => accepted.Contains(each.Number)).ToArray();
        Print($"""
            {step}. Of {accepted.Count} messages none is missing. Repeated: {handled.Length - accepted.Count}, marked: {handled.Count(each => each.IsMarked)}.
              The nodes handled {PerNode(node => node.AsMember.Count(each => accepted.Contains(each.Number)))}.
            """);
        Assert.DoesNotContain(handled.Where(each => !each.IsMarked).CountBy(each => each.Number), each => each.Value > 1);
    }
}
