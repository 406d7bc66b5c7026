namespace HyperToken.Tests.Shared;

/// <summary>The repository that the tests were built in.</summary>
internal static class Repository
{
    public const string Solution = "HyperToken.Akka.sln";

    public static string Root { get; } = FindRoot();

    public static string PathOf(string file) => Path.Combine(Root, file);

    /// <summary>Paths below the root, for a pattern with <c>*</c> in place of names.</summary>
    public static IEnumerable<string> Files(string pattern)
    {
        IEnumerable<string> folders = [Root];
        var parts = pattern.Split('/');
        foreach (var part in parts[..^1])
            folders = folders.SelectMany(folder => Directory.EnumerateDirectories(folder, part));

        return folders.SelectMany(folder => Directory.EnumerateFiles(folder, parts[^1]))
            .Select(file => Path.GetRelativePath(Root, file)).Order(StringComparer.Ordinal);
    }

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, Solution)))
                return folder.FullName;
        }

        throw new FileNotFoundException($"{Solution} is in no folder above {AppContext.BaseDirectory}.");
    }
}
