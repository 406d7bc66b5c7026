extern alias specs;

using System.Diagnostics;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using HyperToken.Messaging.Wire;
using Microsoft.Data.Sqlite;
using specs::HyperToken.MultiNode.Orders;
using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A service with durable orders, whose log files hang, fill up, fail, or return from the past.</summary>
[Trait("Run", "Nightly")]
public sealed class LogDiskTests : IAsyncLifetime
{
    private readonly HostedOrders _orders = new();
    private readonly List<IDisposable> _disks = [];

    [BadDiskFact]
    public async Task Billing_should_go_on_while_the_disk_of_the_dispatcher_hangs()
    {
        var nodes = _orders.Add("abc", hasFiles: true);
        var disks = nodes.ToDictionary(node => node, AddBadDisk);
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await _orders.BillAllAsync(nodes);
        foreach (var node in nodes)
            await _orders.UntilReportsAsync(node, "bills");

        var dispatcher = await FindDispatcherAsync(nodes);
        ServiceNode[] healthy = [.. nodes.Except([dispatcher])];
        disks[dispatcher].Begin(DiskFault.Hangs);
        await _orders.OrderAsync(healthy, each: 600);
        await _orders.BillAllAsync();

        await AdminMetrics.UntilDiskFailsAsync(_orders.AdminOf(dispatcher), _orders.FileOf(dispatcher));
        Assert.Contains(await ReadStatusOfAllAsync(healthy[0]), line => line.Contains(_orders.FileOf(dispatcher)));
        Assert.False(await _orders.IsReadyAsync(dispatcher));
        await _orders.OfferAsync([dispatcher], each: 1);
        Assert.Contains("has not responded", Assert.Single(_orders.Reported("refused")).Text);

        disks[dispatcher].End(DiskFault.Hangs);
        await _orders.OrderAsync(nodes, each: 100);
        await _orders.BillAllAsync();
        Assert.True(await _orders.IsReadyAsync(dispatcher));
    }

    [BadDiskFact]
    public async Task A_publish_call_and_a_stop_should_end_although_the_disk_hangs()
    {
        _orders.TopicOptions = "min-copies = 1";
        var nodes = _orders.Add("a", hasFiles: true);
        var disk = AddBadDisk(nodes[0]);
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await _orders.OrderAsync(nodes, each: 1);
        disk.Begin(DiskFault.Hangs);

        await _orders.OfferAsync(nodes, each: 1);
        await _orders.TerminateAsync(nodes);

        Assert.Contains("has not responded", Assert.Single(_orders.Reported("refused")).Text);
        Assert.Contains("keep that file", MixedService.LogOf(nodes[0]));
    }

    [BadDiskFact]
    public async Task A_flush_that_fails_in_the_background_should_be_logged()
    {
        _orders.TopicOptions = "min-copies = 1";
        var nodes = _orders.Add("a", hasFiles: true);
        var disk = AddBadDisk(nodes[0]);
        _orders.Settings = "hypertoken.log.sync = off";
        await _orders.StartAsync(nodes, seed: nodes[0]);
        disk.Begin(DiskFault.Fails);

        await _orders.OfferAsync(nodes, each: 5000);
        await _orders.UntilLogsAsync(nodes[0], "could not be flushed ahead of its checkpoint");
    }

    [SmallDiskFact]
    public async Task A_backlog_that_has_filled_all_disks_should_make_room_when_it_is_billed()
    {
        var nodes = _orders.Add("abc");
        foreach (var node in nodes)
        {
            _disks.Add(new SmallDisk(_orders.FileOf(node)));
            _orders.Settings = $"hypertoken {{ log.path = \"{_orders.FileOf(node)}/log.db\", publish.max-wait = 3 s }}";
            await _orders.StartAsync([node], seed: nodes[0]);
        }

        await _orders.HoldBillingAsync(nodes[0]);
        while (_orders.Reported("refused") is [])
            await _orders.OfferAsync(nodes, each: 50);

        await _orders.BillAllAsync(nodes);
        foreach (var node in nodes)
            await AdminMetrics.UntilDiskFailsAsync(_orders.AdminOf(node), _orders.FileOf(node), isFailing: false);

        // All 3,000 at once would be a backlog that is larger than a disk.
        for (var round = 0; round < 20; round++)
        {
            await UntilReplicasKnowAllIsBilledAsync(nodes[0]);
            await _orders.OrderAsync(nodes, each: 50);
            await _orders.BillAllAsync();
        }
    }

    [BadDiskFact]
    public async Task A_node_that_returns_after_days_should_have_no_order_billed_again()
    {
        var nodes = _orders.Add("abc", hasFiles: true);
        var staying = nodes[..2];
        var disks = Array.ConvertAll(staying, AddBadDisk);
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await _orders.OrderAsync(staying, each: 1000);
        await _orders.BillAllAsync(nodes[0]);
        await _orders.TerminateAsync(nodes[2]);

        await SkipDaysUntilStreamsAreRetiredAsync(staying, disks);

        await _orders.StartAsync(nodes[2..], seed: nodes[0]);
        await _orders.UntilLogsAsync(nodes[2], "have expired while its file was away");
        await _orders.OrderAsync(nodes, each: 1);
        await _orders.BillAllAsync(nodes);
        Assert.Equal(_orders.Reported("accepted").Count, _orders.Reported("billed").Count);
    }

