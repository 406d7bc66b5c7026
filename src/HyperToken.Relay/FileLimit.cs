using HyperToken.Inspection;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace HyperToken.Relay;

/// <summary>
/// Keeps connections from using up the file descriptors of this process. The runtime needs some to start a thread or load an assembly, and ends the
/// process if it gets none.
/// </summary>
/// <remarks>A new socket gets the lowest free descriptor. So its number shows how many are in use at least, and nothing has to be counted.</remarks>
internal static class FileLimit
{
    private const ulong MaxReserve = 256;

    /// <summary>Whether a connection has a descriptor of the reserve. Clients must not keep it; peers and health checks may.</summary>
    public static bool IsNear(IFeatureCollection connection) => OpenFiles.Limit() is { } limit && DescriptorOf(connection) >= limit - ReserveOf(limit);

    /// <summary>Whether a connection has a descriptor of the upper half of the reserve, which is for the process itself.</summary>
    public static bool IsReached(IFeatureCollection connection) => OpenFiles.Limit() is { } limit && DescriptorOf(connection) >= limit - (ReserveOf(limit) / 2);

    /// <summary>Tells the operator, once the peer has started, that connections are refused.</summary>
    public static void Warn(HyperTokenPeer? peer) =>
        peer?.Extension.Limits.Warn($"the limit of {OpenFiles.Limit()} open files (ulimit -n, LimitNOFILE)", "further connections are refused");

    private static ulong ReserveOf(ulong limit) => Math.Min(limit / 8, MaxReserve);

    private static ulong DescriptorOf(IFeatureCollection connection) =>
        (ulong)(connection.Get<IConnectionSocketFeature>()?.Socket.SafeHandle.DangerousGetHandle() ?? 0);
}
