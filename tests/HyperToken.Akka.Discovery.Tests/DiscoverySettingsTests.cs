using Akka.Actor;
using Akka.Event;

namespace HyperToken.Discovery.Tests;

public sealed class DiscoverySettingsTests
{
    [Fact]
    public async Task A_time_without_a_unit_should_get_a_warning()
    {
        using var system = ActorSystem.Create(
            "shop", $"akka.discovery.hypertoken {{ secret = {Network.Secret}, bootstrap.stable-for = 120 }}");
        using var inbox = Inbox.Create(system);
        system.EventStream.Subscribe(inbox.Receiver, typeof(Warning));

        DiscoverySettings.Of(system);

        var warning = Assert.IsType<Warning>(await inbox.ReceiveAsync(Poll.Timeout));
        Assert.Contains("stable-for is 120 without a unit, and is read as 120 ms", $"{warning.Message}");
    }
}
