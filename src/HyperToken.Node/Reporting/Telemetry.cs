using Akka.Event;
using HyperToken.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace HyperToken.Node.Reporting;

/// <summary>Exports a peer's metrics and traces, if the standard OpenTelemetry environment variables name a collector.</summary>
internal sealed class Telemetry : IAsyncDisposable
{
    private const string RuntimeMeter = "System.Runtime";

    /// <summary>Samples 1 % of the broadcasts, unless the operator configures a sampler.</summary>
    private const double DefaultSamplingRatio = 0.01;

    /// <summary>How long shutdown waits for the collector. Supervisors kill a process that takes ten seconds to stop.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(3);

    private readonly IDisposable[] _running;

    private Telemetry(params IDisposable[] running) => _running = running;

    /// <summary>Starts exporting, if a collector is configured.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="name">The name of this process.</param>
    public static async Task<Telemetry> StartAsync(HyperTokenPeer peer, string name)
    {
        var variables = new TelemetryVariables(Environment.GetEnvironmentVariable);
        var log = Logging.GetLogger(peer.Extension.System, "OpenTelemetry");
        foreach (var warning in variables.Warnings)
            log.Warning("{0}", warning);
        if (!variables.SendsMetrics && !variables.SendsTraces)
            return new Telemetry();

        foreach (var (variable, value) in variables.Corrected)
            Environment.SetEnvironmentVariable(variable, value);

        var failures = new ExportFailureListener(log);
        var peerMetrics = await PeerMetrics.StartAsync(peer);
        var services = Configure(name, variables.HasSampler).BuildServiceProvider();

        // A provider starts exporting when it is first resolved.
        if (variables.SendsMetrics)
            services.GetRequiredService<MeterProvider>();
        if (variables.SendsTraces)
            services.GetRequiredService<TracerProvider>();

        return new Telemetry(services, peerMetrics, failures);
    }

    /// <summary>Flushes pending telemetry. Call this after the peer has left its network, because a collector may hang.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.Run(() => Array.ForEach(_running, running => running.Dispose())).WaitAsync(FlushTimeout);
        }
        catch (TimeoutException)
        {
            Console.Error.WriteLine(
                $"hypertoken: the collector did not take the last metrics and traces within {FlushTimeout.TotalSeconds} s.");
        }
    }

    private static IServiceCollection Configure(string name, bool hasSampler)
    {
        // The operator's variables override our description of the service.
        var sdk = new Builder(new ServiceCollection())
            .ConfigureResource(resource =>
                resource.AddService("hypertoken", serviceVersion: VersionInfo.ProductVersion, serviceInstanceId: name)
                    .AddEnvironmentVariableDetector())
            .WithMetrics(metrics => metrics.AddMeter(PeerMetrics.MeterName, RuntimeMeter))
            .WithTracing(traces => traces.AddSource(PeerMetrics.MeterName));
        if (!hasSampler)
            sdk.WithTracing(traces => traces.SetSampler(new TraceIdRatioBasedSampler(DefaultSamplingRatio)));

        // Unlike AddOtlpExporter, this also reads the variables specific to metrics or traces.
        return sdk.UseOtlpExporter().Services;
    }

    private sealed record Builder(IServiceCollection Services) : IOpenTelemetryBuilder;
}
