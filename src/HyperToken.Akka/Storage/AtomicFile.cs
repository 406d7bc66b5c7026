namespace HyperToken.Storage;

/// <summary>Writes a file atomically by renaming a temporary file, so that readers never see partial content, even after a crash.</summary>
internal static class AtomicFile
{
    /// <summary>The extension of the temporary file. Only a crash leaves such a file behind.</summary>
    public const string TemporaryExtension = ".unfinished";

    /// <param name="path">The file.</param>
    /// <param name="content">All its bytes.</param>
    /// <param name="isPrivate">Whether only its owner may read it.</param>
    /// <param name="overwrite">Whether to replace an existing file.</param>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Write access is denied.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content, bool isPrivate = false, bool overwrite = true)
    {
        WriteInBatch(path, content, isPrivate, overwrite);
        DiskFlush.FlushFolderOf(path);
    }

    /// <summary>Like <see cref="Write"/>, but the caller flushes the folder, once for several files.</summary>
    public static void WriteInBatch(string path, ReadOnlySpan<byte> content, bool isPrivate, bool overwrite)
    {
        var temporaryPath = $"{path}.{Guid.NewGuid():N}{TemporaryExtension}";
        try
        {
            using (var file = Create(temporaryPath, isPrivate))
            {
                file.Write(content);

                // Flush before renaming, or a power failure could leave the file without its content.
                file.FlushToDisk();
            }

            FileRename.Move(temporaryPath, path, overwrite);
        }
        finally
        {
            if (File.Exists(temporaryPath))
                File.Delete(temporaryPath);
        }
    }

    private static FileStream Create(string path, bool isPrivate) =>
        isPrivate ? PrivateFiles.Open(path, FileMode.CreateNew) : new FileStream(path, FileMode.CreateNew, FileAccess.Write);
}
