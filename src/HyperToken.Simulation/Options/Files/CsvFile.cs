using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Simulation.UserInput;

namespace HyperToken.Simulation.Options.Files;

/// <summary>A CSV file, which is read line by line. Lines that begin with # are comments.</summary>
/// <param name="Path">The file.</param>
/// <param name="Setting">The setting that names it, for messages.</param>
/// <param name="Allowed">The form that the file should have, for errors.</param>
internal sealed record CsvFile(string Path, string Setting, string Allowed)
{
    private const long MaxBytes = 256 << 20;
    private const int MaxLineBytes = 1 << 20;
    private const string SeparatorLine = "sep=";

    /// <summary>
    /// Caches parsed tables: every run of a batch names the file again, and a copy for each run would exhaust the memory.
    /// </summary>
    private static readonly ConditionalWeakTable<object, CsvFile> Loaded = [];

    public long Bytes { get; private init; }

    /// <summary>The hash of the content, so that two instances for the same path are unequal if the file has changed.</summary>
    public string Hash { get; private init; } = "";

    /// <summary>Returns the result of <paramref name="read"/>, or a cached result for the same content if one is still in use.</summary>
    /// <exception cref="SimulationOptionsException">The file cannot be read.</exception>
    public TTable Load<TTable>(Func<CsvFile, TTable> read)
        where TTable : class
    {
        try
        {
            var file = WithSizeAndHash();
            if (Loaded.FirstOrDefault(each => each.Value == file).Key is TTable known)
                return known;

            var table = read(file);
            Loaded.Add(table, file);
            return table;
        }
        catch (DecoderFallbackException)
        {
            throw Error(InputFile.NotUtf8.TrimEnd('.'));
        }
        catch (OutOfMemoryException)
        {
            throw Error("does not fit into this process's memory");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Error($"cannot be read: {unreadable.Message.TrimEnd('.')}");
        }
    }

    /// <summary>Returns the separator that Excel's first line <c>sep=</c> names, or null.</summary>
    public char? NamedSeparator() =>
        AllLines().FirstOrDefault() is [.., var separator] line && line == SeparatorLine + separator ? separator : null;

    /// <summary>Returns the lines with content.</summary>
    public IEnumerable<(int Number, string Text)> Lines()
    {
        foreach (var (index, line) in AllLines().Index())
        {
            if (line.Contains('\0', StringComparison.Ordinal))
                throw Error(InputFile.HasZeroBytes.TrimEnd('.'));

            var isComment = line.AsSpan().TrimStart(" \"") is ['#', ..] || line.StartsWith(SeparatorLine, StringComparison.Ordinal);
            if (!isComment && line.AsSpan().ContainsAnyExcept(" \t,;\""))
                yield return (index + 1, line);
        }
    }

    public SimulationOptionsException Error(string problem) => new(Setting, $"names {Path}, which {problem}", Allowed);

    public string Warning(string problem) => $"{Path} {problem}.";

    /// <summary>Reads the lines. Strips byte-order marks from each, because concatenated files have them in the middle.</summary>
    private IEnumerable<string> AllLines() => File.ReadLines(Path, InputFile.StrictUtf8).Select(line => line.TrimStart('\uFEFF'));

    private CsvFile WithSizeAndHash()
    {
        // The file is read several times, so reject pipes, which have no length.
        using var content = new FileInfo(Path).Length > 0 ? File.OpenRead(Path) : null;
        if (content is not { CanSeek: true, Length: > 0 and <= MaxBytes })
            throw Error($"is empty, a pipe, or longer than {MaxBytes >> 20} MiB");
        if (HasLongLine(content))
            throw Error($"has a line that is longer than {MaxLineBytes >> 20} MiB");

        content.Position = 0;
        return this with { Bytes = content.Length, Hash = Convert.ToHexString(SHA256.HashData(content)) };
    }

    /// <summary><see cref="File.ReadLines(string)"/> has no limit, so a wrong file without line ends would fill the memory.</summary>
    private static bool HasLongLine(FileStream content)
    {
        var length = 0;
        while (length <= MaxLineBytes && content.ReadByte() is >= 0 and var next)
            length = next is '\r' or '\n' ? 0 : length + 1;

        return length > MaxLineBytes;
    }
}
