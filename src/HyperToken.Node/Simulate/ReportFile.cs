namespace HyperToken.Node.Simulate;

/// <summary>The file of <c>--report</c>.</summary>
/// <param name="Folder">Its folder.</param>
/// <param name="Name">The file name.</param>
/// <param name="Command">The command line, quoted for a shell.</param>
internal sealed record ReportFile(ResultFolder Folder, string Name, string Command)
{
    /// <exception cref="UsageException">The path names no file.</exception>
    public static ReportFile Of(string path, IEnumerable<string> arguments) =>
        Path.GetFileName(path) is { Length: > 0 } name && !Directory.Exists(path)
            ? new ReportFile(
                new ResultFolder(Path.GetDirectoryName(path) is { Length: > 0 } folder ? folder : ".", $"--report {path}"),
                name,
                string.Join(' ', arguments.Select(Quote).Prepend("hypertoken")))
            : throw new UsageException($"--report is '{path}'; name a file, such as report.html.");

    private static string Quote(string argument) =>
        argument.Length > 0
        && argument.All(character => char.IsLetterOrDigit(character) || "-_.,:/@+=".Contains(character, StringComparison.Ordinal))
            ? argument
            : $"'{argument.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
