using Akka.Actor;
using HyperToken.Configuration;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands;

/// <summary>
/// The command palette <c>hypertoken</c> for pbm, the Petabridge.Cmd client. Its commands inspect the peers of an actor system. Register an
/// instance with the <see cref="PetabridgeCmd"/> of each system, or let <see cref="HyperTokenCommandsHosting.WithHyperTokenCommands"/> do
/// it.
/// </summary>
public sealed class HyperTokenCommands : CommandPaletteHandler
{
    private Props? _handler;

    /// <summary>Creates a palette for one actor system.</summary>
    public HyperTokenCommands()
        : base(PaletteActor.Definition)
    {
    }

    /// <summary>The props of the actor that serves one pbm client.</summary>
    /// <exception cref="InvalidOperationException">The palette is not registered yet.</exception>
    public override Props HandlerProps =>
        _handler ?? throw new InvalidOperationException("Register the palette first: PetabridgeCmd.RegisterCommandPalette.");

    /// <summary>
    /// Reads the settings (<c>hypertoken.cmd</c>). <see cref="PetabridgeCmd"/> calls this when the palette is registered.
    /// </summary>
    /// <exception cref="HyperTokenConfigurationException">A setting is invalid, or pbm listens beyond loopback.</exception>
    public override void OnRegister(PetabridgeCmd plugin)
    {
        ArgumentNullException.ThrowIfNull(plugin);
        var config = plugin.Sys.Settings.Config;
        CommandSettings.RequireLoopback(config);
        var allowsChanges = CommandSettings.AllowsChanges(config);
        var overlay = HyperTokenExtension.For(plugin.Sys);
        _handler = Props.Create(() => new PaletteActor(overlay, allowsChanges));
        base.OnRegister(plugin);
    }
}
