using HyperToken.Operations;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace HyperToken.Listeners;

/// <summary>
/// Keeps connections from using up the file descriptors of this process. The runtime needs some to start a thread or load an assembly, and
/// ends the process if it gets none.
/// </summary>
/// <remarks>
/// A new socket gets the lowest free descriptor. Its number is therefore a lower bound for the descriptors in use, and nothing has to be
/// counted.
/// </remarks>
internal static class FileDescriptorLimit
{
    private const ulong MaxReserve = 256;

    /// <summary>
    /// Whether a connection's descriptor is in the reserve just below the limit. Clients are then refused; peers and health checks are not.
    /// </summary>
    public static bool IsNear(IFeatureCollection connection) =>
        OpenFiles.Limit() is { } limit && DescriptorOf(connection) >= limit - ReserveOf(limit);

    /// <summary>Whether a connection's descriptor is in the upper half of the reserve, which is for the process itself.</summary>
    public static bool IsReached(IFeatureCollection connection) =>
        OpenFiles.Limit() is { } limit && DescriptorOf(connection) >= limit - (ReserveOf(limit) / 2);

    /// <summary>Logs a warning that connections are refused, if the peer has started.</summary>
    public static void Warn(HyperTokenPeer? peer) =>
        peer?.Extension.LimitLog.WarnOfLimit(
            $"the limit of {OpenFiles.Limit()} open files (ulimit -n, LimitNOFILE)", "further connections are refused");

    private static ulong ReserveOf(ulong limit) => Math.Min(limit / 8, MaxReserve);

    private static ulong DescriptorOf(IFeatureCollection connection) =>
        (ulong)(connection.Get<IConnectionSocketFeature>()?.Socket.SafeHandle.DangerousGetHandle() ?? 0);
}
