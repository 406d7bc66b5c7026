namespace HyperToken;

/// <summary>Writes a file under another name and then renames it, so that neither a reader nor a crash finds half of it.</summary>
internal static class WholeFile
{
    /// <summary>The end of the name of a draft. Only a crash leaves one behind.</summary>
    public const string DraftExtension = ".unfinished";

    /// <param name="path">The file.</param>
    /// <param name="content">All its bytes.</param>
    /// <param name="isPrivate">Whether only its owner may read it.</param>
    /// <param name="overwrite">Whether it may replace a file.</param>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Writing it is not allowed.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content, bool isPrivate = false, bool overwrite = true)
    {
        var draft = $"{path}.{Guid.NewGuid():N}{DraftExtension}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (isPrivate && !OperatingSystem.IsWindows())
            options.UnixCreateMode = KeyFileMode.OwnerOnly;

        try
        {
            using (var file = new FileStream(draft, options))
            {
                file.Write(content);

                // After a power cut, the file system might know the name of the file and not what is in it.
                file.Flush(flushToDisk: true);
            }

            File.Move(draft, path, overwrite);
        }
        finally
        {
            if (File.Exists(draft))
                File.Delete(draft);
        }
    }
}
