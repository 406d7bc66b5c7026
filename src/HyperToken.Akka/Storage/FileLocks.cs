using System.Runtime.InteropServices;
using HyperToken.Common;
using Microsoft.Win32.SafeHandles;

namespace HyperToken.Storage;

/// <summary>
/// Tells what <see cref="FileShare.None"/> has achieved. On Unix, .NET opens the file although <c>flock</c> has failed, unless the cause is
/// another lock. With <c>DOTNET_SYSTEM_IO_DISABLEFILELOCKING</c>, it does not even try.
/// </summary>
internal static class FileLocks
{
    private const int Exclusive = 2, WithoutWaiting = 4;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);

    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;
    private static readonly FlockFunction? Flock = CLibrary.Find<FlockFunction>("flock");

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate int FlockFunction(SafeFileHandle handle, int operation);

    /// <summary>Whether a file could not be opened because somebody has locked it.</summary>
    public static bool IsConflict(IOException failure) =>
        failure.HResult == (OperatingSystem.IsWindows() ? WindowsSharingViolation : WouldBlock);

    /// <summary>Repeats the exclusive lock of a file that is open for writing. Returns why that fails, or null.</summary>
    public static string? FailureToLock(SafeFileHandle file)
    {
        if (Flock is null || Flock(file, Exclusive | WithoutWaiting) == 0)
            return null;

        var error = Marshal.GetLastPInvokeError();
        return error == WouldBlock ? "Another process has locked it" : Marshal.GetPInvokeErrorMessage(error);
    }
}
