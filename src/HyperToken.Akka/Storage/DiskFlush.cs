using System.Runtime.InteropServices;
using System.Text;
using HyperToken.Common;
using Microsoft.Win32.SafeHandles;

namespace HyperToken.Storage;

/// <summary>
/// Makes changes survive a power cut, and throws an <see cref="IOException"/> if the disk fails. On Linux,
/// <see cref="FileStream.Flush(bool)"/> returns normally if <c>fsync</c> fails because the file system has become read-only, as it does
/// after an error of the disk. And .NET cannot open a folder to flush it.
/// </summary>
internal static class DiskFlush
{
    private const int ReadOnly = 0;
    private const int Interrupted = 4, BadDescriptor = 9, AccessDenied = 13, InvalidArgument = 22;

    private static readonly int NotSupported = OperatingSystem.IsLinux() ? 95 : 45;
    private static readonly OpenFunction? Open = CLibrary.Find<OpenFunction>("open");
    private static readonly FsyncFunction? Fsync = CLibrary.Find<FsyncFunction>("fsync");

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate int OpenFunction(byte[] path, int flags);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate int FsyncFunction(SafeFileHandle handle);

    public static void FlushToDisk(this FileStream file)
    {
        file.Flush();
        Sync(file.SafeFileHandle, file.Name);

        // On macOS, only this call empties the cache of the drive.
        if (Fsync is null || !OperatingSystem.IsLinux())
            file.Flush(flushToDisk: true);
    }

    /// <summary>Flushes the folder in which a file was created, renamed or deleted.</summary>
    public static void FlushFolderOf(string file) => FlushFolder(Path.GetDirectoryName(Path.GetFullPath(file))!);

    /// <remarks>Does nothing on Windows, or for a folder that may be written but not read.</remarks>
    public static void FlushFolder(string path)
    {
        if (Open is null)
            return;

        var descriptor = Open(Encoding.UTF8.GetBytes($"{path}\0"), ReadOnly);
        if (descriptor >= 0)
        {
            using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
            Sync(folder, path);
        }
        else if (Marshal.GetLastPInvokeError() is not AccessDenied and var error)
        {
            throw FailureOf(path, error);
        }
    }

    private static void Sync(SafeFileHandle handle, string path)
    {
        if (Fsync is null)
            return;

        int error;
        do
            error = Fsync(handle) == 0 ? 0 : Marshal.GetLastPInvokeError();
        while (error == Interrupted);

        // Some file systems cannot flush, or cannot flush folders, and each says so in its own way.
        if (error is not (0 or BadDescriptor or InvalidArgument) && error != NotSupported)
            throw FailureOf(path, error);
    }

    private static IOException FailureOf(string path, int error) =>
        new($"{path} could not be flushed to its disk: {Marshal.GetPInvokeErrorMessage(error)}");
}
