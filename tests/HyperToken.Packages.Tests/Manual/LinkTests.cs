using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests.Manual;

public sealed partial class LinkTests
{
    private static readonly string[] Pages =
        ["*.md", "docs/*.md", "docs/*/*.md", "docker/*.md", "docker/*/*.md", "hocon/*.md", "src/samples/*/*.md", "tests/*/*.md"];

    [Fact]
    public void Every_link_should_lead_to_a_file_and_a_heading()
    {
        var links = Pages.SelectMany(Repository.Files)
            .SelectMany(page => Link().Matches(ProseOf(page)), (page, link) => (Page: page, Target: link.Groups[1].Value))
            .ToArray();

        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.True(Exists(link.Page, link.Target), $"{link.Page} links to {link.Target}"));
    }

    [Fact]
    public void Every_page_should_be_in_the_table_of_contents()
    {
        var contents = File.ReadAllText(Repository.PathOf("docs/toc.yml"));
        string[] kinds = ["tutorials", "recipes", "reference", "explanation"];

        Assert.All(
            kinds.SelectMany(kind => Repository.Files($"docs/{kind}/*.md"), (kind, page) => $"{kind}/{Path.GetFileName(page)}"),
            page => Assert.Contains(page, contents, StringComparison.Ordinal));
    }

    private static bool Exists(string page, string target)
    {
        var parts = target.Split('#');
        var file = parts[0] == "" ? page : Path.Combine(Path.GetDirectoryName(page)!, parts[0]);
        return File.Exists(Repository.PathOf(file)) && (parts.Length == 1 || AnchorsOf(file).Contains(parts[1]));
    }

    private static IEnumerable<string> AnchorsOf(string page) => ProseOf(page).Split('\n')
        .Where(line => line.StartsWith('#'))
        .Select(heading => Punctuation().Replace(heading, "").Trim().ToLowerInvariant().Replace(' ', '-'));

    private static string ProseOf(string page) => CodeBlock().Replace(File.ReadAllText(Repository.PathOf(page)), "");

    [GeneratedRegex(@"\]\((?!https?:)([^ )]+)")]
    private static partial Regex Link();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
