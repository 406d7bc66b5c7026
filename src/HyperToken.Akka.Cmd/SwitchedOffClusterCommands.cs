using Akka.Actor;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands;

/// <summary>Takes the place of pbm's palette <c>cluster</c> while changes are off, so that its commands say how to turn them on.</summary>
internal sealed class SwitchedOffClusterCommands() : CommandPaletteHandler(Definition)
{
    private static readonly string[] Names = ["show", "tail", "join", "leave", "down", "down-unreachable"];
    private static readonly CommandPalette Definition = new("cluster", Names.Select(Define).ToArray());

    public override Props HandlerProps => Props.Create<Handler>();

    private static CommandDefinition Define(string name) => new CommandDefinitionBuilder()
        .WithName(name)
        .WithDescription(PaletteCommand.SwitchedOff(name))
        .WithArgument(argument => argument.WithName("address").WithDescription("A node.").IsMandatory(false).WithSwitch("-a"))
        .Build();

    private sealed class Handler : CommandHandlerActor
    {
        public Handler()
            : base(Definition)
        {
            foreach (var name in Names)
                Process(name, _ => Sender.Tell(new ErroredCommandResponse(PaletteCommand.SwitchedOff(name))));
        }
    }
}
