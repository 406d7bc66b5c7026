using System.Text;
using HyperToken.Common.UserInput;
using HyperToken.Storage;
using HyperToken.Transport;

namespace HyperToken.Bootstrap;

/// <summary>Reads and writes text files with the address of a peer in each line.</summary>
internal static class AddressFile
{
    /// <summary>How many addresses to read at most.</summary>
    public const int MaxAddresses = 1000;

    /// <summary>Reads the addresses. Skips invalid lines, and comments: a # at the start of a line or after a space.</summary>
    /// <exception cref="IOException">The file does not exist or cannot be read.</exception>
    public static Task<AddressList> ReadAsync(string path, CancellationToken stop) => Task.Run(() => Read(path), stop);

    /// <summary>Replaces the file atomically where possible, so that it is never seen half-written.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static async Task WriteAsync(string path, string heading, IEnumerable<string> addresses)
    {
        var content = Encoding.UTF8.GetBytes(string.Concat(addresses.Prepend($"# {heading}").Select(line => line + Environment.NewLine)));
        try
        {
            await Task.Run(() => AtomicFile.Write(path, content)).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException && !IsDiskFull(refused))
        {
            // A bind-mounted file, or a file in a read-only folder, can only be overwritten. Truncate it last, or a full disk would leave
            // it empty.
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
            await RandomAccess.WriteAsync(file, content, fileOffset: 0).ConfigureAwait(false);
            RandomAccess.SetLength(file, content.Length);
        }
    }

    /// <summary>Checks for ENOSPC and ERROR_DISK_FULL, because .NET has no exception type for a full disk.</summary>
    private static bool IsDiskFull(Exception failure) => failure.HResult is 28 or unchecked((int)0x80070070);

    private static AddressList Read(string path)
    {
        var content = InputFile.ReadText(path);
        var addresses = new List<string>();
        var seen = new HashSet<string>();
        string? warning = null;
        foreach (var (index, line) in content.Split('\n').Index())
        {
            var number = index + 1;
            var text = WithoutComment(line);
            if (PeerAddress.ParseAll(text) is not { } found)
            {
                warning ??= $"{path} has a line that is not an address and is skipped, line {number}. "
                    + "Addresses look like ws://host:port/overlay.";
                continue;
            }

            if (PeerAddress.Split(text).Any(address => address.Any(char.IsWhiteSpace)))
                warning ??= $"{path} has words after an address that become a part of it, line {number}. Comments begin with #.";

            addresses.AddRange(found.Where(seen.Add));
            if (addresses.Count > MaxAddresses)
            {
                addresses = addresses[..MaxAddresses];
                warning = $"{path} has more than {MaxAddresses} addresses. Those from line {number} on are not used.";
                break;
            }
        }

        return new AddressList(addresses, warning) { HasUnrelatedContent = addresses.Count == 0 && content.TrimStart() is [not '#', ..] };
    }

    private static string WithoutComment(string line)
    {
        for (var at = line.IndexOf('#', StringComparison.Ordinal); at >= 0; at = line.IndexOf('#', at + 1))
        {
            if (at == 0 || char.IsWhiteSpace(line[at - 1]))
                return line[..at];
        }

        return line;
    }
}

/// <summary>The content of a file of addresses.</summary>
/// <param name="Addresses">The addresses, each once.</param>
/// <param name="Warning">One problem with the file, such as a skipped line; null if there is none.</param>
internal sealed record AddressList(IReadOnlyList<string> Addresses, string? Warning)
{
    /// <summary>Whether the file has unrelated content: no address, and no comment at its beginning.</summary>
    public required bool HasUnrelatedContent { get; init; }
}
