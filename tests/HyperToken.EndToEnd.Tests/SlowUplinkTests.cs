using System.Text.Json;
using HyperToken.EndToEnd.Tests.Applications;
using Xunit.Abstractions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Peers send more than their uplinks carry. The buffers of real sockets and routers then hold it for many seconds.</summary>
public sealed class SlowUplinkTests(ITestOutputHelper output) : IDisposable
{
    private const int Others = 3;
    private const int Own = Others;

    /// <summary>A handshake is late only because the machine is busy.</summary>
    private const string LongHandshake = "HYPERTOKEN__LINK__HANDSHAKE_TIMEOUT=30 s";

    private readonly Machines _machines = new(Others + 1);
    private readonly List<NodeProcess> _peers = [];
    private readonly List<ApplicationProcess> _applications = [];

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public Task A_leaf_should_leave_only_after_its_last_megabyte() => LeaveAsync(listen: LastMessage.None);

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public Task A_peer_should_leave_only_after_its_last_megabyte() => LeaveAsync(listen: AddressOf(Own));

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public async Task A_peer_should_leave_only_after_its_leaves_have_its_last_megabyte()
    {
        using var application = await StartApplicationAsync(seed: LastMessage.None, AddressOf(Own), Ending.Leave);
        for (var machine = 0; machine < Others; machine++)
            await StartAsync(machine, "--leaf", "--join", AddressOf(Own));

        await AllReceiveAsync(application);
    }

    [MachinesFact]
    public async Task A_peer_that_is_killed_should_say_what_it_has_not_sent()
    {
        await StartAsync(machine: 0, "--listen", AddressOf(0));
        using var application = await StartApplicationAsync(AddressOf(0), LastMessage.None, Ending.Kill);

        LimitUplink(Own, bytesPerSecond: 10_000);
        application.Continue();

        Assert.Equal(0, await application.ExitCodeAsync());
        Assert.Contains("has stopped without leaving, and 1 of its messages were not sent", application.Output, StringComparison.Ordinal);
    }

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public async Task A_shutdown_should_end_in_its_time_and_say_what_was_not_sent()
    {
        await StartAsync(machine: 0, "--listen", AddressOf(0));
        using var application = await StartApplicationAsync(AddressOf(0), LastMessage.None, Ending.Terminate);

        LimitUplink(Own, bytesPerSecond: 10_000);
        application.Continue();

        Assert.Equal(0, await application.ExitCodeAsync());
        Assert.Contains("1 of its messages", application.Output, StringComparison.Ordinal);
    }

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public async Task Leaves_that_overload_their_supernodes_should_be_refused_and_lose_nothing()
    {
        var config = Path.GetTempFileName();
        await File.WriteAllTextAsync(config, "hypertoken { strategy = hybrid, supernode.permanent = on }");
        await StartNetworkAsync("--config", config);
        File.Delete(config);
        using var leaves = new ApplicationProcess(
            _machines.On(Own), [nameof(BusyLeaves), .. Enumerable.Range(0, Others).Select(AddressOf)]);
        await leaves.LineAsync("attached");

        for (var machine = 0; machine < Others; machine++)
            LimitUplink(machine, bytesPerSecond: 200_000);

        leaves.Continue();

        var calls = await leaves.LineAsync("accepted:");
        var deliveries = await leaves.LineAsync("missing:");
        output.WriteLine(leaves.Output);
        Assert.StartsWith("missing: 0 of", deliveries, StringComparison.Ordinal);
        Assert.Matches("accepted: [1-9][0-9]+, refused: [1-9][0-9]+", calls);
    }

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public Task Light_publishers_should_pass_a_heavy_one_on_slow_uplinks() => PassHeavyPublisherAsync(areDownlinksSlow: false);

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public Task Light_publishers_should_pass_a_heavy_one_on_slow_lines() => PassHeavyPublisherAsync(areDownlinksSlow: true);

    public void Dispose()
    {
        _peers.ForEach(peer => peer.Dispose());
        _applications.ForEach(application => application.Dispose());
        _machines.Dispose();
    }

    private static string AddressOf(int machine) => $"{Machines.AddressOf(machine)}:4100";

    private static T Percentile<T>(int percent, IEnumerable<T> values)
    {
        T[] sorted = [.. values.Order()];
        return sorted[sorted.Length * percent / 100];
    }

