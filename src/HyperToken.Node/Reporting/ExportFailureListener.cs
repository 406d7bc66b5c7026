using System.Diagnostics.Tracing;
using System.Globalization;
using Akka.Event;
using HyperToken.Common;

namespace HyperToken.Node.Reporting;

/// <summary>Logs export failures, at most once a minute. The OpenTelemetry exporter reports them only to its event source.</summary>
internal sealed class ExportFailureListener(ILoggingAdapter log) : EventListener
{
    private const string Exporter = "OpenTelemetry-Exporter-OpenTelemetryProtocol";
    private readonly WarningLimit _warnings = new(TimeProvider.System, burst: 1);

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == Exporter)
            EnableEvents(eventSource, EventLevel.Warning);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (!_warnings.TryAcquire(Exporter))
            return;

        // The first line has the cause, and a stack trace follows.
        var text = string.Format(CultureInfo.InvariantCulture, eventData.Message ?? "", eventData.Payload?.ToArray() ?? []);
        log.Warning("{0}", text.Split('\n')[0]);
    }
}
