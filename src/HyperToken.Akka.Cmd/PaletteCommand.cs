using System.Text.Json;
using Akka.Actor;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;
using HyperToken.Operations;

namespace HyperToken.Commands;

/// <summary>A command of <see cref="HyperTokenPalette"/>, run from pbm (Petabridge.Cmd).</summary>
/// <param name="Name">The word after <c>hypertoken</c>.</param>
/// <param name="Help">The description in pbm's help.</param>
/// <param name="Arguments">The arguments that it takes.</param>
/// <param name="Run">Runs the command, and returns a record or lines to display.</param>
internal sealed record PaletteCommand(
    string Name, string Help, IReadOnlyList<PaletteArgument> Arguments, Func<CommandInvocation, Task<object>> Run)
{
    /// <summary>Whether the command changes state or shows a payload, and so needs <c>allow-changes</c>.</summary>
    public bool IsRestricted { get; init; }

    /// <summary>A switch with which the command needs <c>allow-changes</c>, or null.</summary>
    public string? RestrictedSwitch { get; init; }

    public static string SwitchedOff(string name) => $"'{name}' is switched off. To allow it, set hypertoken.cmd.allow-changes = on.";

    /// <summary>Runs the command, and returns the text that pbm prints.</summary>
    public async Task<(string Text, bool IsError)> AnswerAsync(CommandInvocation invocation, bool allowsChanges)
    {
        if (IsRestricted && !allowsChanges)
            return (SwitchedOff(Name), IsError: true);
        if (RestrictedSwitch is not null && !allowsChanges && invocation.ExactValueOf(RestrictedSwitch) is not null)
            return (SwitchedOff($"{Name} {RestrictedSwitch}"), IsError: true);

        try
        {
            var answer = await Run(invocation).ConfigureAwait(false);
            var json = allowsChanges ? JsonSerializerOptions.Web : ViewFormat.PublicJson;
            var lines = answer is IEnumerable<string> text
                ? text.Select(Printable.Of)
                : AnswerView.Of(JsonSerializer.SerializeToElement(answer, answer.GetType(), json));
            return (string.Join('\n', lines), IsError: false);
        }
        catch (AskTimeoutException)
        {
            return ("The peer did not answer in time.", IsError: true);
        }
        catch (Exception failed)
        {
            return (Printable.Of(failed.Message), IsError: true);
        }
    }
}

/// <summary>An argument of a command: a switch such as <c>-p</c>, and a value after it.</summary>
internal sealed record PaletteArgument(string Switch, string Name, string Help, bool IsMandatory = true);
