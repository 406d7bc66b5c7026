using System.Diagnostics;
using HyperToken.Benchmarks.Cluster;
using HyperToken.Tests.Shared;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace HyperToken.Benchmarks.Log;

/// <summary>
/// NATS servers with a file-backed stream, and durable consumers that acknowledge each message. All other settings are defaults.
/// </summary>
internal sealed class JetStream : IDurableSystem
{
    private const string Name = "orders";

    private readonly List<Process> _servers = [];
    private readonly List<NatsJSContext> _clients = [];
    private readonly CancellationTokenSource _stop = new();

    public TimeSpan OtherCpuTime => _servers.Aggregate(TimeSpan.Zero, (sum, server) => sum + server.TotalProcessorTime);

    public static async Task<IDurableSystem> StartAsync(string program, string folder, int servers, DeliveryCount count)
    {
        var system = new JetStream();
        try
        {
            await system.ConnectAsync(system.StartServers(program, folder, servers), count);
            return system;
        }
        catch
        {
            await system.DisposeAsync();
            throw;
        }
    }

    public async Task PublishAsync(byte[] message) => (await _clients[0].PublishAsync(Name, message)).EnsureSuccess();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _stop.Dispose();
        foreach (var client in _clients)
            await client.Connection.DisposeAsync();

        foreach (var server in _servers)
        {
            server.Kill();
            await server.WaitForExitAsync();
            server.Dispose();
        }
    }

    /// <summary>Retries a call, because the servers respond only after they have elected a leader.</summary>
    private static async Task<T> WhenReadyAsync<T>(Func<ValueTask<T>> call)
    {
        for (var attempts = 30; ; attempts--)
        {
            try
            {
                return await call();
            }
            catch (NatsException) when (attempts > 0)
            {
                await Task.Delay(500);
            }
        }
    }

    /// <summary>Returns the client ports. Each server uses the next higher port for cluster traffic.</summary>
    private int[] StartServers(string program, string folder, int count)
    {
        int[] ports = [.. Enumerable.Range(0, count).Select(_ => Ports.FreeInARow(2))];
        var routes = string.Join(',', ports.Select(port => $"nats://127.0.0.1:{port + 1}"));
        foreach (var port in ports)
        {
            var store = Path.Combine(folder, $"{port}");
            string[] cluster = count == 1 ? [] : ["--cluster_name", Name, "--cluster", $"nats://127.0.0.1:{port + 1}", "--routes", routes];
            _servers.Add(Process.Start(
                program, ["-a", "127.0.0.1", "-p", $"{port}", "-n", $"n{port}", "-js", "-sd", store, "-l", $"{store}.log", .. cluster]));
        }

        return ports;
    }

    private async Task ConnectAsync(int[] ports, DeliveryCount count)
    {
        for (var i = 0; i < LogRun.Subscribers; i++)
            _clients.Add(new NatsJSContext(new NatsConnection(new NatsOpts { Url = $"nats://127.0.0.1:{ports[i % ports.Length]}" })));

        await WhenReadyAsync(() => _clients[0].CreateStreamAsync(
            new StreamConfig(Name, [Name]) { NumReplicas = ports.Length, Storage = StreamConfigStorage.File }));
        foreach (var (i, client) in _clients.Index())
            _ = ConsumeAsync(
                await WhenReadyAsync(() => client.CreateOrUpdateConsumerAsync(Name, new ConsumerConfig($"billing{i}"))), count);
    }

    private async Task ConsumeAsync(INatsJSConsumer consumer, DeliveryCount count)
    {
        await foreach (var message in consumer.ConsumeAsync<byte[]>(cancellationToken: _stop.Token))
        {
            count.OnReceived(message.Data!);
            await message.AckAsync();
        }
    }
}
