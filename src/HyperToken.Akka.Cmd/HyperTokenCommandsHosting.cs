using Akka.Hosting;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands;

/// <summary>Adds HyperToken's commands for pbm (Petabridge.Cmd) to an actor system that Akka.Hosting starts.</summary>
public static class HyperTokenCommandsHosting
{
    /// <summary>
    /// Starts pbm's host with the palette <c>hypertoken</c>. It listens on 127.0.0.1. Call this after the methods that add configuration,
    /// and leave out <c>AddPetabridgeCmd</c>.
    /// </summary>
    /// <param name="akka">The actor system.</param>
    /// <param name="registerMore">Registers other palettes. For clusters, see <see cref="RegisterClusterCommands"/>.</param>
    public static AkkaConfigurationBuilder WithHyperTokenCommands(
        this AkkaConfigurationBuilder akka, Action<PetabridgeCmd>? registerMore = null)
    {
        ArgumentNullException.ThrowIfNull(akka);

        // By default, pbm listens on every network interface.
        return akka.AddHocon("petabridge.cmd.host = 127.0.0.1", HoconAddMode.Append).AddStartup((system, _) =>
        {
            var pbm = PetabridgeCmd.Get(system);
            pbm.RegisterCommandPalette(new HyperTokenCommands());
            registerMore?.Invoke(pbm);
            pbm.Start();
            return Task.CompletedTask;
        });
    }

    /// <summary>
    /// Registers pbm's own commands for clusters if <c>hypertoken.cmd.allow-changes</c> is on, because they can down members. Otherwise
    /// they answer with that setting.
    /// </summary>
    /// <param name="pbm">The host.</param>
    /// <param name="clusterCommands"><c>ClusterCommands.Instance</c> of the package Petabridge.Cmd.Cluster.</param>
    public static void RegisterClusterCommands(this PetabridgeCmd pbm, CommandPaletteHandler clusterCommands)
    {
        ArgumentNullException.ThrowIfNull(pbm);
        ArgumentNullException.ThrowIfNull(clusterCommands);
        var allowsChanges = CommandSettings.AllowsChanges(pbm.Sys.Settings.Config);
        pbm.RegisterCommandPalette(allowsChanges ? clusterCommands : new SwitchedOffClusterCommands());
    }
}
