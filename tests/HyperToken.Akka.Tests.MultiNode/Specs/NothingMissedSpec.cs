using System.Diagnostics;
using HyperToken.MultiNode.Service;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// With HyperToken's default settings and without files, nodes are restarted, paused and killed while another publishes. Their named
/// subscriptions miss nothing. The spec also prints how much a plain subscription and Akka's DistributedPubSub miss.
/// </summary>
internal sealed class NothingMissedSpec(string logs, TextWriter output) : ServiceSpec(logs, output)
{
    private const string Settings = $"{ServiceProgram.Compares} = on";
    private const int PerSecond = 50;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(40);

    private readonly Stopwatch _publishing = new();
    private int _publisher;
    private int _published;

    private ServiceNode Publisher => Nodes[_publisher];

    protected override async Task OperateAsync()
    {
        await StartAllAsync(_ => Settings);
        _publishing.Start();
        await CheckAsync("started", mayRepeat: null);

        foreach (var node in Nodes)
        {
            // The node whose turn comes next publishes meanwhile.
            _publisher = (_publisher + 1) % Nodes.Count;
            node.Stop();
            await UntilAsync($"{node} has stopped", () => node.HasEnded);
            await RestartAsync(node);
        }

        await CheckAsync("restarted node by node", mayRepeat: null);

        // Windows has no signal that pauses a process.
        if (!OperatingSystem.IsWindows())
        {
            await PauseUntilDownedAsync(Nodes[1]);
            await RestartAsync(Nodes[1]);
            await CheckAsync($"second paused for {Pause.TotalSeconds} s, downed and restarted", mayRepeat: Nodes[1]);
        }

        await RestartAsync(Nodes[2]);
        await CheckAsync("third killed and started again", mayRepeat: Nodes[2]);
    }

    protected override void OnTick()
    {
        if (Nodes.FirstOrDefault(node => node.Gaps.Count > 0) is { } lacking)
            Assert.Fail(
                $"{lacking} has got {lacking.Gaps[0]}. "
                + "See in the logs whether an overloaded machine has kept it away for over two minutes.");

        for (; _published < _publishing.Elapsed.TotalSeconds * PerSecond; _published++)
            Publisher.Publish(1);
    }

    private async Task PauseUntilDownedAsync(ServiceNode node)
    {
        Publisher.Downed.Clear();
        await node.SignalAsync("STOP");
        var paused = Stopwatch.StartNew();
        await UntilAsync($"{node} is downed", () => paused.Elapsed >= Pause && Publisher.Downed.Contains(node.Address));

        node.MayEnd = true;
        await node.SignalAsync("CONT");
        await UntilAsync($"{node} has noticed that it is downed", () => node.HasEnded);
    }

    private async Task RestartAsync(ServiceNode node)
    {
        await node.KillAsync();
        node.Start(seedNodes: Nodes.Except([node]), Settings);
        await UntilAsync($"{node} is ready", () => node.IsReady);
        await HearNextAsync();
    }

    /// <summary>Waits until the subscriptions of all three kinds have got beyond the messages that were accepted so far.</summary>
    private async Task HearNextAsync()
    {
        var before = Publisher.Accepted.Count;
        await UntilAsync($"{Publisher} publishes", () => Publisher.Accepted.Count > before);
        var next = Publisher.Accepted[^1];
        foreach (var node in Nodes)
        {
            await UntilAsync($"the named subscription of {node} reaches {next}", () => node.Named.HighestOf(Publisher) >= next.Value);
            await UntilAsync($"the plain subscription of {node} reaches {next}", () => node.Plain.HighestOf(Publisher) >= next.Value);
            await UntilAsync($"DistributedPubSub on {node} reaches {next}", () => node.PubSub.HighestOf(Publisher) >= next.Value);
        }
    }

    /// <summary>Checks and prints what has happened since the last check.</summary>
    /// <param name="step">Describes it.</param>
    /// <param name="mayRepeat">The node that has ended without an orderly stop, if any.</param>
    private async Task CheckAsync(string step, ServiceNode? mayRepeat)
    {
        await HearNextAsync();
        Number[] accepted = [.. Nodes.SelectMany(node => node.Accepted)];
        foreach (var node in Nodes)
            node.Accepted.Clear();

        await UntilReceivedAsync(accepted);
        await HearNextAsync();
        Print($"""
            {step}. Of {accepted.Length} messages, the first/second/third node missed
              SubscribeNamed     {Missed(node => node.Named)}, repeated {PerNode(node => node.Named.Repeated)}, marked {PerNode(node => node.Named.Marked)}
              Subscribe          {Missed(node => node.Plain)}
              DistributedPubSub  {Missed(node => node.PubSub)}
            """);
        foreach (var node in Nodes)
        {
            Assert.True(
                node == mayRepeat || node.Named.Marked == 0, $"{node} has got {node.Named.Marked} marked messages without a crash.");
            Assert.True(node.Named.Overtaken == 0, $"{node} has heard the lives of a publisher out of order.");
            node.Named.ResetCounts();
        }

        string Missed(Func<ServiceNode, ReceivedMessages> hearing) => PerNode(node => accepted.Count(hearing(node).Lacks));
    }
}
