using Akka.Actor;
using Akka.Configuration;

// The part of Petabridge.Cmd that HyperToken.Akka.Cmd uses, for machines whose package feed does not have it. The public members are those
// that its documentation and public programs show; what they do here is only what the tests need. Internal members are the tests' own.
namespace Petabridge.Cmd
{
    public sealed class CommandDefinitionBuilder
    {
        private readonly List<ArgumentBuilder> _arguments = [];
        private string _name = "";
        private string _description = "";

        public CommandDefinitionBuilder WithName(string name)
        {
            _name = name;
            return this;
        }

        public CommandDefinitionBuilder WithDescription(string description)
        {
            _description = description;
            return this;
        }

        public CommandDefinitionBuilder WithArgument(Action<ArgumentBuilder> build)
        {
            var argument = new ArgumentBuilder();
            build(argument);
            _arguments.Add(argument);
            return this;
        }

        public CommandDefinition Build() => new(_name, _description, _arguments);
    }

    /// <summary>The package has another name for it, which programs do not need to know.</summary>
    public sealed class ArgumentBuilder
    {
        internal string Name { get; private set; } = "";

        internal string Description { get; private set; } = "";

        internal bool Mandatory { get; private set; }

        internal List<string> Switches { get; } = [];

        public ArgumentBuilder WithName(string name)
        {
            Name = name;
            return this;
        }

        public ArgumentBuilder WithDescription(string description)
        {
            Description = description;
            return this;
        }

        public ArgumentBuilder IsMandatory(bool mandatory)
        {
            Mandatory = mandatory;
            return this;
        }

        public ArgumentBuilder WithSwitch(string text)
        {
            Switches.Add(text);
            return this;
        }
    }

    public sealed class CommandDefinition
    {
        internal CommandDefinition(string name, string description, IReadOnlyList<ArgumentBuilder> arguments) =>
            (Name, Description, Arguments) = (name, description, arguments);

        public string Name { get; }

        internal string Description { get; }

        internal IReadOnlyList<ArgumentBuilder> Arguments { get; }
    }

    public sealed class CommandPalette(string name, IEnumerable<CommandDefinition> commands)
    {
        internal string Name { get; } = name;

        internal IReadOnlyList<CommandDefinition> Commands { get; } = [.. commands];
    }

    public sealed class Command
    {
        internal Command(string name, IReadOnlyList<Tuple<string, string>> arguments) => (Name, Arguments) = (name, arguments);

        public IReadOnlyList<Tuple<string, string>> Arguments { get; }

        internal string Name { get; }
    }

    public class CommandResponse(string message, bool final = true)
    {
        internal string Message { get; } = message;

        internal bool Final { get; } = final;
    }

    public sealed class ErroredCommandResponse(string message, bool final = true) : CommandResponse(message, final);
}

namespace Petabridge.Cmd.Host
{
    public abstract class CommandHandlerActor(CommandPalette palette) : ReceiveActor
    {
        protected void Process(string name, Action<Command> handler)
        {
            if (palette.Commands.All(command => command.Name != name))
                throw new ArgumentException($"The palette has no command '{name}'.", nameof(name));

            Receive<Command>(command => command.Name == name, handler);
        }
    }

    public abstract class CommandPaletteHandler(CommandPalette palette)
    {
        public abstract Props HandlerProps { get; }

        internal CommandPalette Palette { get; } = palette;

        public virtual void OnRegister(PetabridgeCmd plugin)
        {
        }
    }

    public sealed partial class PetabridgeCmd : IExtension
    {
        // As the package's documentation has it.
        private static readonly Config Defaults = ConfigurationFactory.ParseString("petabridge.cmd { host = 0.0.0.0, port = 9110 }");

        private PetabridgeCmd(ExtendedActorSystem system)
        {
            Sys = system;
            system.Settings.InjectTopLevelFallback(Defaults);
        }

        public ExtendedActorSystem Sys { get; }

        internal List<CommandPaletteHandler> Palettes { get; } = [];

        /// <summary>The address that the host would listen on; null until it is started.</summary>
        internal string? Host { get; private set; }

        public static PetabridgeCmd Get(ActorSystem system) => system.WithExtension<PetabridgeCmd, Provider>();

        public void RegisterCommandPalette(CommandPaletteHandler palette)
        {
            palette.OnRegister(this);
            Palettes.Add(palette);
        }

        public void Start()
        {
            Host = Sys.Settings.Config.GetString("petabridge.cmd.host");
            Listen();
        }

        /// <summary>Only the stand-in package, in tests/stand-ins, opens a port.</summary>
        partial void Listen();

        private sealed class Provider : ExtensionIdProvider<PetabridgeCmd>
        {
            public override PetabridgeCmd CreateExtension(ExtendedActorSystem system) => new(system);
        }
    }
}
