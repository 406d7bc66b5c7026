using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary><c>peer</c> with the heap that .NET takes in a small container.</summary>
public sealed class SmallContainerTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [LinuxFact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public async Task A_peer_with_a_log_should_publish_more_than_its_memory_holds_and_say_once_what_it_has_lowered()
    {
        var limits = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x7800000", ["DOTNET_gcServer"] = "0" };
        using var peer = NodeProcess.StartWith(
            limits, "peer", "--listen", "127.0.0.1:0", "--json", "--message-log", Path.Combine(_folder.Path, "log.db"));
        await peer.ShowsAsync("ready");
        var line = new string('x', 100_000);
        for (var count = 0; count < 1500; count++)
            await peer.Input.WriteLineAsync(line).WaitAsync(Poll.Timeout);

        await peer.SignalAsync("TERM");

        Assert.Equal(ExitCode.Success, await peer.ExitAsync());
        Assert.DoesNotContain("OutOfMemory", peer.Error);
        Assert.Single(peer.ErrorLines, text => text.Contains("repair.max-bytes is 18 MiB", StringComparison.Ordinal));
    }

    public void Dispose() => _folder.Dispose();
}
