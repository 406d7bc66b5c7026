using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace HyperToken.Node.Tests;

/// <summary>A peer with the usual variables of OpenTelemetry, and a collector that keeps what it gets.</summary>
[Trait("Category", "Slow")]
public sealed class TelemetryTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly HttpListener _collector = new();
    private readonly ConcurrentDictionary<string, string> _got = new();
    private readonly string _endpoint = $"http://127.0.0.1:{Ports.Free()}/";

    public TelemetryTests()
    {
        _collector.Prefixes.Add(_endpoint);
        _collector.Start();
        _ = CollectAsync();
    }

    public void Dispose() => _collector.Close();

    [Fact]
    public async Task Metrics_and_traces_should_reach_the_collector()
    {
        using var peer = await PublishAsync(("OTEL_RESOURCE_ATTRIBUTES", "deployment.environment=test"));

        await GotAsync("/v1/metrics", "hypertoken.broadcast.published", "north", "deployment.environment");
        await GotAsync("/v1/traces", "publish", "hypertoken.peer.id", "north");
    }

    [Fact]
    public async Task Metrics_and_traces_should_go_to_their_own_endpoints_also_without_a_scheme()
    {
        using var peer = await PublishAsync(
            ("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", $"{_endpoint}figures"),
            ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", $"{_endpoint["http://".Length..]}spans"));

        await GotAsync("/figures", "hypertoken.broadcast.published");
        await GotAsync("/spans", "publish");
        await peer.LogsAsync($"it is read as {_endpoint}spans");
    }

    [LinuxTheory]
    [InlineData("OTEL_TRACES_EXPORTER", "none", "/v1/metrics")]
    [InlineData("OTEL_METRICS_EXPORTER", "none", "/v1/traces")]
    [InlineData("OTEL_TRACES_SAMPLER", "parentbased_always_off", "/v1/metrics")]
    public async Task Disabled_telemetry_should_not_be_sent(string variable, string value, string other)
    {
        using var peer = await PublishAsync((variable, value));
        await GotAsync(other, "publish");
        await peer.SignalAsync("TERM");

        Assert.Equal(0, await peer.ExitAsync());
        Assert.Equal([other], _got.Keys);
    }

    [LinuxFact]
    public async Task A_collector_that_is_gone_should_be_logged()
    {
        _collector.Stop();
        using var peer = await PublishAsync();

        await peer.LogsAsync("refused");
    }

    [LinuxFact]
    public async Task A_relay_should_leave_before_it_waits_for_a_collector_that_hangs()
    {
        using var hanging = new TcpListener(IPAddress.Loopback, 0);
        hanging.Start();
        using var relay = NodeProcess.StartInShell(
            $"""OTEL_EXPORTER_OTLP_ENDPOINT=http://{hanging.LocalEndpoint} exec "$@" 2>&1""",
            "relay", "--listen", "127.0.0.1:0", "--json");
        await relay.ShowsAsync("ready");
        await relay.SignalAsync("TERM");

        Assert.Equal(0, await relay.ExitAsync());
        Assert.Matches("(?s)\"event\":\"left\".*the collector did not take the last metrics and traces", relay.Output);
    }

    /// <summary>Starts a peer that sends everything to the collector unless these variables say otherwise, and gives it a line.</summary>
    private async Task<NodeProcess> PublishAsync(params (string Name, string Value)[] variables)
    {
        var environment = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = _endpoint,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "200",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "200",
            ["OTEL_TRACES_SAMPLER"] = "always_on",
        };
        foreach (var (name, value) in variables)
            environment[name] = value;

        var peer = NodeProcess.StartWith(environment, "peer", "--listen", "127.0.0.1:0", "--name", "north");
        await peer.Input.WriteLineAsync("hello");
        await peer.ShowsAsync("listens at");
        return peer;
    }

    private async Task CollectAsync()
    {
        while (_collector.IsListening)
        {
            var request = await _collector.GetContextAsync();
            using var body = new StreamReader(request.Request.InputStream, Encoding.Latin1);
            var text = await body.ReadToEndAsync();
            _got.AddOrUpdate(request.Request.Url!.AbsolutePath, text, (_, before) => before + text);
            request.Response.Close();
        }
    }

    private async Task GotAsync(string path, params string[] words)
    {
        using var late = new CancellationTokenSource(WaitTimeout);
        while (!_got.TryGetValue(path, out var text) || !words.All(word => text.Contains(word, StringComparison.Ordinal)))
            await Task.Delay(TimeSpan.FromMilliseconds(50), late.Token);
    }
}
