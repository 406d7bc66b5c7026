using Akka.Actor;
using Akka.Configuration;
using HyperToken.Configuration;

namespace HyperToken.Tests.Configuration;

public sealed class MemoryBudgetsTests
{
    [Theory]
    [InlineData(768, "", 64, 64)]
    [InlineData(384, "", 32, 32)]
    [InlineData(96, "", 18, 8)]
    [InlineData(96, "broadcast.max-payload = 1 MiB", 8, 8)]
    [InlineData(96, "broadcast.max-payload = 63 MiB", 64, 8)]
    [InlineData(96, "broadcast.repair.max-bytes = 64 MiB, claims.max-bytes = 16 MiB", 64, 16)]
    [InlineData(96, "broadcast.repair.max-bytes = 1 MiB", 1, 8)]
    public async Task Only_budgets_that_are_not_set_should_follow_the_memory(long heapMiB, string set, long repairMiB, long claimsMiB)
    {
        var own = ConfigurationFactory.ParseString($"akka.loglevel = OFF, hypertoken {{ {set} }}");
        var system = ActorSystem.Create("test", own);
        system.HyperToken();
        await system.Terminate();

        // The extension has put the defaults into the system's configuration.
        foreach (var config in (Config[])[own, own.WithFallback(HyperTokenSettings.DefaultConfig), system.Settings.Config])
        {
            var peer = HyperTokenSettings.Create(config, heapMiB << 20).Peer;
            Assert.Equal((repairMiB << 20, claimsMiB << 20), (peer.Broadcast.Repair.MaxBytes, peer.Claims.MaxBytes));
        }
    }

    [Fact]
    public void A_container_of_one_gibibyte_should_have_the_settings_of_any_larger_machine() =>
        Assert.Equal(
            HyperTokenSettings.Create(ConfigurationFactory.Empty, 1L << 40),
            HyperTokenSettings.Create(ConfigurationFactory.Empty, 768 << 20));
}
