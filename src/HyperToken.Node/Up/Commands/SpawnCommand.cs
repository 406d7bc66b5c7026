using System.Globalization;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

internal sealed class SpawnCommand : ISlashCommand
{
    private const string Now = " now";

    public string Usage => "/spawn N [now]";

    public string Description => "starts N more peers, each joining through a random live peer; with 'now', broadcasts continue meanwhile";

    public CommandTiming TimingOf(string argument) =>
        argument.EndsWith(Now, StringComparison.Ordinal) ? CommandTiming.Concurrent : CommandTiming.InOrder;

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var network = context.Network;
        var maxCount = UpSettings.MaxPeers - network.LivePeers.Count;
        if (TimingOf(argument) == CommandTiming.Concurrent)
            argument = argument[..^Now.Length].TrimEnd();

        if (!int.TryParse(argument, NumberStyles.None, CultureInfo.InvariantCulture, out var count) || count < 1 || count > maxCount)
            throw new SlashCommandException($"N is '{argument}'; allowed: a whole number from 1 to {maxCount}");

        var progress = new StartProgress(count);
        await network.SpawnAsync(progress, stop);
        var took = progress.Elapsed;
        var reports = await UpNetwork.ForEachAsync([.. network.LivePeers.TakeLast(count)], peer => peer.Peer.InspectAsync(), stop);
        return new SpawnEvent(
            count, reports.Count(report => report.HasContacts()), network.LivePeers.Count, Math.Round(took.TotalSeconds, 3));
    }
}

/// <summary>The result of <c>/spawn</c>.</summary>
/// <param name="Spawned">Peers started.</param>
/// <param name="Joined">Those of them that have found other peers.</param>
/// <param name="Live">All live peers.</param>
/// <param name="Seconds">How long it took.</param>
internal sealed record SpawnEvent(int Spawned, int Joined, int Live, double Seconds) : ProgramEvent("spawn")
{
    public override IEnumerable<string> ToLines() =>
        [$"spawned {Spawned} peers in {Seconds:0.0} s, {Joined} of them joined, {Live} live"];
}
