extern alias specs;

using Microsoft.Data.Sqlite;
using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A cluster of the last release without durable topics gets them, and goes back.</summary>
[Trait("Run", "Nightly")]
public sealed class ReleasedDurableTests : IAsyncLifetime
{
    private const string Declaration = $"hypertoken.topics.durable = [{ServiceProgram.Topic}]";
    private const string Shipping = $"{ParkingProgram.Group} = shipping";
    private const string Billing = $"{ParkingProgram.Group} = billing";

    private readonly MixedService _service = new();

    /// <summary>One group works all the time. The only worker of another is away, so its backlog spans all stages.</summary>
    [ReleasedFact]
    public async Task Backlogs_and_parked_messages_should_outlast_a_rolling_upgrade_and_a_rolling_declaration()
    {
        ServiceNode[] nodes = [.. "abc".Select(name => _service.Add($"{name}", hasFile: true))];
        var worker = _service.Add("worker", hasFile: true);
        foreach (var node in nodes)
            await _service.StartAsync(node, Libraries.BeforeDurableTopics, seed: nodes[0], Shipping);
        await _service.StartAsync(worker, Libraries.BeforeDurableTopics, seed: nodes[0], Billing);
        await _service.PublishAsync(nodes[0]);
        await _service.UntilAsync("both groups have parked", () => Unhandled(worker).Concat(Unhandled(nodes)).All(ParkingProgram.Parks));
        await _service.StopAsync(worker);

        await RestartEachAsync(nodes, Shipping);
        await RestartEachAsync(nodes, $"{Shipping}\n{Declaration}");
        await _service.UntilAsync("the topic is durable", () => nodes.All(node => CountDurableEntries(node) > 0));
        await _service.StartAsync(worker, Libraries.Today, seed: nodes[0], $"{Billing}\n{Declaration}");

        ServiceNode[] all = [.. nodes, worker];
        _service.OnTick = null;
        await _service.UntilAsync("every call is accepted", () => nodes.All(node => node.Accepted.Count == node.Ordered));
        await _service.UntilReceivedAsync(all);

        // A member that is not fixed yet may park a message again.
        _service.OnTick = () => Array.ForEach(all, node => node.RetryParked());
        await _service.UntilAsync("both groups have handled everything", () => !Unhandled(worker).Concat(Unhandled(nodes)).Any());
        Assert.Empty(RepeatedUnmarked(worker).Concat(RepeatedUnmarked(nodes)));
    }

    [ReleasedFact]
    public async Task The_release_should_use_a_file_with_durable_messages_and_leave_them_for_the_next_upgrade()
    {
        const string plain = $"{PlainProgram.IsChosen} = on\nhypertoken.log.keep-bytes = 1 MiB";
        var node = _service.Add("node", hasFile: true);
        await _service.StartAsync(node, Libraries.Today, seed: node, $"{plain}\n{Declaration}");
        await _service.PublishAsync(node);
        await _service.StopAsync(node);

        await _service.StartAsync(node, Libraries.BeforeDurableTopics, seed: node, plain);
        node.Publish(count: 40, length: 100_000);
        await _service.UntilAsync("the release has filled the file", () => node.Accepted.Count == node.Ordered);
        await _service.StopAsync(node);

        Assert.Equal(node.Accepted.Count(number => number.Life == 1), CountDurableEntries(node));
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
    private async Task RestartEachAsync(ServiceNode[] nodes, string settings)
    {
        foreach (var node in nodes)
        {
            var others = Array.FindAll(nodes, other => other != node);
            _service.OnTick = () => Array.ForEach(others, PublishUnlessBehind);
            await _service.StopAsync(node);
            await _service.StartAsync(node, Libraries.Today, seed: others[0], settings);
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
