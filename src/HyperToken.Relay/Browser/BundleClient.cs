using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Microsoft.Build.Framework;
using NUglify;
using NUglify.JavaScript;

/// <summary>
/// Bundles and minifies the browser client. MSBuild compiles this task for .NET Standard 2.0 from Bundle.targets; it is not part of the
/// assembly.
/// </summary>
public sealed class BundleClient : Microsoft.Build.Utilities.Task
{
    // Ordered as NUglify assigns them to variables, because a few frequent letters compress best.
    private const string Letters = "ntirufeoshclavypwbkdgzjmqxABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private const string Import = "(?m)^import .* from \"(.*)\";";
    private const string Word = @"\w+";

    private readonly HashSet<string> _joined = new HashSet<string>();

    [Required]
    public string Entry { get; set; }

    public string InternalNames { get; set; }

    [Required]
    public string Bundle { get; set; }

    public override bool Execute()
    {
        var changes = TreeModifications.LocalRenaming | TreeModifications.CombineVarStatements | TreeModifications.MinifyNumericLiterals
            | TreeModifications.BooleanLiteralsToNotOperators;
        var settings = new CodeSettings { SourceMode = JavaScriptSourceMode.Module, KillSwitch = ~(long)changes };
        var result = Uglify.Js(ShortenPrivateMembers(ShortenConstants(Join(Entry))), settings);
        foreach (var error in result.Errors)
            Log.LogError("The client for web pages cannot be shortened: " + error);

        if (!result.HasErrors)
            File.WriteAllText(Bundle, string.IsNullOrEmpty(InternalNames) ? result.Code : ShortenInternalMembers(result.Code));

        return !result.HasErrors;
    }

    /// <summary>Puts each file after its imports, so that their constants are initialized when it runs.</summary>
    private string Join(string path)
    {
        if (!_joined.Add(Path.GetFullPath(path)))
            return "";

        var text = File.ReadAllText(path);
        var folder = Path.GetDirectoryName(path);
        var imported = Find(text, Import).Reverse().Select(line => Join(Path.Combine(folder, line.Groups[1].Value)));
        return string.Concat(imported) + Regex.Replace(text, path == Entry ? Import : Import + "|^export ", "");
    }

    /// <summary>
    /// Shortens private members, which NUglify does not. They are the only words after a '#', and each class can reuse the same short
    /// names.
    /// </summary>
    private static string ShortenPrivateMembers(string text)
    {
        const string Name = "(?<=#)" + Word;
        var classes = Regex.Split(text, "(?m)^(?=(?:export )?class )");
        return string.Concat(classes.Select(each => Rename(each, Name, Find(each, Name).Select(name => name.Value).Distinct().ToList())));
    }

    /// <summary>
    /// Inlines numeric constants, and replaces "const" by the shorter "let". That is safe, because ESLint rejects assignments to constants.
    /// </summary>
    private static string ShortenConstants(string text)
    {
        foreach (var number in Find(text, @"(?m)^const ([A-Z_]+) = ([\d_ <]+);"))
        {
            var name = number.Groups[1].Value;
            var value = number.Groups[2].Value.Replace("_", "");
            text = Regex.Replace(text.Replace(number.Value, ""), $@"\b{name}\b", $"({value})");
        }

        return Regex.Replace(text, @"\bconst\b", "let");
    }

    /// <summary>
    /// Shortens the members listed in the file <see cref="InternalNames"/>. Variables have their short names by now, so a listed word can
    /// only be a member.
    /// </summary>
    private string ShortenInternalMembers(string text)
    {
        var names = Find(Regex.Replace(File.ReadAllText(InternalNames), "#.*", ""), Word).Select(name => name.Value);
        var uses = Find(text, Word).ToLookup(word => word.Value);
        return Rename(text, Word, names.OrderByDescending(name => uses[name].Count()).ToList());
    }

    private static string Rename(string text, string pattern, List<string> names) =>
        Regex.Replace(text, pattern, word => names.Contains(word.Value) ? ShortName(names.IndexOf(word.Value)) : word.Value);

    /// <summary>
    /// Returns a letter. When letters run out it appends a number, because a second letter could collide with another member, such as "id".
    /// </summary>
    private static string ShortName(int index) =>
        Letters[index % Letters.Length] + (index < Letters.Length ? "" : $"{index / Letters.Length}");

    private static IEnumerable<Match> Find(string text, string pattern) => Regex.Matches(text, pattern).Cast<Match>();
}