    private async Task PassHeavyPublisherAsync(bool areDownlinksSlow)
    {
        const int SlowLine = 250_000;
        for (var machine = 0; machine <= Own; machine++)
        {
            var seed = machine == 0 ? LastMessage.None : AddressOf(0);
            var kind = machine == Own ? UnequalPublisher.Heavy : UnequalPublisher.Light;
            _applications.Add(new ApplicationProcess(_machines.On(machine), nameof(UnequalPublisher), seed, AddressOf(machine), kind));
            await _applications[machine].LineAsync("joined");
        }

        for (var machine = 0; machine <= Own; machine++)
        {
            var bytesPerSecond = machine == Own ? 2_000_000 : SlowLine;
            LimitUplink(machine, bytesPerSecond);
            if (areDownlinksSlow)
                _machines.SlowDown(machine, kilobits: bytesPerSecond * 8 / 1000);
        }

        _applications.ForEach(application => application.Continue());
        var lines = await Task.WhenAll(_applications.Select(application => application.LineAsync("report:")));

        var reports = Array.ConvertAll(lines, line => JsonSerializer.Deserialize<UnequalPublisher.Report>(line["report:".Length..])!);
        var light = reports[..Own];
        var seconds = Percentile(99, reports.SelectMany(each => each.Seconds));
        output.WriteLine($"Light messages: p99 {seconds:0.00} s. Heavy messages at each peer: "
            + $"{light.Average(each => each.HeavyAlone):0} alone, {light.Average(each => each.HeavyBesideLight):0} beside them.");
        Assert.Equal((0, 0), (light.Sum(each => each.Refused), reports.Sum(each => each.Missing)));

        // Unlike a time, the number of heavy messages that arrive in it does not grow on a busy machine. They arrive in bursts, so
        // the highest numbers say little about the time.
        var heavyInTwoSeconds = 2 * light.Average(each => each.HeavyBesideLight) / UnequalPublisher.Round.TotalSeconds;
        Assert.InRange(Percentile(90, light.SelectMany(each => each.HeavyAhead)), 0, heavyInTwoSeconds);
    }

    private async Task LeaveAsync(string listen)
    {
        await StartNetworkAsync();
        using var application = await StartApplicationAsync(AddressOf(0), listen, Ending.Leave);
        await AllReceiveAsync(application);
    }

    private async Task AllReceiveAsync(ApplicationProcess application)
    {
        // At twice this speed, the time-outs of closing links are sometimes enough.
        LimitUplink(Own, bytesPerSecond: 62_500);
        application.Continue();

        Assert.Equal(0, await application.ExitCodeAsync());
        output.WriteLine(application.Output);
        await Poll.UntilAsync(() => _peers.TrueForAll(peer => peer.TimesReceived(LastMessage.Text) == 1), () => application.Output);
        Assert.DoesNotContain("of its messages", application.Output, StringComparison.Ordinal);
    }

    private async Task<ApplicationProcess> StartApplicationAsync(string seed, string listen, Ending ending)
    {
        var application = new ApplicationProcess(_machines.On(Own), nameof(LastMessage), seed, listen, $"{ending}");
        await application.LineAsync("joined");
        return application;
    }

    private async Task StartNetworkAsync(params string[] options)
    {
        for (var machine = 0; machine < Others; machine++)
        {
            string[] join = machine == 0 ? [] : ["--join", AddressOf(0)];
            await StartAsync(machine, ["--listen", AddressOf(machine), .. join, .. options]);
        }
    }

    private Task StartAsync(int machine, params string[] options)
    {
        var peer = NodeProcess.StartOn([.. _machines.On(machine), "env", LongHandshake], ["peer", "--open", .. options]);
        _peers.Add(peer);
        return options.Contains("--join") ? peer.JoinedAsync() : peer.ReadyAsync();
    }

    private void LimitUplink(int machine, int bytesPerSecond)
    {
        var prefix = _machines.On(machine);
        var command = $"tc qdisc replace dev eth0 root tbf rate {bytesPerSecond}bps burst 16kb latency 500ms";
        Machines.Run(prefix[0], $"{string.Join(' ', prefix[1..])} {command}");
    }
}
