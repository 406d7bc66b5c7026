using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;

namespace HyperToken.Node.Configuration;

/// <summary>Reads the file of <c>--config</c>, and rejects one that would not do what its author expects.</summary>
internal static partial class ConfigFile
{
    /// <summary>Reads a HOCON file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="readVariable">Returns the value of an environment variable, or null.</param>
    /// <param name="error">Receives warnings about non-fatal mistakes.</param>
    /// <exception cref="UsageException">The file cannot be read, is not HOCON, or has a setting outside its section.</exception>
    public static Config Read(string path, Func<string, string?> readVariable, TextWriter error)
    {
        var hocon = ReadText(path);
        var syntax = new HoconSyntax(hocon);
        if (syntax.IsTooDeep)
            throw TooDeep(path);
        if (syntax.HasBrokenList)
            throw NotHocon("a list in it has a } too many");

        try
        {
            var config = Parse(HoconVariables.Substitute(hocon, Parse, readVariable));
            if (IsCyclic(path, config.Root, new HashSet<HoconValue>(ReferenceEqualityComparer.Instance)))
                throw NotHocon("a ${…} in it refers to itself");
            if (config.Root?.GetObject()?.Items.FirstOrDefault(item => item.Value.Values.Count == 0) is { Key: { } name })
                throw NotHocon($"'{name}' has no value; settings look like NAME = VALUE");
            if (MisplacedSettings.Find(config) is var (found, correctPath))
            {
                throw syntax.FirstMistake is { } cause
                    ? NotHocon(cause)
                    : new UsageException($"--config {path}: {found} has no effect where it stands; it belongs at {correctPath}.");
            }

            if (syntax.FirstMistake is { } mistake)
            {
                // Throws if a setting is invalid. The catch block then reports the syntax mistake, which is the likely cause.
                HyperTokenSettings.Create(config);
                error.WriteLine($"hypertoken: --config {path} may be misread: {mistake}.");
            }

            AkkaNumbers.Normalize(config, warning => error.WriteLine($"hypertoken: --config {path}: {warning}."));
            TimeUnits.AddMissing(config, setting => $"--config {path}: {setting}", error);
            return config;
        }
        catch (Exception wrong) when (wrong is FormatException or NotSupportedException or ArgumentException or ConfigurationException
            or HyperTokenConfigurationException)
        {
            throw NotHocon(wrong.Message.TrimEnd('.'));
        }

        UsageException NotHocon(string problem) =>
            new($"--config {path} is not HOCON: {syntax.FirstMistake ?? problem}. See hocon/peer.conf for an example.");
    }

    /// <summary>Validates the file more strictly than at startup, because warnings from a running process go unnoticed.</summary>
    /// <exception cref="UsageException">The file is empty, missing or a pipe, or it has a syntax mistake.</exception>
    public static void CheckForReload(string? path)
    {
        if (path is null)
            return;
        if (!HasContent(path))
            throw new UsageException($"--config {path} is empty, missing or a pipe.");
        if (new HoconSyntax(ReadText(path)).FirstMistake is { } mistake)
            throw new UsageException($"--config {path} may be misread: {mistake}.");
    }

    /// <summary>Whether a file refers to an environment variable. Looks for the end of <c>${NAME}</c> or <c>${?NAME}</c>.</summary>
    public static bool UsesVariable(string path, string variable)
    {
        try
        {
            return HasContent(path) && InputFile.ReadText(path).Contains($"{variable}}}", StringComparison.Ordinal);
        }
        catch (Exception failed) when (IsUnreadable(failed))
        {
            // The Read method reports an unreadable file.
            return false;
        }
    }

    /// <summary>Whether a path names a file that is not empty. A pipe has no length, and can be read only once.</summary>
    private static bool HasContent(string path)
    {
        try
        {
            var file = new FileInfo(path);
            return (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Length: > 0 };
        }
        catch (Exception failed) when (IsUnreadable(failed))
        {
            return false;
        }
    }

    private static string ReadText(string path)
    {
        try
        {
            // Akka.NET recognises only LF line endings, and misses an = that is the last character.
            return InputFile.ReadText(path).ReplaceLineEndings("\n") + "\n";
        }
        catch (Exception failed) when (IsUnreadable(failed))
        {
            throw new UsageException($"--config {path} cannot be read: {failed.Message} Name a readable HOCON file.");
        }
    }

    private static bool IsUnreadable(Exception failed) => failed is IOException or UnauthorizedAccessException or ArgumentException;

    private static UsageException TooDeep(string path) =>
        new($"--config {path} is nested more than {HoconSyntax.MaxDepth} levels deep. See hocon/peer.conf for an example.");

    private static Config Parse(string hocon)
    {
        try
        {
            return ConfigurationFactory.ParseString(
                hocon, _ => throw new ConfigurationException("it includes another file, which is not supported"));
        }
        catch (FormatException wrong) when (UnknownToken().Match(wrong.Message) is { Success: true } token)
        {
            var position = int.Parse(token.Groups["position"].Value, CultureInfo.InvariantCulture);
            throw new FormatException(
                $"line {HoconSyntax.LineAt(hocon, position)} has a '{hocon[position]}' where a name is expected", wrong);
        }
    }

    /// <summary>Whether a value contains itself. Reading such a value with Akka.NET would crash the process.</summary>
    /// <exception cref="UsageException">Sections, dotted names and substitutions together are nested too deeply.</exception>
    private static bool IsCyclic(string path, HoconValue? value, HashSet<HoconValue> ancestors)
    {
        if (value is null)
            return false;
        if (ancestors.Count > HoconSyntax.MaxDepth)
            throw TooDeep(path);
        if (!ancestors.Add(value))
            return true;

        var inner = value.Values.SelectMany(element => element switch
        {
            HoconSubstitution substitution => [substitution.ResolvedValue],
            HoconObject section => section.Items.Values,
            HoconArray list => list,
            _ => Enumerable.Empty<HoconValue?>(),
        });
        var isCyclic = inner.Any(one => IsCyclic(path, one, ancestors));
        ancestors.Remove(value);
        return isCyclic;
    }

    [GeneratedRegex("^Unknown token at position (?<position>[0-9]+)")]
    private static partial Regex UnknownToken();
}
