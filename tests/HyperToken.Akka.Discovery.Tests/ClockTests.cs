using Akka.Actor;
using Akka.Discovery;

namespace HyperToken.Discovery.Tests;

/// <summary>Machines whose clocks are minutes apart cannot find each other's services, and say why.</summary>
public sealed class ClockTests : IAsyncLifetime
{
    private readonly Network _network = new();

    public Task InitializeAsync() => _network.InitializeAsync();

    public Task DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task An_instance_whose_clock_is_behind_should_say_so_and_be_registered_when_the_clock_is_set()
    {
        var (behind, log) = Start(minutesAhead: -5);
        var registration = Register(behind);
        await log.WaitForTextAsync("registered as shop");
        Assert.Contains(log.Warnings, warning => warning.Contains("clocks", StringComparison.Ordinal));
        Assert.False(registration.Registered.IsCompleted);

        behind.HyperToken().Clock.WallClock = TimeProvider.System;
        await registration.Registered.WaitAsync(Poll.Timeout);
    }

    [Theory]
    [InlineData(5, 0, "ahead of")]
    [InlineData(-5, 1, "behind")]
    public async Task A_lookup_with_a_wrong_clock_should_say_so(int minutesAhead, int found, string direction)
    {
        await Register(_network.Start()).Registered.WaitAsync(Poll.Timeout);
        var (searcher, log) = Start(minutesAhead);
        Assert.Equal(found, (await ServiceDirectory.For(searcher).FindAsync(new Lookup("shop"), Poll.Timeout)).Count);
        Assert.Contains(log.Warnings, warning => warning.Contains($"s {direction}", StringComparison.Ordinal));
    }

    private static ServiceRegistration Register(ActorSystem system) =>
        ServiceDirectory.For(system).Register(new Lookup("shop"), new ServiceDiscovery.ResolvedTarget("10.0.0.5", 1));

    private (ActorSystem System, RecordedLog Log) Start(int minutesAhead)
    {
        var system = _network.Start(RecordedLog.Config);
        system.HyperToken().Clock.WallClock = new WrongClock(minutesAhead);
        return (system, RecordedLog.Start(system));
    }

    private sealed class WrongClock(int minutesAhead) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddMinutes(minutesAhead);
    }
}
