using System.Globalization;
using System.Net.NetworkInformation;

namespace HyperToken.Benchmarks.Orders;

/// <summary>Counters of the whole machine, so they include all other programs.</summary>
/// <param name="WireBytes">The bytes on loopback, with the headers of TCP and IP.</param>
/// <param name="Packets">The packets on loopback, with TCP's acknowledgements.</param>
/// <param name="ThreadSwitches">Null except on Linux.</param>
internal sealed record MachineCounters(double WireBytes, double Packets, double? ThreadSwitches)
{
    public static MachineCounters Read()
    {
        IPInterfaceStatistics[] loopback = [.. NetworkInterface.GetAllNetworkInterfaces()
            .Where(each => each.NetworkInterfaceType == NetworkInterfaceType.Loopback).Select(each => each.GetIPStatistics())];
        return new(loopback.Sum(each => each.BytesReceived), loopback.Sum(each => each.UnicastPacketsReceived), ReadThreadSwitches());
    }

    public MachineCounters PerOrderSince(MachineCounters before, double orders) => new(
        (WireBytes - before.WireBytes) / orders, (Packets - before.Packets) / orders, (ThreadSwitches - before.ThreadSwitches) / orders);

    private static long? ReadThreadSwitches() =>
        OperatingSystem.IsLinux()
        && File.ReadLines("/proc/stat").Select(line => line.Split(' ')).First(each => each[0] == "ctxt") is var row
            ? long.Parse(row[1], CultureInfo.InvariantCulture)
            : null;
}
