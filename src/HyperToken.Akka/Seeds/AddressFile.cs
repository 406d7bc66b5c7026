using System.Text;
using HyperToken.UserInput;

namespace HyperToken.Seeds;

/// <summary>Reads and writes text files with the address of a peer in each line.</summary>
internal static class AddressFile
{
    /// <summary>How many addresses to read at most.</summary>
    public const int MaxAddresses = 1000;

    /// <summary>How much to read at most: the file may be something else, and endless.</summary>
    private const int MaxBytes = 1 << 20;

    private const int MaxLineLength = 4096;

    /// <summary>Reads the addresses. It skips lines that are none, and what follows a # at the beginning of a line or after a space.</summary>
    /// <exception cref="IOException">The file does not exist or cannot be read.</exception>
    public static Task<AddressList> ReadAsync(string path, CancellationToken stop) => Task.Run(() => Read(path), stop);

    /// <summary>Replaces the file in one step where that is possible, so that neither a reader nor a crash finds half of it.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static async Task WriteAsync(string path, string heading, IEnumerable<string> addresses)
    {
        var content = Encoding.UTF8.GetBytes(string.Concat(addresses.Prepend($"# {heading}").Select(line => line + Environment.NewLine)));
        try
        {
            await Task.Run(() => WholeFile.Write(path, content)).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException && !IsDiskFull(refused))
        {
            // A file that is mounted by itself, or lies in a read-only folder, can only be overwritten. Cut it last, or a full disk would leave it empty.
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
            await RandomAccess.WriteAsync(file, content, fileOffset: 0).ConfigureAwait(false);
            RandomAccess.SetLength(file, content.Length);
        }
    }

    /// <summary>.NET has no exception for it: these are ENOSPC and ERROR_DISK_FULL.</summary>
    private static bool IsDiskFull(Exception failure) => failure.HResult is 28 or unchecked((int)0x80070070);

    private static AddressList Read(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[MaxBytes + 1];
        var read = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        var isCut = read > MaxBytes;
        if (isCut)
            read = Math.Max(0, bytes.AsSpan().LastIndexOfAny((byte)'\r', (byte)'\n'));

        var lines = new TextLines(new MemoryStream(bytes, 0, read), MaxLineLength);
        var addresses = new List<string>();
        string? firstLine = null;
        string? warning = null;
        while (lines.Read() is { } line)
        {
            firstLine ??= string.IsNullOrWhiteSpace(line) ? null : line.TrimStart();
            var text = WithoutComment(line);
            if (PeerAddress.ParseAll(text) is not { } found)
            {
                var remedy = SavedText.ProblemOf(text) is { } problem ? $"It {problem}" : "Addresses look like ws://host:port/overlay.";
                warning ??= $"{path} has a line that is no address and is skipped, line {lines.Number}. {remedy}";
                continue;
            }

            if (PeerAddress.Split(text).Any(address => address.Any(char.IsWhiteSpace)))
                warning ??= $"{path} has words after an address that become a part of it, line {lines.Number}. Comments begin with #.";

            foreach (var address in found.Where(address => !addresses.Contains(address)))
                addresses.Add(address);

            if (addresses.Count > MaxAddresses)
            {
                addresses = addresses[..MaxAddresses];
                warning = $"{path} has more than {MaxAddresses} addresses. Those from line {lines.Number} on are not used.";
                break;
            }
        }

        if (isCut)
            warning = $"{path} is longer than {MaxBytes} bytes. What follows line {lines.Number} is not read.";

        return new AddressList(addresses, warning) { IsOfOthers = addresses.Count == 0 && firstLine?.StartsWith('#') == false };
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
/// <param name="Warning">What in the file is not used, and why; null if everything is.</param>
internal sealed record AddressList(IReadOnlyList<string> Addresses, string? Warning)
{
    /// <summary>Whether the file holds something else, and neither an address nor a comment at its beginning.</summary>
    public required bool IsOfOthers { get; init; }
}
