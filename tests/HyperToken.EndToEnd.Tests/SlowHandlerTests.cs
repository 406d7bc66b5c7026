using HyperToken.EndToEnd.Tests.Applications;

namespace HyperToken.EndToEnd.Tests;

/// <summary>An application's handler is slower than the messages that another process publishes.</summary>
public sealed class SlowHandlerTests
{
    /// <summary>The heap of a container of 256 MiB. The messages are more than twice as much.</summary>
    private const string SmallHeap = "DOTNET_GCHeapHardLimit=0xC000000";

    [LinuxFact]
    [Trait("Run", "Nightly")]
    public async Task A_slow_handler_should_be_warned_of_and_told_what_it_missed_while_the_process_lives_on()
    {
        var address = $"127.0.0.1:{Ports.Free()}";
        using var publisher = NodeProcess.Start("peer", "--listen", address);
        await publisher.ReadyAsync();
        using var application = new ApplicationProcess(["env", SmallHeap], nameof(SlowHandler), address);
        await application.LineAsync("subscribed");

        // A hundred at a time, so that the link drops none on a busy machine.
        var line = new string('x', 30_000);
        for (var sent = 1; sent <= SlowHandler.Messages; sent++)
        {
            await publisher.BroadcastAsync(line);
            if (sent % 100 == 0)
                await application.LineAsync($"fast: {sent}.");
        }

        Assert.Matches("slow: [1-9][0-9]* handled, [1-9][0-9]* missed", await application.LineAsync("slow:"));
        Assert.Matches("(?s)falls behind.*is too slow, and misses messages", application.Output);
    }
}
