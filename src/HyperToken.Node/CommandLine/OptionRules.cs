using System.CommandLine;

namespace HyperToken.Node.CommandLine;

/// <summary>
/// Rules between options. The parser checks them, so that <see cref="EnvironmentOptions"/> can ignore an environment variable that breaks a
/// rule.
/// </summary>
internal static class OptionRules
{
    /// <summary>Rejects an option that is given without another one.</summary>
    public static void Requires(this Option option, Option other, string message) => option.Validators.Add(result =>
    {
        if (result.GetResult(other) is null)
            result.AddError(message);
    });
}
