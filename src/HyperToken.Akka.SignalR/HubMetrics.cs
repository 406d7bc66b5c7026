using System.Diagnostics.Metrics;

namespace HyperToken.SignalR;

/// <summary>The instruments of the backplane. <c>AddMeter("HyperToken")</c> exports them with HyperToken's other metrics.</summary>
internal static class HubMetrics
{
    private static readonly Meter Meter = new("HyperToken");

    public static Counter<long> SlowClients { get; } =
        Meter.CreateCounter<long>(
            "hypertoken.signalr.slow_clients", "{connection}", "SignalR connections closed because their backlog exceeded the limit.");

    public static Counter<long> Unreadable { get; } =
        Meter.CreateCounter<long>(
            "hypertoken.signalr.unreadable", "{message}", "Messages from other nodes that a SignalR hub could not parse.");
}
