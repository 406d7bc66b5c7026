using Akka.Configuration;
using Akka.Event;
using HyperToken.Overlay;

namespace HyperToken.Configuration;

/// <summary>Lowers the large budgets that the user has not set to the memory that is there.</summary>
/// <param name="config">The user's configuration, with or without the defaults below it.</param>
/// <param name="defaults">The defaults.</param>
/// <param name="available">The bytes to which the heap may grow.</param>
internal sealed class MemoryBudgets(Config config, Config defaults, long available)
{
    public const string Repair = "hypertoken.broadcast.repair.max-bytes";

    /// <summary>The limit of this process's heap: its own, three quarters of its container's, or the machine's memory.</summary>
    public static long Available { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The share of budgets in this process.</summary>
    public static MemoryShare OfProcess => MemoryShare.For(Available);

    public MemoryShare Share => MemoryShare.For(available);

    /// <summary>Returns the value of a setting: as it was read if the user has set it, and otherwise its share.</summary>
    public int Fit(string path, int read, int least = 0) => IsSet(path) ? read : Math.Min(read, Math.Max(least, Share.Of(read)));

    /// <summary>Logs that budgets are lowered. Less room for repair can cost messages, so it warns unless the user has set that.</summary>
    public static void Announce(HyperTokenSettings settings, Config config, ILoggingAdapter log)
    {
        if (settings.Peer.Memory == default)
            return;

        var isChosen = new MemoryBudgets(config, HyperTokenSettings.DefaultConfig, Available).IsSet(Repair);
        log.Log(
            isChosen ? LogLevel.InfoLevel : LogLevel.WarningLevel,
            $"The heap may take {Available >> 20} MiB, so large budgets that are not set are lowered to " +
            $"{100 * Available / MemoryShare.Plenty} percent of their defaults. " +
            $"{Repair} is {settings.Peer.Broadcast.Repair.MaxBytes >> 20} MiB. A container of 1 GiB has room for all defaults");
    }

    private bool IsSet(string path) => SettingsReader.IsSet(config, defaults, path);
}
