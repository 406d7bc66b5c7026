using System.Runtime.InteropServices;

namespace HyperToken.Common;

/// <summary>
/// Reads a clock that keeps running while the machine is suspended, and that nobody can set. On Windows,
/// <see cref="System.Diagnostics.Stopwatch"/> keeps running itself, and a peer notices a sleep by its late timer.
/// </summary>
internal static class BootClock
{
    private const int LinuxClockBootTime = 7;
    private const int MacClockMonotonicRaw = 4;

    private static readonly int Id = OperatingSystem.IsLinux() ? LinuxClockBootTime : MacClockMonotonicRaw;

    // On 32 bits, the layout of a timespec differs between C libraries.
    private static readonly GetTimeFunction? GetTime =
        Environment.Is64BitProcess && (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
            ? CLibrary.Find<GetTimeFunction>("clock_gettime")
            : null;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int GetTimeFunction(int id, out TimeSpec time);

    /// <summary>
    /// Returns the time since the machine's start, or null if this system has no such clock. A sleep then looks like the pause of a
    /// virtual machine, which the other peers' positions make harmless.
    /// </summary>
    public static TimeSpan? Read() => GetTime is not null && GetTime(Id, out var time) == 0
        ? TimeSpan.FromTicks((time.Seconds * TimeSpan.TicksPerSecond) + (time.Nanoseconds / TimeSpan.NanosecondsPerTick))
        : null;

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct TimeSpec
    {
        public readonly long Seconds;
        public readonly long Nanoseconds;
    }
}
