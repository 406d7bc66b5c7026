using Akka.Event;
using HyperToken.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace HyperToken.Node.Reporting;

/// <summary>Sends the metrics and traces of a peer to a collector, if the usual variables of OpenTelemetry name one.</summary>
internal sealed class Telemetry : IAsyncDisposable
{
    private const string RuntimeMeter = "System.Runtime";

    /// <summary>Traces one broadcast of a hundred, unless the operator chooses another share.</summary>
    private const double DefaultShare = 0.01;

    /// <summary>How long the process waits at its end for a collector. Supervisors kill a process that takes ten seconds to stop.</summary>
    private static readonly TimeSpan LastExport = TimeSpan.FromSeconds(3);

    private readonly IDisposable[] _running;

    private Telemetry(params IDisposable[] running) => _running = running;

    /// <summary>Starts to send, if there is a collector.</summary>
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

        var failures = new ExportFailures(log);
        var figures = await PeerMetrics.StartAsync(peer);
        var services = Configure(name, variables.HasSampler).BuildServiceProvider();

        // A provider starts to send when it is first asked for.
        if (variables.SendsMetrics)
            services.GetRequiredService<MeterProvider>();
        if (variables.SendsTraces)
            services.GetRequiredService<TracerProvider>();

        return new Telemetry(services, figures, failures);
    }

    /// <summary>Sends what is left. Call it after the peer has left its network: a collector may hang.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.Run(() => Array.ForEach(_running, running => running.Dispose())).WaitAsync(LastExport);
        }
        catch (TimeoutException)
        {
            Console.Error.WriteLine($"hypertoken: the collector did not take the last metrics and traces within {LastExport.TotalSeconds} s.");
        }
    }

    private static IServiceCollection Configure(string name, bool hasSampler)
    {
        // The operator's variables win over our description of the service.
        var sdk = new Builder(new ServiceCollection())
            .ConfigureResource(resource => resource.AddService("hypertoken", serviceVersion: Engine.Version, serviceInstanceId: name).AddEnvironmentVariableDetector())
            .WithMetrics(metrics => metrics.AddMeter(PeerMetrics.MeterName, RuntimeMeter))
            .WithTracing(traces => traces.AddSource(PeerMetrics.MeterName));
        if (!hasSampler)
            sdk.WithTracing(traces => traces.SetSampler(new TraceIdRatioBasedSampler(DefaultShare)));

        // Unlike AddOtlpExporter, this also reads the variables for metrics alone and for traces alone.
        return sdk.UseOtlpExporter().Services;
    }

    private sealed record Builder(IServiceCollection Services) : IOpenTelemetryBuilder;
}
