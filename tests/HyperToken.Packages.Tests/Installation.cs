using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests;

/// <summary>Reads the documents' instructions for installing a library.</summary>
internal static partial class Installation
{
    public const string Recipe = "docs/recipes/install.md";

    /// <summary>The packages that a document adds beside ours.</summary>
    public static IEnumerable<(string Name, string Version)> PackagesIn(string document) =>
        AddPackage().Matches(File.ReadAllText(Repository.PathOf(document))).Select(match => (match.Groups[1].Value, match.Groups[2].Value));

    [GeneratedRegex(@"^dotnet add package (\S+) --version (\S+)", RegexOptions.Multiline)]
    private static partial Regex AddPackage();
}
