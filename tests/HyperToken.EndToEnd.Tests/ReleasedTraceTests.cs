using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests;

[Trait("Category", "Slow")]
public sealed class ReleasedTraceTests
{
    [ReleasedFact(NeedsMachines = true)]
    public async Task A_trace_should_cross_three_machines_and_pass_a_peer_of_the_latest_release()
    {
        using var machines = new Machines(3);
        var middle = $"{Machines.AddressOf(1)}:4100";
        using var released = NodeProcess.StartFrom(ReleasedPrograms.Latest, machines.On(1), ["peer", "--name", "old", "--listen", middle]);
        await released.ReadyAsync();

        // Both are leaves, so their only way to each other is the released peer.
        using var near = NodeProcess.StartOn(
            machines.On(0), "peer", "--name", "near", "--leaf", "--join", middle, "--admin", "127.0.0.1:9100");
        using var far = NodeProcess.StartOn(machines.On(2), "peer", "--name", "far", "--leaf", "--join", middle);
        await Task.WhenAll(near.JoinedAsync(), far.JoinedAsync());

        var text = "";
        await Poll.UntilAsync(
            async () => (text = await TraceAsync(machines.On(0))).Contains("2 of 2") && text.Contains("repair: nobody"), () => text);

        Assert.Matches(@"\nnear +0\.0 ms\n└─ old +[\d.]+ ms +[\d.]+ ms\n   └─ far +[\d.]+ ms", text);
        Assert.Equal(0, far.Messages);
    }

    private static async Task<string> TraceAsync(string[] machine)
    {
        string[] arguments = [.. machine[1..], "dotnet", Path.Combine(AppContext.BaseDirectory, "hypertoken.dll"), "trace"];
        using var process = Process.Start(new ProcessStartInfo(machine[0], arguments) { RedirectStandardOutput = true })!;
        return await process.StandardOutput.ReadToEndAsync();
    }
}
