using HyperToken.Storage;
using Microsoft.Win32.SafeHandles;

namespace HyperToken.Relay.Rooms;

/// <summary>An empty file that a relay keeps open and locked, to show others that it uses a folder.</summary>
internal sealed class RelayMark : IDisposable
{
    /// <summary>Ends the name of a mark whose relay cannot lock it. That such a mark is free proves nothing.</summary>
    private const string UnlockedSuffix = ".unlocked";

    private readonly SafeFileHandle _file;

    /// <remarks>On NFS, .NET takes a shared lock only on a file that is not open for writing.</remarks>
    private RelayMark(string path)
    {
        Path = path;
        _file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.Read, FileOptions.DeleteOnClose);
    }

    public string Path { get; }

    public static RelayMark Create(string folder)
    {
        var path = System.IO.Path.Combine(folder, $"{Guid.NewGuid():N}");
        var mark = new RelayMark(path);
        var isLocked = false;
        try
        {
            using var second = OpenUnlessLocked(path);
            isLocked = second is null;
            return isLocked ? mark : new RelayMark(path + UnlockedSuffix);
        }
        finally
        {
            if (!isLocked)
                mark.Dispose();
        }
    }

    /// <summary>Returns whether another mark's relay runs. Deletes the mark if it is proven not to.</summary>
    /// <exception cref="IOException">There is no evidence either way.</exception>
    /// <exception cref="UnauthorizedAccessException">The mark may not be opened.</exception>
    public bool IsInUse(string other)
    {
        try
        {
            using (var file = OpenUnlessLocked(other))
            {
                if (file is null)
                    return true;
                if (DoubtAbout(other, file) is { } doubt)
                    throw new IOException($"{doubt}, so {other} may belong to a relay that runs. Delete it if that relay has crashed.");
            }

            File.Delete(other);
            return false;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    public void Dispose() => _file.Dispose();

    /// <remarks>On NFS, an exclusive lock needs a file that is open for writing.</remarks>
    private static SafeFileHandle? OpenUnlessLocked(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException failure) when (FileLocks.IsConflict(failure))
        {
            return null;
        }
    }

    private static bool IsUnlocked(string path) => path.EndsWith(UnlockedSuffix, StringComparison.Ordinal);

    private string? DoubtAbout(string other, SafeFileHandle file)
    {
        if (FileLocks.FailureToLock(file) is { } cause)
            return $"A file lock has failed ({cause})";
        if (IsUnlocked(Path))
            return "File locks have no effect in this process";

        return IsUnlocked(other) ? "File locks had no effect in another process" : null;
    }
}
