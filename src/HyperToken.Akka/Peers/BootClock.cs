using System.Runtime.InteropServices;

namespace HyperToken.Peers;

/// <summary>
/// Reads a clock that keeps running while the machine is suspended, and that nobody can set. Windows needs none, because its
/// <see cref="System.Diagnostics.Stopwatch"/> keeps running.
/// </summary>
internal static class BootClock
{
    private const int LinuxClockBootTime = 7;
    private const int MacClockMonotonicRaw = 4;

    private static readonly int? Id = FindId();

    /// <summary>Returns the time since the machine's start, or null if this system has no such clock.</summary>
    public static TimeSpan? Read() => Id is { } id ? Read(id) : null;

    private static TimeSpan? Read(int id) => GetTime(id, out var time) == 0
        ? TimeSpan.FromTicks((time.Seconds * TimeSpan.TicksPerSecond) + (time.Nanoseconds / TimeSpan.NanosecondsPerTick))
        : null;

    private static int? FindId()
    {
        // On 32 bits, the layout of a timespec differs between C libraries.
        if (!Environment.Is64BitProcess || !(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()))
            return null;

        var id = OperatingSystem.IsLinux() ? LinuxClockBootTime : MacClockMonotonicRaw;
        try
        {
            return Read(id) is null ? null : id;
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            // A sleep then looks like the pause of a virtual machine, which the other peers' positions make harmless.
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int id, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct TimeSpec
    {
        public readonly long Seconds;
        public readonly long Nanoseconds;
    }
}
