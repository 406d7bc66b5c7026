using Akka.Actor;
using Akka.Hosting;
using HyperToken.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands.Tests;

public sealed class HostingTests
{
    [Fact]
    public async Task The_host_of_pbm_should_listen_on_loopback()
    {
        var other = new OtherPalette();
        using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("shop", akka => akka
            .AddHocon("akka.loglevel = OFF", HoconAddMode.Append)
            .WithHyperTokenCommands(pbm => pbm.RegisterCommandPalette(other)))).Build();
        await host.StartAsync();

        var pbm = PetabridgeCmd.Get(host.Services.GetRequiredService<ActorSystem>());

        Assert.Equal("127.0.0.1", pbm.Host);
        Assert.Equal(["hypertoken", "other"], pbm.Palettes.Select(palette => palette.Palette.Name));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("")]
    [InlineData("petabridge.cmd.host = 10.0.0.5")]
    public void A_host_that_other_machines_can_reach_should_not_get_the_commands(string hocon)
    {
        using var system = ActorSystem.Create("shop", $"akka.loglevel = OFF\n{hocon}");

        var refusal = Assert.Throws<HyperTokenConfigurationException>(
            () => PetabridgeCmd.Get(system).RegisterCommandPalette(new HyperTokenCommands()));

        Assert.Contains("petabridge.cmd.host = 127.0.0.1", refusal.Message);
    }

    [Fact]
    public async Task The_commands_for_clusters_should_name_their_setting_by_default()
    {
        using var system = ActorSystem.Create("shop", "akka.loglevel = OFF");
        var pbm = PetabridgeCmd.Get(system);

        pbm.RegisterClusterCommands(new OtherPalette());

        var handler = system.ActorOf(Assert.Single(pbm.Palettes).HandlerProps);
        var answer = await handler.Ask<ErroredCommandResponse>(new Command("down", []), TimeSpan.FromSeconds(60));
        Assert.Contains("hypertoken.cmd.allow-changes = on", answer.Message);
    }

    [Fact]
    public void The_commands_for_clusters_should_be_registered_if_changes_are_allowed()
    {
        using var system = ActorSystem.Create("shop", "akka.loglevel = OFF\nhypertoken.cmd.allow-changes = on");
        var commands = new OtherPalette();

        PetabridgeCmd.Get(system).RegisterClusterCommands(commands);

        Assert.Same(commands, Assert.Single(PetabridgeCmd.Get(system).Palettes));
    }

    [Fact]
    public void The_public_surface_should_be_the_one_agreed_on() =>
        ApprovedApi.Check("HyperToken.Akka.Cmd", typeof(HyperTokenCommands), typeof(HyperTokenCommandsHosting));

    private sealed class OtherPalette() : CommandPaletteHandler(new CommandPalette("other", []))
    {
        public override Props HandlerProps => Props.Empty;
    }
}
