namespace HyperToken.Storage;

/// <summary>Keeps other accounts out of files with users' data, whatever the umask is. On Windows, a file has its folder's rules.</summary>
internal static class PrivateFiles
{
    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Opens a file for writing. A new one is private from the start, because a reader keeps a file that it has opened.</summary>
    public static FileStream Open(string path, FileMode mode, FileShare share = FileShare.Read, FileOptions options = FileOptions.None)
    {
        var opening = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = share, Options = options };
        if (!OperatingSystem.IsWindows())
            opening.UnixCreateMode = KeyFileMode.OwnerOnly;

        return new FileStream(path, opening);
    }

    public static bool IsOpenToOthers(string path) => !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & Others) != 0;

    /// <summary>Takes all access to a file or a folder from other accounts, if it exists.</summary>
    /// <returns>Null, or a warning if that is impossible. The data must open all the same.</returns>
    public static string? Restrict(string path)
    {
        try
        {
            if (OperatingSystem.IsWindows() || !Path.Exists(path) || !IsOpenToOthers(path))
                return null;

            File.SetUnixFileMode(path, File.GetUnixFileMode(path) & ~Others);
            return IsOpenToOthers(path) ? $"Other accounts may read {path}, because its file system has no file modes." : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"Other accounts may read {path}, because its mode cannot be changed: {failure.Message} "
                + $"As its owner, run 'chmod go= {path}'.";
        }
    }
}
