using System.Globalization;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

internal sealed class KillCommand : ISlashCommand
{
    private const string Now = "now";
    private const string Silently = "silently";

    public string Usage => "/kill [supernodes|leaves] N% [now]";

    public string Description =>
        "crashes N% of the live peers without notifying the others; with 'now', does not wait for broadcasts in flight; "
        + "add 'silently' to keep their links open, as after a power cut";

    public CommandTiming TimingOf(string argument) => Words(argument).Contains(Now) ? CommandTiming.Immediate : CommandTiming.InOrder;

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var network = context.Network;
        var isSilent = Words(argument).Contains(Silently);
        var words = Array.FindAll(Words(argument), word => word is not (Now or Silently));
        var (candidates, text) = words switch
        {
            ["supernodes", var share] => (await OfRoleAsync(network, isLeaf: false, stop), share),
            ["leaves", var share] => (await OfRoleAsync(network, isLeaf: true, stop), share),
            _ => (network.LivePeers.ToArray(), string.Join(' ', words)),
        };
        var count = (int)Math.Round(ParseFraction(text) * candidates.Length, MidpointRounding.AwayFromZero);
        if (count >= network.LivePeers.Count)
            throw new SlashCommandException($"{argument} of {network.LivePeers.Count} peers would leave none; give a smaller share");

        var killed = await network.KillAsync(candidates, count, isSilent, stop);
        return new KillEvent(killed.Length, network.LivePeers.Count);
    }

    private static string[] Words(string argument) => argument.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static async Task<UpPeer[]> OfRoleAsync(UpNetwork network, bool isLeaf, CancellationToken stop)
    {
        if (!network.HasRoles)
            throw new SlashCommandException(
                "this network has no supernodes and leaves; start it with --strategy supernode, hybrid or auto");

        var reports = await network.InspectAsync(stop);
        return [.. network.LivePeers.Zip(reports).Where(pair => pair.Second.Role?.Snapshot.IsLeaf == isLeaf).Select(pair => pair.First)];
    }

    private static double ParseFraction(string text) =>
        text.EndsWith('%')
        && double.TryParse(text.AsSpan()[..^1], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
        && percent is > 0 and <= 100
            ? percent / 100
            : throw new SlashCommandException(
                $"N% is '{text}'; allowed: "
                + $"a percentage above 0 and below 100, as in /kill 30%, /kill supernodes 50% or /kill leaves 10% now");
}

/// <summary>The result of <c>/kill</c>.</summary>
/// <param name="Killed">How many peers were killed.</param>
/// <param name="Live">How many are left.</param>
internal sealed record KillEvent(int Killed, int Live) : ProgramEvent("kill")
{
    public override IEnumerable<string> ToLines() => [$"killed {NumberFormatter.Count(Killed, "peer")}, {Live} live"];
}
