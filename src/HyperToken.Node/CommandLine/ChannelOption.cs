using System.CommandLine;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.CommandLine;

/// <summary>The option <c>--channel</c>.</summary>
internal static class ChannelOption
{
    public static Option<string?> Create(string description)
    {
        var option = new Option<string?>("--channel") { Description = description, HelpName = "NAME" };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var name] && FindMistake(name.Value) is { } mistake)
                result.AddError($"--channel: {mistake}");
        });
        return option;
    }

    /// <summary>The parser takes an unknown option for a value, so a forgotten name would choose a channel that nobody is in.</summary>
    private static string? FindMistake(string name) => name.StartsWith("--", StringComparison.Ordinal)
        ? "the name is missing, or looks like an option"
        : ChannelId.FindProblem(name)?.TrimEnd('.');
}
