using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests;

/// <summary>A <c>```csharp</c> block of a document; <see cref="SnippetTests"/> has the rule for them.</summary>
/// <param name="Document">The document's path in the repository.</param>
/// <param name="Line">The number of the block's first line.</param>
/// <param name="Code">Its lines.</param>
/// <param name="Prints">What it prints when it runs; nothing where it is only compiled.</param>
/// <param name="Before">The block that it continues.</param>
internal sealed partial record Snippet(string Document, int Line, string[] Code, string[] Prints, Snippet? Before)
{
    private const string ReleasedManual = "tests/released-manual";

    /// <summary>Whether it is a web application that is started, and ended once it listens.</summary>
    public bool Starts { get; private init; }

    public string Place => $"{Document}({Line})";

    /// <summary>A name for its project.</summary>
    public string Name => NoWord().Replace(Place, "-").Trim('-');

    /// <summary>The whole program. Its compiler errors name lines of the document.</summary>
    public string Program
    {
        get
        {
            // In a program all using directives come first, so those of a block that continues another move up.
            Snippet[] blocks = [.. Chain()];
            return string.Concat([
                .. blocks.Select(block => block.Part(0, block.Usings)),
                .. blocks.Select(block => block.Part(block.Usings, block.Code.Length)),
            ]);
        }
    }

    /// <summary>The packages beside ours that its manual tells the reader to add.</summary>
    public IEnumerable<(string Name, string Version)> Packages =>
        Installation.PackagesIn(IsReleased ? $"{ReleasedManual}/recipes-install.md" : Installation.Recipe)
            .Union(Installation.PackagesIn(Document));

    /// <summary>Is equal for two blocks that are the same program with the same output, wherever they stand.</summary>
    public string Identity => string.Join('\n', [.. Chain().SelectMany(block => block.Code), .. Prints, string.Concat(Packages)]);

    private bool IsReleased => Document.StartsWith(Path.Combine(ReleasedManual.Split('/')), StringComparison.Ordinal);

    private int Usings => Code.TakeWhile(line => Preamble().IsMatch(line)).Count();

    /// <summary>All blocks of the documents that users read.</summary>
    public static IEnumerable<Snippet> ReadAll() =>
        new[] { "README.md", "docs/*/*.md", "src/*/PACKAGE.md" }.SelectMany(Repository.Files).SelectMany(Read);

    /// <summary>All blocks of the latest release's manual.</summary>
    public static IEnumerable<Snippet> ReadReleased() => Repository.Files($"{ReleasedManual}/*.md").SelectMany(Read);

    /// <summary>README's program that bills orders.</summary>
    public static string ReadmeService => ReadAll()
        .Single(snippet => snippet.Document == "README.md" && snippet.Program.Contains("AddHyperToken", StringComparison.Ordinal)).Program;

    private static IEnumerable<Snippet> Read(string document)
    {
        var lines = File.ReadAllLines(Path.Combine(Repository.Root, document));
        Snippet? last = null;
        for (var fence = Array.IndexOf(lines, "```csharp"); fence >= 0; fence = Array.IndexOf(lines, "```csharp", fence + 1))
        {
            var code = lines[(fence + 1)..Array.IndexOf(lines, "```", fence)];
            var prints = new List<string>();
            Snippet? before = null;
            var starts = false;
            for (var above = fence - 1; above >= 0 && lines[above].StartsWith("<!--", StringComparison.Ordinal); above--)
            {
                if (PrintsRemark().Match(lines[above]) is { Success: true } match)
                    prints.Add(match.Groups[1].Value);
                else if (lines[above] == "<!-- starts -->")
                    starts = true;
                else if (lines[above] == "<!-- continues -->" && last is not null)
                    before = last;
                else
                    throw new InvalidDataException(
                        $"{document}({above + 1}): '{lines[above]}' says nothing about the block below it. See {nameof(SnippetTests)}.");
            }

            yield return last = new Snippet(document, fence + 2, code, [.. prints], before) { Starts = starts };
        }
    }

    private IEnumerable<Snippet> Chain() => Before is null ? [this] : Before.Chain().Append(this);

    private string Part(int from, int to) => from == to ? "" :
        $"#line {Line + from} \"{Path.Combine(Repository.Root, Document)}\"\n{string.Concat(Code[from..to].Select(line => line + "\n"))}";

    [GeneratedRegex(@"^(using (static )?[\w.]+( = [^;]+)?;|//|$)")]
    private static partial Regex Preamble();

    [GeneratedRegex(@"\W+")]
    private static partial Regex NoWord();

    [GeneratedRegex("^<!-- prints: (.+) -->$")]
    private static partial Regex PrintsRemark();
}
