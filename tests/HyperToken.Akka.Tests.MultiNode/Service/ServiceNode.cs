using System.Collections.Concurrent;
using HyperToken.MultiNode.Kit;
using HyperToken.Tests.Shared;

namespace HyperToken.MultiNode.Service;

/// <summary>Starts one <see cref="ServiceProgram"/> after the other at the same address, and adds up their reports.</summary>
internal sealed class ServiceNode(string name, string logs)
{
    private readonly ConcurrentQueue<string?> _reports = [];
    private int _port = Ports.Free();
    private NodeProcess? _process;

    public string Name => name;

    public string Address => $"akka.tcp://{ServiceProgram.SystemName}@127.0.0.1:{_port}";

    public int Life { get; private set; }

    /// <summary>The log file of its latest process.</summary>
    public string LogPath => Path.Combine(logs, $"{this}.log");

    /// <summary>The command that starts its next process.</summary>
    public string[] Command { get; set; } = NodeProcess.Command;

    /// <summary>If set, it gets the reports, and this class neither adds them up nor judges them.</summary>
    public Action<Report>? Observer { get; set; }

    /// <summary>Whether the process is a member, and its named subscription has begun.</summary>
    public bool IsReady { get; private set; }

    public bool HasEnded { get; private set; }

    /// <summary>Whether the spec expects the process to end.</summary>
    public bool MayEnd { get; set; }

    /// <summary>The number of messages that it was told to publish.</summary>
    public int Ordered { get; private set; }

    /// <summary>The messages for which <c>PublishAsync</c> has succeeded.</summary>
    public List<Number> Accepted { get; } = [];

    /// <summary>The addresses that the process has seen downed.</summary>
    public HashSet<string> Downed { get; } = [];

    public List<string> Gaps { get; } = [];

    /// <summary>The messages that it has handled for its group.</summary>
    public List<(Number Number, bool IsMarked)> AsMember { get; } = [];

    public ReceivedMessages Named { get; } = new();

    public ReceivedMessages Plain { get; } = new();

    public ReceivedMessages PubSub { get; } = new();

    public void Start(IEnumerable<ServiceNode> seedNodes, string settings)
    {
        ReadReports();
        Downed.Clear();
        (Life, IsReady, HasEnded, MayEnd) = (Life + 1, false, false, false);
        var config = $"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp.hostname = 127.0.0.1
            akka.remote.dot-netty.tcp.port = {_port}
            akka.cluster.seed-nodes = [{string.Join(", ", seedNodes.Select(node => $"\"{node.Address}\""))}]

            # Otherwise a restart at the same address can get two healthy nodes downed. hocon/cluster.conf explains why.
            akka.remote.use-passive-connections = off

            # On a busy machine a cold start takes longer than the defaults allow.
            akka.actor.creation-timeout = 60 s
            akka.logger-startup-timeout = 60 s
            akka.remote.startup-timeout = 60 s
            {settings}
            """;
        _process = new NodeProcess([ServiceProgram.Flag, name, $"{Life}", config], LogPath, _reports.Enqueue, Command);
    }

    /// <summary>Gives its next process another address.</summary>
    public void Move() => _port = Ports.Free();

    /// <summary>Tells a process without seed nodes to join the cluster of a node. If that is itself, it forms a new cluster.</summary>
    public void Join(ServiceNode node) => _process!.Send("join", node.Address);

    /// <summary>Publishes the next numbers, without waiting for one before the next.</summary>
    public void Publish(int count) => Order(count, $"{count}");

    /// <summary>Lets a <see cref="PlainProgram"/> or a <see cref="Orders.HostedProgram"/> publish the next numbers, padded.</summary>
    public void Publish(int count, int length) => Order(count, $"{count} {length}");

    /// <summary>Gives a <see cref="PlainProgram"/> a named subscription from the beginning of the log.</summary>
    public void Replay() => _process!.Send("replay", "");

    /// <summary>Lets a <see cref="ParkingProgram"/> handle all messages from now on, and retry those that its group has parked.</summary>
    public void RetryParked() => _process!.Send("retry", "");

    /// <summary>Lets a <see cref="Orders.HostedProgram"/> join the group that bills, or leave it.</summary>
    public void Bill(bool isOn) => _process!.Send(isOn ? "bill" : "rest", "");

    /// <summary>Begins a graceful shutdown.</summary>
    public void Stop()
    {
        MayEnd = true;
        _process!.Send("stop", "");
    }

    /// <inheritdoc cref="NodeProcess.SignalAsync"/>
    public Task SignalAsync(string signal) => _process!.SignalAsync(signal);

    /// <inheritdoc cref="NodeProcess.ExitCodeAsync"/>
    public Task<int> ExitCodeAsync() => _process!.ExitCodeAsync();

    /// <summary>Kills the process if it still runs, and waits for its last reports.</summary>
    public Task KillAsync()
    {
        (var process, _process, MayEnd) = (_process, null, true);
        return process?.DisposeAsync().AsTask() ?? Task.CompletedTask;
    }

    /// <summary>Brings the properties up to date, and fails the spec at a fault.</summary>
    public void ReadReports()
    {
        while (_reports.TryDequeue(out var line))
        {
            if (line is null)
                HasEnded = true;
            else
                (Observer ?? OnReport)(Report.Parse(ToString(), line));
        }

        Assert.True(Named.Fault is null, $"{this} {Named.Fault}.");
        Assert.True(MayEnd || !HasEnded, $"{this} has ended by itself.");
    }

    public override string ToString() => $"{name}-{Life}";

    private void Order(int count, string text)
    {
        Ordered += count;
        _process!.Send("publish", text);
    }

    private void OnReport(Report report)
    {
        var (_, _, kind, text) = report;
        switch (kind)
        {
            case "ready":
                IsReady = true;
                break;
            case "accepted":
                Accepted.Add(Number.Parse(text));
                break;
            case "named" or "named-marked":
                Named.Add(Number.Parse(text), isMarked: kind != "named");
                break;
            case "member" or "member-marked":
                AsMember.Add((Number.Parse(text), IsMarked: kind != "member"));
                break;
            case "plain" or "pubsub":
                (kind == "plain" ? Plain : PubSub).Add(Number.Parse(text), isMarked: false);
                break;
            case "named-gap" or "member-gap":
                Gaps.Add(text);
                break;
            case "downed":
                Downed.Add(text);
                break;
            default:
                Assert.Fail($"{this} reports {kind} {text}");
                break;
        }
    }
}
