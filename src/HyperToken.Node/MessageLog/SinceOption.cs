using System.CommandLine;
using HyperToken.Common.UserInput;

namespace HyperToken.Node.MessageLog;

/// <summary>The option <c>--since</c>: the time at which <c>log</c> or a new subscription begins.</summary>
internal static class SinceOption
{
    public static Option<string?> Create(string effect)
    {
        var option = new Option<string?>("--since") { Description = $"{effect}: {PastTime.AllowedFormats}", HelpName = "TIME" };
        option.Validators.Add(result =>
        {
            if (PastTime.TryParse(result.GetValue(option), DateTimeOffset.UtcNow) is null)
                result.AddError($"--since is '{result.GetValue(option)}'; allowed: {PastTime.AllowedFormats}");
        });
        return option;
    }
}
