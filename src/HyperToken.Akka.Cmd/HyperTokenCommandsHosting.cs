using Akka.Hosting;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands;

/// <summary>Adds HyperToken's commands for pbm (Petabridge.Cmd) to an actor system that Akka.Hosting starts.</summary>
public static class HyperTokenCommandsHosting
{
    /// <summary>
    /// Starts pbm's host with the palette <c>hypertoken</c>. It listens on 127.0.0.1, unless the configuration has another
    /// <c>petabridge.cmd.host</c>. Call this after the methods that add configuration, and leave out <c>AddPetabridgeCmd</c>.
    /// </summary>
    /// <param name="akka">The actor system.</param>
    /// <param name="registerMore">Registers other palettes, such as pbm's own for clusters.</param>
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
}
