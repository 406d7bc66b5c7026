using HyperToken.Storage;

namespace HyperToken.Node.Simulate;

/// <summary>The folder that plots or a report are written to. An interrupted write leaves the previous file untouched.</summary>
/// <param name="path">The folder.</param>
/// <param name="option">The option that names it, with its value.</param>
internal sealed class ResultFolder(string path, string option)
{
    /// <summary>Creates the folder and checks that it can be written to, before the runs start.</summary>
    /// <exception cref="UsageException">The folder is not writable.</exception>
    public void Prepare()
    {
        try
        {
            Directory.CreateDirectory(path);
            var probe = Path.Combine(path, $"{Guid.NewGuid():N}{AtomicFile.TemporaryExtension}");
            File.WriteAllText(probe, "");
            File.Delete(probe);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{option} cannot be written: {unwritable.Message} Name another folder.");
        }
    }

    /// <returns>The path of the file written.</returns>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Writing it is not allowed.</exception>
    public string Write(string name, byte[] content)
    {
        var file = Path.Combine(path, name);
        AtomicFile.Write(file, content);
        return file;
    }
}
