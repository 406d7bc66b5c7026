namespace HyperToken.Storage;

/// <summary>The folder with all that a peer remembers across restarts.</summary>
internal sealed class PeerFolder(string path)
{
    private readonly string _path = Path.GetFullPath(path);

    /// <summary>The peer's bans are beside it, as with any key file.</summary>
    public string Key => Path.Join(_path, "peer.key");

    public string Contacts => Path.Join(_path, "contacts.txt");

    public string Claims => Path.Join(_path, "claims.db");

    /// <summary>Creates the folder if it does not exist, and locks it: a second peer in it would have the same id.</summary>
    /// <returns>The lock.</returns>
    /// <exception cref="IOException">The folder cannot be used, or another peer has it.</exception>
    public IDisposable Open()
    {
        try
        {
            if (OperatingSystem.IsWindows())
                Directory.CreateDirectory(_path);
            else
                Directory.CreateDirectory(_path, KeyFileMode.OwnerOnly | UnixFileMode.UserExecute);

            return PrivateFiles.Open(Path.Join(_path, "lock"), FileMode.OpenOrCreate, FileShare.None);
        }
        catch (IOException conflict) when (FileLocks.IsConflict(conflict))
        {
            throw new IOException($"Another peer uses the folder {_path}. Give each peer a folder of its own.", conflict);
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"The peer's folder {_path} cannot be used: {unusable.Message}", unusable);
        }
    }
}
