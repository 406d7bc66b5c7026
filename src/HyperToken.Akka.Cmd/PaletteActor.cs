using Akka.Actor;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands;

/// <summary>Serves one pbm client. It adapts the types of Petabridge.Cmd, so that the commands do not depend on them.</summary>
internal sealed class PaletteActor : CommandHandlerActor
{
    public PaletteActor(HyperTokenExtension overlay, bool allowsChanges)
        : base(Definition)
    {
        foreach (var command in HyperTokenPalette.Commands)
            Process(
                command.Name,
                invocation => command.AnswerAsync(new CommandInvocation(invocation.Arguments, overlay), allowsChanges)
                    .PipeTo(Sender, success: ToResponse));
    }

    /// <summary>The names, arguments and help texts of all commands, for pbm.</summary>
    public static CommandPalette Definition { get; } = new("hypertoken", HyperTokenPalette.Commands.Select(Define).ToArray());

    private static CommandDefinition Define(PaletteCommand command)
    {
        var builder = new CommandDefinitionBuilder().WithName(command.Name).WithDescription(command.Help);
        foreach (var (@switch, name, help, isMandatory) in command.Arguments)
            builder = builder.WithArgument(argument =>
                argument.WithName(name).WithDescription(help).IsMandatory(isMandatory).WithSwitch(@switch));

        return builder.Build();
    }

    private static object ToResponse((string Text, bool IsError) answer) =>
        answer.IsError ? new ErroredCommandResponse(answer.Text) : new CommandResponse(answer.Text);
}
