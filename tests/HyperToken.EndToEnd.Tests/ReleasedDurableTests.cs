extern alias specs;

using Microsoft.Data.Sqlite;
using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A cluster of the latest release with a durable topic is updated one node at a time.</summary>
[Trait("Category", "Slow")]
public sealed class ReleasedDurableTests : IAsyncLifetime
{
    private const string Declaration = $"hypertoken.topics.durable = [{ServiceProgram.Topic}]";
    private const string Shipping = $"{ParkingProgram.Group} = shipping\n{Declaration}";
    private const string Billing = $"{ParkingProgram.Group} = billing\n{Declaration}";

    private readonly MixedService _service = new();

    /// <summary>One group works all the time. The only worker of another is away, so its backlog spans the whole update.</summary>
    [ReleasedFact]
    public async Task Backlogs_and_parked_messages_should_outlast_a_rolling_update()
    {
        ServiceNode[] nodes = [.. "abc".Select(name => _service.Add($"{name}", hasFile: true))];
        var worker = _service.Add("worker", hasFile: true);
        foreach (var node in nodes)
            await _service.StartAsync(node, Libraries.LatestRelease, seed: nodes[0], Shipping);
        await _service.StartAsync(worker, Libraries.LatestRelease, seed: nodes[0], Billing);
        await _service.PublishAsync(nodes[0]);
        await _service.UntilAsync("both groups have parked", () => Unhandled(worker).Concat(Unhandled(nodes)).All(ParkingProgram.Parks));
        await _service.StopAsync(worker);

        await RestartEachAsync(nodes, Shipping);
        await _service.UntilAsync("the topic is durable", () => nodes.All(node => CountDurableEntries(node) > 0));
        await _service.StartAsync(worker, Libraries.Today, seed: nodes[0], Billing);

        ServiceNode[] all = [.. nodes, worker];
        _service.OnTick = null;
        await _service.UntilAsync("every call is accepted", () => nodes.All(node => node.Accepted.Count == node.Ordered));
        await _service.UntilReceivedAsync(all);

        // A member that is not fixed yet may park a message again.
        _service.OnTick = () => Array.ForEach(all, node => node.RetryParked());
        await _service.UntilAsync("both groups have handled everything", () => !Unhandled(worker).Concat(Unhandled(nodes)).Any());
        Assert.Empty(RepeatedUnmarked(worker).Concat(RepeatedUnmarked(nodes)));
    }

    /// <summary>
    /// A released node cannot read today's JSON. It must keep such messages until it is updated, also more than it can park. The node that
    /// is updated last is the only member of a group, and the others have named subscriptions.
    /// </summary>
    [ReleasedTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Records_should_arrive_unchanged_through_a_rolling_update(bool hasFiles)
    {
        ServiceNode[] nodes = [.. "abc".Select(name => _service.Add($"{name}", hasFiles, isMember: name == 'c'))];
        var records = $"{RecordProgram.IsChosen} = on\nhypertoken.log.gap-timeout = 1 s";
        var declaration = hasFiles ? Declaration : $"hypertoken.topics.durable = [{{topic = {ServiceProgram.Topic}, in-memory = on}}]";
        foreach (var node in nodes)
            await _service.StartAsync(node, Libraries.LatestRelease, seed: nodes[0], $"{records}\n{Declaration}");

        await _service.PublishAsync(nodes[0]);
        await RestartEachAsync(nodes, $"{records}\n{declaration}", burstOfFirst: 1200);
        _service.OnTick = null;

        await _service.UntilAsync("every call is accepted", () => nodes.All(node => node.Accepted.Count == node.Ordered));
        await _service.UntilAsync(
            () => $"all is handled, but the nodes lack {string.Join(", ", nodes.Select(node => Unhandled(node).Count()))}",
            () => Task.FromResult(!nodes.Any(node => Unhandled(node).Any())));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _service.DisposeAsync().AsTask();

    private static IEnumerable<Number> RepeatedUnmarked(params ServiceNode[] group) => group.SelectMany(node => node.AsMember)
        .Where(each => !each.IsMarked).CountBy(each => each.Number).Where(each => each.Value > 1).Select(each => each.Key);

    /// <summary>A node awaits each call before it reads its next command, so on a busy machine the commands would pile up.</summary>
    private static void PublishUnlessBehind(ServiceNode node)
    {
        if (node.Ordered - node.Accepted.Count < MixedService.BatchSize)
            node.Publish(1);
    }

    private IEnumerable<Number> Unhandled(params ServiceNode[] group) =>
        _service.Accepted.Except(group.SelectMany(node => node.AsMember).Select(each => each.Number));

    /// <summary>Restarts one node after the other with today's libraries, while the others publish.</summary>
    private async Task RestartEachAsync(ServiceNode[] nodes, string settings, int burstOfFirst = 0)
    {
        foreach (var node in nodes)
        {
            var others = Array.FindAll(nodes, other => other != node);
            _service.OnTick = () => Array.ForEach(others, PublishUnlessBehind);
            await _service.StopAsync(node);
            await _service.StartAsync(node, Libraries.Today, seed: others[0], settings);
            if (node == nodes[0])
                node.Publish(burstOfFirst);

            await _service.PublishAsync(node);
        }
    }

    private long CountDurableEntries(ServiceNode node)
    {
        using var file = new SqliteConnection($"Data Source={_service.FileOf(node)};Mode=ReadOnly;Pooling=False");
        file.Open();
        using var exists = new SqliteCommand("SELECT 1 FROM sqlite_schema WHERE name = 'durable_entries'", file);
        using var count = new SqliteCommand("SELECT count(*) FROM durable_entries", file);
        return exists.ExecuteScalar() is null ? 0 : (long)count.ExecuteScalar()!;
    }
}
