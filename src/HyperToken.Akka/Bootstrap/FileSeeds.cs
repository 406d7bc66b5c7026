using HyperToken.Seeds;

namespace HyperToken.Bootstrap;

/// <summary>
/// Names the bootstrap peers that a file lists, one address a line. It reads the file every time, and skips comments that begin with #.
/// </summary>
internal sealed class FileSeeds(string path) : ISeedSource
{
    /// <summary>Says which lines of the file are not used, and why; null if all were when the peer last read it.</summary>
    public string? Warning { get; private set; }

    public async Task<IReadOnlyList<string>> FindAsync(CancellationToken stop)
    {
        try
        {
            var list = await AddressFile.ReadAsync(path, stop).ConfigureAwait(false);
            Warning = list.Warning;
            return list.Addresses.Count > 0
                ? list.Addresses
                : throw new SeedException($"The file of bootstrap peers {path} has no line like ws://host:port/overlay.");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new SeedException($"The file of bootstrap peers {path} cannot be read: {unreadable.Message}", unreadable);
        }
    }
}
