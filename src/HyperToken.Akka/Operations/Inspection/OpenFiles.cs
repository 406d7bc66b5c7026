using System.Runtime.InteropServices;

namespace HyperToken.Operations;

/// <summary>Asks the system about the file descriptors of this process.</summary>
internal static class OpenFiles
{
    private const int RlimitNofileLinux = 7;
    private const int RlimitNofileMacOS = 8;

    /// <summary>Counts the open descriptors; null if the system does not list them, or no descriptor is left to read the list.</summary>
    public static int? Count()
    {
        try
        {
            return OperatingSystem.IsWindows()
                ? null
                : Directory.EnumerateFileSystemEntries(OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd").Count();
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the limit on open descriptors; null if unknown, or on Windows. It is not cached, because an operator may raise the limit of
    /// a running process.
    /// </summary>
    public static ulong? Limit()
    {
        if (!Environment.Is64BitProcess || !(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()))
            return null;

        return GetLimits(OperatingSystem.IsLinux() ? RlimitNofileLinux : RlimitNofileMacOS, out var limits) == 0 ? limits.Soft : null;
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimits(int resource, out Limits limits);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limits(ulong Soft, ulong Hard);
}
