using System.Globalization;
using HyperToken.Configuration;

namespace HyperToken.Node.Simulate;

/// <summary>Turns a simulation that does not fit into memory into a usage error.</summary>
internal static class SimulationMemory
{
    /// <summary>Even an idle peer of a warm build takes 7 KB, so no run is refused that would fit.</summary>
    private const long LeastBytesPerPeer = 6_000;

    private const string Remedy = "Simulate fewer peers or broadcasts, or give the process more memory.";

    private static string Available =>
        string.Create(CultureInfo.InvariantCulture, $"the {MemoryBudgets.AvailableBytes >> 20} MiB of memory that this process may use");

    /// <summary>Checks before the start, because the system kills a process that has no heap limit instead of letting it fail.</summary>
    /// <exception cref="UsageException">The peers cannot fit.</exception>
    public static void Check(int peers)
    {
        if (peers * LeastBytesPerPeer > MemoryBudgets.AvailableBytes)
            throw new UsageException($"{peers} peers do not fit into {Available}. {Remedy}");
    }

    /// <summary>Runs simulations. This is only a second line of defence: the runtime itself may crash when its heap is full.</summary>
    /// <exception cref="UsageException">The heap has reached its limit.</exception>
    public static int Guard(Func<int> simulate)
    {
        try
        {
            return simulate();
        }
        catch (Exception failure) when (failure.GetBaseException() is OutOfMemoryException)
        {
            throw new UsageException($"the simulation does not fit into {Available}. {Remedy}");
        }
    }
}
