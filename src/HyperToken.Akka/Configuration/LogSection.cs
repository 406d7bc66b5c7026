using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Peer;

namespace HyperToken.Configuration;

/// <summary>Reads the section <c>hypertoken.log</c>.</summary>
internal static class LogSection
{
    public static LogSettings Read(SettingsReader reader) => new()
    {
        Path = reader.Text("path") is { Length: > 0 } path ? path : null,
        KeepFor = ReadKeepFor(reader),
        KeepBytes = ReadKeepBytes(reader),
        Sync = reader.Flag("sync"),
        NodeName = reader.Text("node-name", LogFrame.MaxNameLength),
        MaxUnconfirmed = reader.IntOrDefault("max-unconfirmed", 1, 100_000),
        ConfirmTimeout = reader.Duration("confirm-timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
        DetectOutages = reader.Flag("detect-outages"),
        WantedDrainTimeout = reader.DurationOrDefault("drain-timeout", TimeSpan.FromSeconds(1), GracefulStop.MaxDrainTime),
        GapTimeout = reader.Duration("gap-timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
        ReplayBytesPerSecond = reader.Size("replay-rate", 256 << 10, 1 << 30),
    };

    public static TimeSpan ReadKeepFor(SettingsReader reader) =>
        reader.Retention("keep-for", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3650));

    public static long ReadKeepBytes(SettingsReader reader) => reader.LongSize("keep-bytes", 1 << 20, 1L << 44);
}
