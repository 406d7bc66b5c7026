using System.Text.Json;
using System.Text.RegularExpressions;
using HyperToken.EndToEnd.Tests.Applications;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Channels between processes, with sockets and signatures.</summary>
[Trait("Category", "Slow")]
public sealed class ChannelTests : IDisposable
{
    private const string Channel = ChannelMember.Channel;

    private static readonly string[] Server = ["peer", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0"];

    private readonly List<IDisposable> _processes = [];

    [Fact]
    public async Task Members_that_are_all_leaves_should_get_each_line_once_also_after_a_carrier_has_crashed()
    {
        var north = Own(NodeProcess.Start([.. Server, "--name", "north"]));
        var northAddress = await FieldAsync(north, "address");
        var near = await SubscribeAsync(northAddress);
        var south = Own(NodeProcess.Start([.. Server, "--name", "south", "--join", northAddress]));
        await south.JoinedAsync();
        var southAddress = await FieldAsync(south, "address");
        var far = await SubscribeAsync(southAddress);
        NodeProcess[] members = [near, far];

        await CommandProcess.SucceedAsync("publish", "--channel", Channel, "--join", southAddress, "before");
        await Poll.UntilAsync(() => members.All(member => member.TimesReceived("before") == 1), () => near.Error + far.Error);

        // Whichever server carries the channel, a leaf's trace passes a carrier.
        var leaf = Own(NodeProcess.Start("peer", "--leaf", "--name", "laptop", "--join", northAddress, "--admin", "127.0.0.1:0"));
        await leaf.JoinedAsync();
        await UntilTraceAsync(leaf, @"(?s)other members and carriers reported.*(north|south) [^\n]*carrier.*did not report");

        north.Kill();
        await UntilPublishedAsync(southAddress, "after");
        await Poll.UntilAsync(() => members.All(member => member.TimesReceived("after") > 0), () => near.Error + far.Error);
        Assert.All(members, member => Assert.Equal(1, member.TimesReceived("before")));
        Assert.Equal(0, south.Messages + leaf.Messages);
    }

    [ReleasedFact]
    public async Task Three_servers_should_share_a_channel_while_a_released_one_keeps_its_links_and_gets_the_broadcasts_of_the_network()
    {
        var released = Own(NodeProcess.StartFrom(ReleasedPrograms.Latest, Server));
        var seed = await FieldAsync(released, "address");
        var outsider = Own(NodeProcess.Start([.. Server, "--name", "outsider", "--join", seed]));
        await outsider.JoinedAsync();
        string[] names = ["ann", "bob", "cat"];
        var members = Array.ConvertAll(
            names, name => Own(new ApplicationProcess([], nameof(ChannelMember), new Uri(seed).Authority, name)));
        await Task.WhenAll(members.Select(member => member.LineAsync("listens at")));

        Array.ForEach(members, member => member.Continue());
        foreach (var (member, own) in members.Zip(names))
            await Task.WhenAll(names.Except([own]).Select(other => member.LineAsync($"got from {other}")));

        await UntilTraceAsync(outsider, "^3 of 3 other members and carriers reported");
        await outsider.BroadcastAsync("for all");
        await Poll.UntilAsync(() => released.TimesReceived("for all") == 1, () => released.Error);
        Assert.Equal(0, released.ClosedLinks);

        // This leaf knows only the released server at first, which cannot be its carrier.
        await UntilPublishedAsync(seed, "from a leaf");
        await Task.WhenAll(members.Select(member => member.LineAsync("got from a leaf")));
        var stats = await CommandProcess.SucceedAsync("inspect", await FieldAsync(released, "admin"), "stats", "--json");
        Assert.Equal(0, JsonElement.Parse(stats.Single()).GetProperty("frameErrors").GetInt32());
        Assert.Equal(1, released.Messages);
    }

    [ReleasedFact]
    public async Task A_network_of_the_latest_release_should_refuse_a_channel_and_its_trace()
    {
        var released = Own(NodeProcess.StartFrom(ReleasedPrograms.Latest, Server));

        var publish = await CommandProcess.RunAsync("publish", "--channel", Channel, "--join", await FieldAsync(released, "address"), "hi");
        var trace = await CommandProcess.RunAsync("trace", await FieldAsync(released, "admin"), "--channel", Channel);

        Assert.Contains("They run a release without channels", publish.Error);
        Assert.Equal((1, 1, 0), (publish.ExitCode, trace.ExitCode, released.Messages));
    }

    public void Dispose() => _processes.ForEach(process => process.Dispose());

    private static async Task<string> FieldAsync(NodeProcess node, string name) => (await node.ReadyAsync()).GetProperty(name).GetString()!;

    /// <summary>Repeats the command, because a leaf on a busy machine may need long to find a carrier.</summary>
    private static Task UntilPublishedAsync(string seed, string line)
    {
        CommandProcess.Result? last = null;
        return Poll.UntilAsync(
            async () => (last = await CommandProcess.RunAsync("publish", "--channel", Channel, "--join", seed, line)).ExitCode == 0,
            () => $"{last?.Error}");
    }

    private static async Task UntilTraceAsync(NodeProcess origin, string pattern)
    {
        var admin = await FieldAsync(origin, "admin");
        var text = "";
        await Poll.UntilAsync(
            async () =>
            {
                text = string.Join('\n', await CommandProcess.SucceedAsync("trace", admin, "--channel", Channel));
                return Regex.IsMatch(text, pattern);
            },
            () => text);
    }

    private async Task<NodeProcess> SubscribeAsync(string seed)
    {
        var subscriber = Own(NodeProcess.Start("subscribe", "--channel", Channel, "--join", seed));
        await Poll.UntilAsync(() => subscriber.Error.Contains("subscribed to", StringComparison.Ordinal), () => subscriber.Error);
        return subscriber;
    }

    private TProcess Own<TProcess>(TProcess process)
        where TProcess : IDisposable
    {
        _processes.Add(process);
        return process;
    }
}
