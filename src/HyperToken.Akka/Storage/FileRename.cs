namespace HyperToken.Storage;

/// <summary>Renames files. On Windows, a virus scanner opens each new file for a moment, and a rename fails meanwhile.</summary>
internal static class FileRename
{
    /// <summary>The pauses double, and take a little over a second together.</summary>
    internal const int MaxRetries = 7;

    internal const int SharingViolation = unchecked((int)0x80070020);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);

    /// <inheritdoc cref="File.Move(string, string, bool)"/>
    public static void Move(string source, string target, bool overwrite) =>
        Retry(() => File.Move(source, target, overwrite), OperatingSystem.IsWindows() ? MaxRetries : 0, Thread.Sleep);

    internal static void Retry(Action move, int retries, Action<TimeSpan> pause)
    {
        for (var retry = 0; ; retry++)
        {
            try
            {
                move();
                return;
            }
            catch (Exception failure) when (retry < retries && IsOpenElsewhere(failure))
            {
                pause(FirstPause * (1 << retry));
            }
        }
    }

    /// <summary>An open source causes a sharing violation, and an open target is reported as denied access.</summary>
    private static bool IsOpenElsewhere(Exception failure) =>
        failure is UnauthorizedAccessException or IOException { HResult: SharingViolation };
}
