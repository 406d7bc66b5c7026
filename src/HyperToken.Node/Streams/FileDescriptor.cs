using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HyperToken.Node.Streams;

/// <summary>
/// The file descriptor of a standard stream on Linux or macOS. The .NET streams are unsuitable here. <see cref="Console"/> streams hide a
/// broken pipe and share one lock, so a blocked stream blocks the other. A <see cref="FileStream"/> keeps its own position, and therefore
/// overwrites lines after <c>2&gt;&amp;1</c>.
/// </summary>
internal sealed class FileDescriptor(int number)
{
    public static readonly FileDescriptor Input = new(0);
    public static readonly FileDescriptor Output = new(1);
    public static readonly FileDescriptor Error = new(2);

    // The errno values EINTR, EPIPE and EAGAIN.
    private const int Interrupted = 4;
    private const int BrokenPipe = 32;
    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;

    [Flags]
    private enum PollEvents : short
    {
        None = 0,
        Readable = 1,
        Writable = 4,
        Broken = 8,
        HungUp = 16,
    }

    /// <summary>Whether it is a file, and not a pipe, a socket or a terminal.</summary>
    public bool IsFile
    {
        get
        {
            using var stream = new FileStream(new SafeFileHandle(number, ownsHandle: false), FileAccess.Read, bufferSize: 0);
            return stream.CanSeek;
        }
    }

    /// <summary>Waits until <see cref="Read"/> would not block, and returns false on time-out.</summary>
    public bool WaitToRead(TimeSpan timeout) => Wait(PollEvents.Readable, timeout) != PollEvents.None;

    /// <summary>Waits until the other end is closed, and returns false if the system cannot tell.</summary>
    public bool WaitForClose() =>
        (Wait(PollEvents.None, Timeout.InfiniteTimeSpan) & (PollEvents.Broken | PollEvents.HungUp)) != PollEvents.None;

    /// <summary>Reads some bytes and returns their number, which is 0 at the end.</summary>
    /// <exception cref="IOException">The read failed.</exception>
    public int Read(Span<byte> bytes)
    {
        nint count;
        while ((count = SystemRead(number, ref MemoryMarshal.GetReference(bytes), bytes.Length)) < 0)
            WaitOrThrow(Marshal.GetLastPInvokeError(), PollEvents.Readable);

        return (int)count;
    }

    /// <summary>Writes some of the bytes and returns their number, which is 0 if the reader has closed its end.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    public int Write(ReadOnlySpan<byte> bytes)
    {
        nint count;
        while ((count = SystemWrite(number, ref MemoryMarshal.GetReference(bytes), bytes.Length)) < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == BrokenPipe)
                return 0;

            WaitOrThrow(error, PollEvents.Writable);
        }

        return (int)count;
    }

    /// <summary>
    /// Returns the other descriptors of this process for the same pipe, on Linux. The runtime keeps a copy of each standard stream.
    /// </summary>
    public FileDescriptor[] FindDuplicates()
    {
        var all = new DirectoryInfo("/proc/self/fd");
        if (new FileInfo($"{all}/{number}").LinkTarget is not { } pipe)
            return [];

        // Skip descriptors 0 to 2: one socket may serve as input and as output, and the output has to stay open.
        var copies = all.EnumerateFileSystemInfos()
            .Where(link => link.LinkTarget == pipe)
            .Select(link => int.Parse(link.Name, CultureInfo.InvariantCulture));
        return [.. copies.Where(copy => copy > 2).Select(copy => new FileDescriptor(copy))];
    }

    /// <summary>
    /// Closes this end by replacing it with another file. A plain close would free the descriptor number for the next socket.
    /// </summary>
    public void ReplaceWith(SafeFileHandle file)
    {
        if (SystemDuplicate((int)file.DangerousGetHandle(), number) < 0)
            throw new IOException(Marshal.GetLastPInvokeErrorMessage());
    }

    private void WaitOrThrow(int error, PollEvents wanted)
    {
        if (error != Interrupted && error != WouldBlock)
            throw new IOException(Marshal.GetPInvokeErrorMessage(error));

        Wait(wanted, Timeout.InfiniteTimeSpan);
    }

    private PollEvents Wait(PollEvents wanted, TimeSpan timeout)
    {
        var request = new PollRequest(number, wanted, PollEvents.None);
        while (SystemPoll(ref request, 1, (int)timeout.TotalMilliseconds) < 0 && Marshal.GetLastPInvokeError() == Interrupted)
        {
        }

        return request.Found;
    }

    [DllImport("libc", EntryPoint = "read", SetLastError = true)]
    private static extern nint SystemRead(int descriptor, ref byte bytes, nint count);

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    private static extern nint SystemWrite(int descriptor, ref byte bytes, nint count);

    [DllImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static extern int SystemPoll(ref PollRequest requests, nuint count, int milliseconds);

    [DllImport("libc", EntryPoint = "dup2", SetLastError = true)]
    private static extern int SystemDuplicate(int from, int to);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollRequest(int FileDescriptor, PollEvents Wanted, PollEvents Found);
}
