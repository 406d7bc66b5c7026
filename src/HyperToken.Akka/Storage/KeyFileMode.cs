using System.Runtime.Versioning;

namespace HyperToken.Storage;

/// <summary>
/// Rejects a key file that other users can access. Only warns if the mount has no file modes, or if others can merely read the file and the
/// current user cannot change that.
/// </summary>
/// <param name="modeOf">Returns the mode that the file system shows for a file.</param>
[UnsupportedOSPlatform("windows")]
internal sealed class KeyFileMode(Func<string, UnixFileMode> modeOf)
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OthersRead = UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Others =
        OthersRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    private enum Chmod
    {
        Works,
        IsIgnored,
        IsRefused,
    }

    /// <exception cref="KeyFileException">The file should be protected first.</exception>
    public void Check(string path, Action<string>? warn)
    {
        var mode = modeOf(path);
        if ((mode & Others) == 0)
            return;

        var chmod = TryChmod(path, mode);
        var danger = $"other users of this machine can read the key file {path}, and impersonate this peer.";
        if (chmod == Chmod.IsIgnored || (chmod == Chmod.IsRefused && IsInFolderWithoutModes(path)))
            warn?.Invoke($"the key file {path} is on a mount without file modes, so other users may read it, and impersonate this peer.");
        else if (chmod == Chmod.IsRefused && (mode & Others & ~OthersRead) == 0)
            warn?.Invoke($"{danger} Its mode cannot be changed from here.");
        else
            throw new KeyFileException($"The key file {path} is accessible to users other than its owner; 'chmod 600 {path}' fixes that.");
    }

    /// <summary>Tests whether chmod works, then restores the mode: a silent fix would hide that the key was exposed.</summary>
    private Chmod TryChmod(string path, UnixFileMode mode)
    {
        try
        {
            File.SetUnixFileMode(path, mode & ~Others);
            if ((modeOf(path) & Others) != 0)
                return Chmod.IsIgnored;

            File.SetUnixFileMode(path, mode);
            return Chmod.Works;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return Chmod.IsRefused;
        }
    }

    /// <summary>
    /// Tests with a temporary file whether the folder ignores file modes. A network share may assign all files to one user, and deny chmod
    /// to other users. On such a share, a new file does not get the requested mode.
    /// </summary>
    private bool IsInFolderWithoutModes(string path)
    {
        var probe = $"{File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path}.{Guid.NewGuid():N}";
        try
        {
            using var file = new FileStream(probe, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = OwnerOnly,
                Options = FileOptions.DeleteOnClose,
            });
            return (modeOf(probe) & Others) != 0;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
