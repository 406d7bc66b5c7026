using System.CommandLine;

namespace HyperToken.Node.CommandLine;

/// <summary>The option <c>--claims</c> of the verbs that run peers.</summary>
internal static class ClaimsOption
{
    /// <param name="more">What else there is to know about the file in this verb.</param>
    public static Option<string?> Create(string more)
    {
        var option = new Option<string?>("--claims")
        {
            Description = $"File that keeps the claims of others over a restart; created if it does not exist. {more}",
            HelpName = "FILE",
        };
        option.Validators.Add(result =>
        {
            if (result.GetValue(option) is "")
                result.AddError("--claims is ''; allowed: the path of a file");
        });
        return option;
    }

    /// <summary>Writes the option as a setting in HOCON; nothing, if there is no file.</summary>
    public static string ToSetting(string? path) =>
        path is null ? "" : $"hypertoken.claims.file = \"{path.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"\n";
}
