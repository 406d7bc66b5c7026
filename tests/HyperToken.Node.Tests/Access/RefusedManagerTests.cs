using System.Collections.Concurrent;
using Akka.Actor;

namespace HyperToken.Node.Tests.Access;

public sealed class RefusedManagerTests(Issuer issuer) : IClassFixture<Issuer>
{
    [Theory]
    [InlineData("")]
    [InlineData(HostedRelay.Secret)]
    public async Task A_manager_that_a_relay_refuses_learns_of_the_secret_before_it_counts_as_connected(string secret)
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.Server, Check.None, secret);
        using var system = ActorSystem.Create("app", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\n{LongTimeouts.Sockets}");
        await using var manager = new RoutedPeerManager(system, new RoutedPeerManagerOptions { Url = relay.Address });
        var failures = new ConcurrentQueue<string>();
        manager.ConnectionFailed += (_, failed) => failures.Enqueue(failed.Message);

        Assert.Equal(0, (await manager.ConnectAsync()).Contacts);

        Assert.Contains("secret", failures.FirstOrDefault());
    }
}