    [UnixFact]
    public async Task Delete_should_say_that_the_backlog_stays_and_purge_should_drop_it()
    {
        var nodes = _orders.Add("abc", hasFiles: true);
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await _orders.HoldBillingAsync(nodes[0]);
        await _orders.OrderAsync(nodes, each: 600);

        var deleted = await CommandProcess.SucceedAsync("subscriptions", _orders.AdminOf(nodes[1]), "delete", "billing");
        var purged = await CommandProcess.SucceedAsync("subscriptions", _orders.AdminOf(nodes[1]), "purge", "orders", "--json");
        Assert.Contains(deleted, line => line.Contains("hypertoken subscriptions purge 'orders'"));
        Assert.Equal(1800, JsonDocument.Parse(string.Concat(purged)).RootElement.GetProperty("purged").GetInt32());

        _orders.Reported("accepted").Clear();
        await _orders.OrderAsync(nodes, each: 1);
        await _orders.BillAllAsync(nodes[0]);
        Assert.Equal(nodes.Length, _orders.Reported("billed").Count);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync()
    {
        _disks.ForEach(disk => disk.Dispose());
        return _orders.DisposeAsync().AsTask();
    }

    private BadDisk AddBadDisk(ServiceNode node)
    {
        var disk = new BadDisk();
        _disks.Add(disk);
        _orders.CommandPrefixes[node] = disk.CommandPrefix;
        return disk;
    }

    /// <summary>A status leaves out the nodes that respond late, as any node may on a busy machine.</summary>
    private async Task<string[]> ReadStatusOfAllAsync(ServiceNode asked)
    {
        string[] lines = [];
        await Poll.UntilAsync(HaveAllRespondedAsync, () => string.Join('\n', lines));
        return lines;

        async Task<bool> HaveAllRespondedAsync()
        {
            lines = (await CommandProcess.RunAsync("status", _orders.AdminOf(asked))).Lines;
            return lines is [var summary, ..] && summary.EndsWith("3 peers, in one piece", StringComparison.Ordinal);
        }
    }

    /// <summary>A replica learns of confirmations twice a second, and a fast machine fills these small disks in less time.</summary>
    private async Task UntilReplicasKnowAllIsBilledAsync(ServiceNode asked)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Poll.Timeout };
        JsonNode? network = null;
        await Poll.UntilAsync(IsAllConfirmedAsync, () => $"some orders are unconfirmed: {network}");

        async Task<bool> IsAllConfirmedAsync()
        {
            using var response = await http.GetAsync($"http://{_orders.AdminOf(asked)}/admin/network");
            if (response.StatusCode == HttpStatusCode.TooManyRequests)
                return false;

            // The node caches the status, so it may be older than the last orders.
            network = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
            var published = network["nodes"]!.AsArray().Sum(node => (long?)node!["publishedByTopic"]?[HostedProgram.Topic]);
            return published >= _orders.Reported("accepted").Count && (long?)network["durableTopics"]![0]!["unconfirmed"] == 0;
        }
    }

    private async Task<ServiceNode> FindDispatcherAsync(ServiceNode[] nodes)
    {
        var listed = string.Concat(await CommandProcess.SucceedAsync("subscriptions", _orders.AdminOf(nodes[0]), "--json"));
        return nodes.Single(node => listed.Contains(node.Address));
    }

    /// <summary>
    /// The messages expire after one jump, and their streams after a later one. The nodes need time to relink in between.
    /// </summary>
    private Task SkipDaysUntilStreamsAreRetiredAsync(ServiceNode[] nodes, BadDisk[] disks)
    {
        var sinceJump = Stopwatch.StartNew();
        return Poll.UntilAsync(AreRetired, () => "the streams have not expired");

        bool AreRetired()
        {
            if (sinceJump.Elapsed.TotalSeconds > 8)
            {
                Array.ForEach(disks, disk => disk.SkipDays(3));
                sinceJump.Restart();
            }

            return nodes.SelectMany(StreamsOf).All(stream => stream.Copy is null);
        }
    }

    private IEnumerable<StoredStream> StreamsOf(ServiceNode node)
    {
        using var file = new SqliteConnection($"Data Source={_orders.FileOf(node)};Mode=ReadOnly;Pooling=False");
        file.Open();
        using var query = new SqliteCommand("SELECT value FROM durable_streams", file);
        using var rows = query.ExecuteReader();
        while (rows.Read())
            yield return StoredStream.Parser.ParseFrom((byte[])rows[0]);
    }
}
