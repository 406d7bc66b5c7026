using Akka.Configuration;
using Akka.Event;
using HyperToken.Overlay;

namespace HyperToken.Configuration;

/// <summary>Scales large memory budgets down to the available memory, unless the user has set them.</summary>
/// <param name="config">The user's configuration, with or without the defaults as a fallback.</param>
/// <param name="defaults">The defaults.</param>
/// <param name="availableBytes">The heap limit in bytes.</param>
internal sealed class MemoryBudgets(Config config, Config defaults, long availableBytes)
{
    public const string RepairPath = "hypertoken.broadcast.repair.max-bytes";

    /// <summary>
    /// This process's heap limit: the configured limit, three quarters of the container's memory, or the machine's memory.
    /// </summary>
    public static long AvailableBytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The fraction of each default budget that applies in this process.</summary>
    public static MemoryShare ProcessShare => MemoryShare.For(AvailableBytes);

    public MemoryShare Share => MemoryShare.For(availableBytes);

    /// <summary>Returns a budget unchanged if the user has set it, and otherwise scaled to the available memory.</summary>
    public int Fit(string path, int configured, int minimum = 0) =>
        IsSet(path) ? configured : Math.Min(configured, Math.Max(minimum, Share.Scale(configured)));

    /// <summary>
    /// Logs that budgets were lowered. A smaller repair budget can lose messages, so this is a warning unless the user set that budget.
    /// </summary>
    public static void LogIfLowered(HyperTokenSettings settings, Config config, ILoggingAdapter log)
    {
        var hasFullBudgets = settings.Peer.MemoryShare == default;
        if (hasFullBudgets)
            return;

        var isSetByUser = new MemoryBudgets(config, HyperTokenSettings.DefaultConfig, AvailableBytes).IsSet(RepairPath);
        log.Log(
            isSetByUser ? LogLevel.InfoLevel : LogLevel.WarningLevel,
            $"The heap may take {AvailableBytes >> 20} MiB, so large budgets that are not set are lowered to " +
            $"{100 * AvailableBytes / MemoryShare.ReferenceHeapBytes} percent of their defaults. " +
            $"{RepairPath} is {settings.Peer.Broadcast.Repair.MaxBytes >> 20} MiB. A container of 1 GiB is enough for all defaults");
    }

    private bool IsSet(string path) => SettingsReader.IsSet(config, defaults, path);
}
