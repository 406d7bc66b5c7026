using HyperToken.Configuration;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using static HyperToken.Node.Tests.Access.HostedRelay;

namespace HyperToken.Node.Tests.Access;

/// <summary>Any peer can join an open relay and read its rooms, so such a relay must not pretend to protect them.</summary>
public sealed class OpenRelayTests(Issuer issuer) : IClassFixture<Issuer>
{
    [Theory]
    [InlineData("--client-token-file")]
    [InlineData("--jwt-key-file")]
    public async Task The_command_refuses_to_check_the_clients_of_an_open_relay(string option)
    {
        using var secret = new TemporaryFile(new string('s', 32));

        using var relay = NodeProcess.Start(["relay", "--listen", "127.0.0.1:0", "--open", option, secret.Path]);

        Assert.Equal(ExitCode.Usage, await relay.ExitAsync());
        Assert.Contains("--secret-file", relay.Error);
    }

    /// <summary>A route counts as protected if it has a policy, even without an access check.</summary>
    [Theory]
    [InlineData(Host.Server, Check.SharedToken)]
    [InlineData(Host.Server, Check.Users)]
    [InlineData(Host.Route, Check.Users)]
    [InlineData(Host.Route, Check.None)]
    public async Task The_library_refuses_that_too(Host host, Check check)
    {
        await using var relay = new HostedRelay(issuer);

        var refusal = await Assert.ThrowsAsync<HyperTokenConfigurationException>(() => relay.StartAsync(host, check, Open));

        Assert.Contains("hypertoken.network-secret", refusal.Message);
    }

    [Fact]
    public async Task A_relay_that_server_code_has_started_takes_no_access_check_later()
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.Server, Check.None, Open);
        var peer = await relay.Peer.Extension.StartPeerAsync(new PeerOptions());
        await peer.JoinAsync();
        await using var room = await peer.JoinRoomAsync("PLAN");

        await Assert.ThrowsAsync<HyperTokenConfigurationException>(
            () => ClientRelay.StartAsync(peer, new ClientSettings { Authorize = _ => new(RoomAccess.None) }));
    }

    [Fact]
    public async Task A_reload_adds_no_token_to_an_open_relay()
    {
        using var config = new TemporaryFile(Open);
        using var relay = await RunningNode.StartAsync("relay", "--config", config.Path);

        await File.WriteAllTextAsync(config.Path, $"{Open}\nhypertoken.relay.client-token = {SharedToken}");

        Assert.Contains("nothing has changed, because hypertoken.open is", await relay.AskAsync("reload"));
    }
}
