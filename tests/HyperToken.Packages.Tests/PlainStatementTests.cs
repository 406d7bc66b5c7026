using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests;

/// <summary>Keeps forms out of the source that save a line, and cost the reader a second look. No analyzer of the SDK finds them.</summary>
public sealed partial class PlainStatementTests
{
    private static readonly (string Path, string Code)[] Source =
    [
        .. Directory.EnumerateFiles(Repository.PathOf("src"), "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Split(Path.DirectorySeparatorChar).Intersect(["bin", "obj"]).Any())
            .Select(path => (Path.GetRelativePath(Repository.Root, path), CommentOrRawString().Replace(File.ReadAllText(path), ""))),
    ];

    [Fact]
    public void The_source_should_do_one_thing_in_each_statement() =>
        Assert.Equal([], Source.SelectMany(file => Find(file.Code).Select(form => $"{file.Path}: {form}")));

    [Theory]
    [InlineData("(a, b) = (x, y);", true)]
    [InlineData("var (a, b) =\n    (F(x), y);", true)]
    [InlineData("(c ? ref a : ref b) = 1;", true)]
    [InlineData("n += c ? 1 : 0;", true)]
    [InlineData("return time + -span;", true)]
    [InlineData("all.Add(key, item = new Item());", true)]
    [InlineData("Wake(next.At = now);", true)]
    [InlineData("(a, b) = (b, a % b);", false)]
    [InlineData("(items[i], items[j]) = (items[j], items[i]);", false)]
    [InlineData("var (a, b) = Split(x, y);", false)]
    [InlineData("var (a, b) = (x ?? y).Parts;", false)]
    [InlineData("void Run(string name, int count = 1);", false)]
    public void The_check_should_allow_swaps_and_real_deconstructions(string code, bool isFound) => Assert.Equal(isFound, Find(code).Any());

    private static IEnumerable<string> Find(string code) => ParallelAssignment().Matches(code)
        .Where(assignment => !IsSwap(assignment))
        .Concat(Shorthand().Matches(code))
        .Select(match => match.Value);

    /// <summary>Whether a value needs one of the targets before it, as it was before the statement.</summary>
    private static bool IsSwap(Match assignment)
    {
        var targets = assignment.Groups["targets"].Value.Split(", ");
        var values = assignment.Groups["value"].Captures;
        return values.Index().Any(value => targets.Take(value.Index).Any(target => value.Item.Value.Contains(target)));
    }

    [GeneratedRegex("//.*|\"{3}(?s:.*?)\"{3}")]
    private static partial Regex CommentOrRawString();

    /// <summary>A value ends at a comma outside its own brackets.</summary>
    [GeneratedRegex("""
        \((?<targets>[^()\n]+,[^()\n]+)\)\s=\s+\(
        ((?<value>(?>[^,;(\[{}\])]|(?<open>[(\[{])|(?<-open>[}\])])|(?(open),|(?!)))+)(?(open)(?!))[,)]){2,}(?<=\))[;)]
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex ParallelAssignment();

    [GeneratedRegex("""
        \?\sref\s
        | [+-]=\s[^;]*\?\s(1\s:\s0|0\s:\s1);
        | [\w)]\s\+\s-[a-zA-Z_(]
        | ^[^"\n{\[]*[\w>]\(([^"()\n{]*,\s)?[\w.]+\s(\?\?|[+|])?=\s
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Shorthand();
}
