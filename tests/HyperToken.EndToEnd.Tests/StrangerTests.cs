namespace HyperToken.EndToEnd.Tests;

/// <summary>A process that listens on all interfaces without a secret, and a stranger on another machine.</summary>
public sealed class StrangerTests
{
    /// <summary>The last one advertises loopback, so only the stranger's own address gives it away.</summary>
    [MachinesFact]
    public async Task Relays_and_cluster_members_should_start_but_admit_no_stranger()
    {
        using var machines = new Machines(2);
        string[][] commands =
        [
            ["relay"],
            ["peer", "--cluster", "127.0.0.1:4053"],
            ["peer", "--cluster", "127.0.0.1:4054", "--advertise", "ws://127.0.0.1:4102/overlay"],
        ];
        foreach (var (index, command) in commands.Index())
        {
            var port = 4100 + index;
            using var server = NodeProcess.StartOn(machines.On(0), [.. command, "--listen", $"0.0.0.0:{port}"]);
            await server.ReadyAsync();

            using var stranger = NodeProcess.StartOn(machines.On(1), "publish", "hello", "--join", $"{Machines.AddressOf(0)}:{port}");

            Assert.Equal(1, await stranger.ExitCodeAsync());
            Assert.Contains("--secret-file", stranger.Error, StringComparison.Ordinal);
            Assert.Empty(server.EverLinked);
        }
    }
}
