using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Several machines with a switch between them: network namespaces of this one. Nothing gets out of them.</summary>
internal sealed class Machines : IDisposable
{
    private static int _networks;
    private readonly string _name = $"ht{Environment.ProcessId}-{Interlocked.Increment(ref _networks)}";
    private readonly int _count;

    /// <param name="count">How many.</param>
    public Machines(int count)
    {
        _count = count;
        Ip($"netns add {_name}");
        foreach (var part in (string[])["left", "right"])
        {
            Ip($"-n {_name} link add {part} type bridge");
            Ip($"-n {_name} link set {part} up");
        }

        for (var machine = 0; machine < count; machine++)
        {
            Ip($"netns add {_name}-{machine}");
            Ip($"-n {_name}-{machine} link set lo up");
            Ip($"link add eth0 netns {_name}-{machine} type veth peer name port{machine} netns {_name}");
            Ip($"-n {_name}-{machine} addr add {AddressOf(machine)}/24 dev eth0");
            Ip($"-n {_name}-{machine} link set eth0 up");
        }

        Connect();
    }

    /// <summary>Why network namespaces are unavailable here, or null if they are available.</summary>
    public static string? SkipReason { get; } = Try("nft", "--version") is { } missing ? $"no nftables: {missing}"
        : Try("ip", $"netns add ht-try{Environment.ProcessId}") is { } obstacle ? $"no network namespaces: {obstacle}"
        : Try("ip", $"netns del ht-try{Environment.ProcessId}");

    /// <summary>The address of a machine.</summary>
    public static string AddressOf(int machine) => $"10.91.0.{machine + 1}";

    /// <summary>The prefix that runs a command on a machine.</summary>
    public string[] On(int machine) => ["ip", "netns", "exec", $"{_name}-{machine}"];

    /// <summary>Connects all machines with each other.</summary>
    public void Connect() => Split(_count);

    /// <summary>Partitions the network between the machines below a number and the rest, in both directions.</summary>
    public void Split(int first)
    {
        for (var machine = 0; machine < _count; machine++)
            Ip($"-n {_name} link set port{machine} master {(machine < first ? "left" : "right")} up");
    }

    /// <summary>Drops the packets from one machine to another, in that direction only.</summary>
    public void Mute(int from, int to) => Ip($"-n {_name}-{from} route add blackhole {AddressOf(to)}");

    /// <summary>Unblocks the traffic.</summary>
    public void Unmute(int from, int to) => Ip($"-n {_name}-{from} route del blackhole {AddressOf(to)}");

    /// <summary>Limits the bandwidth to a machine.</summary>
    public void SlowDown(int machine, int kilobits) =>
        Ip($"netns exec {_name} tc qdisc replace dev port{machine} root tbf rate {kilobits}kbit burst 16kb latency 500ms");

    /// <summary>Removes the limit of <see cref="SlowDown"/>.</summary>
    public void SpeedUp(int machine) => Ip($"netns exec {_name} tc qdisc del dev port{machine} root");

    /// <summary>Loses a share of all packets.</summary>
    public void Lose(int percent)
    {
        Ip($"netns exec {_name} nft add table bridge loss");
        Ip($"netns exec {_name} nft flush table bridge loss");
        Ip($"netns exec {_name} nft add chain bridge loss forward {{ type filter hook forward priority 0 ; }}");
        Ip($"netns exec {_name} nft add rule bridge loss forward numgen random mod 100 < {percent} drop");
    }

    public void Dispose()
    {
        for (var machine = 0; machine < _count; machine++)
            Ip($"netns del {_name}-{machine}");

        Ip($"netns del {_name}");
    }

    /// <summary>Runs a program of this machine, and returns its output.</summary>
    public static string Run(string program, string arguments) => Try(program, arguments, out var output) is { } failure
        ? throw new InvalidOperationException($"{program} {arguments}: {failure}")
        : output;

    private static void Ip(string arguments) => Run("ip", arguments);

    private static string? Try(string program, string arguments) => Try(program, arguments, out _);

    private static string? Try(string program, string arguments, out string output)
    {
        output = "";
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true })!;
            output = process.StandardOutput.ReadToEnd();
            var error = process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0 ? null : error.Trim();
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            return missing.Message;
        }
    }
}

/// <summary>
/// A test on several <see cref="Machines"/>. It is skipped where there can be none, unless the environment variable
/// <c>HYPERTOKEN_REQUIRE_NETNS</c> is 1.
/// </summary>
public sealed class MachinesFactAttribute : FactAttribute
{
    public MachinesFactAttribute()
    {
        if (Machines.SkipReason is { } obstacle && Environment.GetEnvironmentVariable("HYPERTOKEN_REQUIRE_NETNS") != "1")
            Skip = obstacle;
    }

    /// <summary>Whether the test sets clocks, too.</summary>
    public bool NeedsClock
    {
        get;
        init
        {
            field = value;
            if (value && PresetClock.Library is null)
                Skip = "libfaketime is not installed";
        }
    }
}
