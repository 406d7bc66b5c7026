using System.Text.Json;
using HyperToken.Node.Configuration;

namespace HyperToken.Node.Tests;

public sealed class TimeWithoutUnitTests
{
    [Theory]
    [InlineData("hypertoken.relay.ice.turn-lifetime", 31_536_000, "8.76 h")]
    [InlineData("hypertoken.log.confirm-timeout", 3600, "3.6 s")]
    [InlineData("hypertoken.kademlia.query-timeout", 2, "2 ms")]
    [InlineData("hypertoken.supernode.min-uptime", 600, "600 ms")]
    [InlineData("hypertoken.relay.resume-limit", 30, "30 ms")]
    [InlineData("akka.cluster.failure-detector.acceptable-heartbeat-pause", 10, "10 ms")]
    public void An_implausible_time_in_a_file_should_keep_its_meaning_and_get_a_warning(string setting, int number, string read)
    {
        var (time, warnings) = Read(setting, $"{number}");

        Assert.Equal(TimeSpan.FromMilliseconds(number), time);
        Assert.Contains($"{setting} is {number} without a unit, and is read as {read}. Write {number} s for seconds", warnings);
    }

    [Theory]
    [InlineData("hypertoken.log.keep-for", "3600 ms")]
    [InlineData("hypertoken.log.confirm-timeout", "5000")]
    [InlineData("hypertoken.kademlia.query-timeout", "100")]
    [InlineData("hypertoken.broadcast.linger", "5")]
    [InlineData("hypertoken.relay.room.max-keep-state", "0")]
    [InlineData("hypertoken.kademlia.k", "8")]
    public void A_plausible_value_should_get_no_warning(string setting, string value) => Assert.Empty(Read(setting, value).Warnings);

    [Theory]
    [InlineData("hypertoken.log.keep-for")]
    [InlineData("hypertoken.broadcast.repair.window")]
    [InlineData("hypertoken.relay.room.max-keep-state")]
    public async Task A_retention_in_a_file_should_be_refused(string setting)
    {
        using var file = new TemporaryFile($"{setting} = 86400");

        var refusal = await Verb.RefusalOfAsync(["relay", "--listen", "127.0.0.1:0", "--config", file.Path]);

        Assert.Contains("is '86400', without a unit", refusal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_peer_should_warn_once_of_each_source_and_show_its_retention()
    {
        using var folder = new Simulate.TemporaryFolder();
        var log = JsonSerializer.Serialize(Path.Combine(folder.Path, "log.db"));
        using var file = new TemporaryFile($"hypertoken.log {{ path = {log}, keep-for = 3600 ms, confirm-timeout = 3600 }}");
        var (variables, admin) = (new Dictionary<string, string> { ["HYPERTOKEN__LOG__GAP_TIMEOUT"] = "120" }, $"127.0.0.1:{Ports.Free()}");

        using var node = NodeProcess.StartWith(variables, "peer", "--listen", "127.0.0.1:0", "--admin", admin, "--config", file.Path);
        await node.ShowsAsync(admin);
        var (_, answer, _) = await Verb.RunAsync("inspect", admin, "log");
        node.Kill();
        await node.ExitAsync();

        Assert.Matches(@"keepForMs +3600\b", answer);
        Assert.Collection(
            node.ErrorLines.Where(line => line.Contains("without a unit", StringComparison.Ordinal)),
            line => Assert.Contains("HYPERTOKEN__LOG__GAP_TIMEOUT is 120", line),
            line => Assert.Contains($"{file.Path}: hypertoken.log.confirm-timeout is 3600", line));
    }

    [Theory]
    [InlineData("--partition", "0.5@1+60", "60 has no unit, and is read as 60 ms. Write 60s for seconds")]
    [InlineData("--crash-window", "0..5", "5 has no unit, and is read as 5 ms. Write 5s for seconds")]
    [InlineData("--partition", "0.5@1s+60ms,oneway", null)]
    [InlineData("--partition", "0.5@0+2000", null)]
    [InlineData("--crash-window", "0..300", null)]
    [InlineData("--crash-window", "0..0", null)]
    public async Task A_simulation_should_warn_if_milliseconds_are_implausible(string name, string value, string? said)
    {
        var (exitCode, _, error) = await Verb.RunAsync("simulate", "--peers", "10", "--crash", "0.1", name, value);

        Assert.Equal(ExitCode.Success, exitCode);
        if (said is null)
            Assert.DoesNotContain("no unit", error);
        else
            Assert.Contains(said, error);
    }

    private static (TimeSpan Time, string Warnings) Read(string setting, string value)
    {
        using var file = new TemporaryFile($"{setting} = {value}");
        using var warnings = new CapturedText();
        return (ConfigFile.Read(file.Path, _ => null, warnings).GetTimeSpan(setting), warnings.ToString());
    }
}
