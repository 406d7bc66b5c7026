using System.Formats.Tar;
using System.IO.Compression;

namespace HyperToken.Tests.Shared;

/// <summary>A temporary copy of the files that a release has written. tests/released-data/README.md describes them.</summary>
internal sealed class ReleasedFiles : IDisposable
{
    private static readonly string[] Commits = ["77d5c31", "bb3fb8d", "5c140d6a", "2f6d450c", "f8387604", "6b3b4bc2", "9c241c00"];

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    public ReleasedFiles(string commit)
    {
        var path = Repository.PathOf($"tests/released-data/{commit}.tar.gz");
        using var archive = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _folder, overwriteFiles: false);
    }

    /// <summary>A release and all later ones.</summary>
    public static TheoryData<string> Since(string commit) => [.. Commits[Array.IndexOf(Commits, commit)..]];

    /// <summary>Returns a path that HOCON takes without escapes.</summary>
    public string PathOf(string name) => Path.Combine(_folder, name).Replace('\\', '/');

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
