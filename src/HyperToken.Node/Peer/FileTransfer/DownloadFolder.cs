using HyperToken.Storage;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>The folder for received files. A file is never overwritten: a later file with the same name gets a numeric suffix.</summary>
internal sealed class DownloadFolder(string path, FolderQuota quota)
{
    private const string TemporaryExtension = ".unfinished";

    /// <summary>Creates the folder if need be, and checks that files can be saved there. Call this before the peer starts.</summary>
    /// <param name="path">The folder.</param>
    /// <param name="maxBytes">The maximum total size of its files; null for no limit.</param>
    /// <exception cref="UsageException">The folder is not writable.</exception>
    public static DownloadFolder Open(string path, long? maxBytes = null)
    {
        try
        {
            Directory.CreateDirectory(path);
            File.Delete(WriteTemporary(path, content: ReadOnlyMemory<byte>.Empty));
            return new DownloadFolder(path, new FolderQuota(path, maxBytes));
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"--save-files {path} cannot be written: {unwritable.Message} Name another folder.");
        }
    }

    /// <summary>Saves a file. Its content appears under its name only when it is complete.</summary>
    /// <param name="name">The name that its sender gave it.</param>
    /// <param name="content">The content.</param>
    /// <returns>The path of the saved file.</returns>
    /// <exception cref="IOException">There is not enough space, or the write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Writing is not allowed.</exception>
    public string Save(string name, ReadOnlyMemory<byte> content)
    {
        quota.Reserve(content.Length);
        var temporary = WriteTemporary(path, content);
        try
        {
            var file = ReserveName(SafeFileName.Of(name));

            // Overwrites only the empty file that reserves the name.
            FileRename.Move(temporary, file, overwrite: true);
            return file;
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    private static string WriteTemporary(string folder, ReadOnlyMemory<byte> content)
    {
        var file = Path.Combine(folder, $"{Guid.NewGuid():N}{TemporaryExtension}");
        try
        {
            using var stream = PrivateFiles.Open(file, FileMode.CreateNew);
            stream.Write(content.Span);
            return file;
        }
        catch
        {
            File.Delete(file);
            throw;
        }
    }

    /// <summary>Creates an empty file under the first free name. Other processes may save files here too.</summary>
    private string ReserveName(string name)
    {
        for (var number = 1; ; number++)
        {
            var file = Path.Combine(
                path, number == 1 ? name : $"{Path.GetFileNameWithoutExtension(name)} ({number}){Path.GetExtension(name)}");
            try
            {
                using (new FileStream(file, FileMode.CreateNew))
                    return file;
            }
            catch (IOException) when (Path.Exists(file))
            {
                // The name is taken.
            }
        }
    }
}
