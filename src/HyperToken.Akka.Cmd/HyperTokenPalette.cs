using System.Text;
using HyperToken.FanOut;
using HyperToken.Inspection;
using HyperToken.Operations;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Commands;

/// <summary>The commands that pbm (Petabridge.Cmd) shows below <c>hypertoken</c>.</summary>
internal static class HyperTokenPalette
{
    /// <summary>The switch that selects a peer by a prefix of its id.</summary>
    public const string PeerSwitch = "-p";

    /// <summary>The message type under which the command-line tool broadcasts a line of text.</summary>
    private const string LineType = "line";

    private const string ChannelSwitch = "-c";
    private const string IdSwitch = "-i";
    private const string TextSwitch = "-t";
    private const string NameSwitch = "-n";
    private static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(5);

    private static readonly Dictionary<string, RoutingStrategy> Strategies =
        Enum.GetValues<RoutingStrategy>().ToDictionary(strategy => strategy.ToString().ToLowerInvariant());

    private static readonly string StrategyNames = string.Join(", ", Strategies.Keys);

    private static readonly PaletteArgument Peer =
        new(PeerSwitch, "peer", "A prefix of the peer's id. Needed only if several peers run in the process.", IsMandatory: false);

    private static readonly PaletteArgument Channel =
        new(ChannelSwitch, "channel", "The name of a channel. Without it, the broadcast is for the whole network.", IsMandatory: false);

    public static IReadOnlyList<PaletteCommand> Commands { get; } =
    [
        new("peers", "Lists the HyperToken peers of this process.", [], invocation => PeerList.OfAsync(invocation.RunningPeers)),
        Query("status", "peer", "Shows the peer's identity and its state in the network."),
        new("network", "Shows the whole network: every peer, its role and its load.", [Peer], NetworkAsync),
        new("trace", "Sends one broadcast that applications do not see, and shows its tree.", [Channel, Peer], TraceAsync)
        {
            RestrictedSwitch = ChannelSwitch,
        },
        Query("table", "table", "Shows the peer's routing table, with the state of each contact."),
        Query("links", "links", "Shows the peer's links, with their traffic, dropped frames and queues."),
        Query("roles", "roles", "Shows the peer's role, and its supernodes or leaves."),
        Query("stats", "stats", "Shows the peer's counters, and the resource usage of its process."),
        Query("log", "log", "Shows the backlog of the peer's named subscriptions, and the state of its log file."),
        new(
            "topics", "Shows the subscribers of one topic or of all topics, on all nodes, and the state of durable topics.",
            [new(NameSwitch, "name", "The topic. Without it, all are shown.", IsMandatory: false), Peer],
            invocation => AskAsync(invocation, "topics", invocation.ValueOf(NameSwitch))),
        .. SubscriptionCommands.All(Peer),
        new(
            "lookup", "Looks up an id, and shows the peers closest to it.",
            [new(IdSwitch, "id", "The id to look for, 64 hexadecimal digits."), Peer],
            invocation => AskAsync(invocation, "lookup", invocation.ValueOf(IdSwitch))),
        Query("channels", ChannelsQuery.QueryName, "Shows the channels that the peer has joined, and how many it carries or keeps."),
        new(
            "broadcast",
            "Sends a text to all peers of the network, or to the members of a channel.",
            [new(TextSwitch, "text", "The text."), Channel, Peer],
            BroadcastAsync) { IsRestricted = true },
        new(
            "strategy",
            "Switches the peer to another strategy.",
            [new(NameSwitch, "name", $"One of {StrategyNames}."), Peer],
            SwitchStrategyAsync) { IsRestricted = true },
        Query("lifecycle", "lifecycle", "Shows whether the node is catching up, ready or draining, and which copies are missing."),
        new("drain", "Hands what the node keeps to the others, and returns when its disk may be deleted.", [Peer], DrainAsync)
        {
            IsRestricted = true,
        },
        new("undo-drain", "Makes a drained node keep its share again.", [Peer], UndoDrainAsync) { IsRestricted = true },
        Query("bans", BansQuery.QueryName, "Shows the peers that this peer has banned, and for how much longer."),
        .. BanCommands.All(Peer),
        .. ClaimCommands.All(Peer),
        new("leave", "Makes the peer leave its network, and stops it.", [Peer], LeaveAsync) { IsRestricted = true },
    ];

    private static PaletteCommand Query(string name, string query, string help) =>
        new(name, help, [Peer], invocation => AskAsync(invocation, query));

    /// <summary>Runs the same query as the admin endpoint does for <c>hypertoken inspect</c>.</summary>
    private static Task<object> AskAsync(CommandInvocation invocation, string query, string argument = "") =>
        PeerQueries.Of(invocation.Peer).Single(known => known.Name == query).AnswerAsync(argument, CancellationToken.None);

    private static async Task<object> NetworkAsync(CommandInvocation invocation)
    {
        var status = await NetworkStatus.StartAsync(invocation.Peer).ConfigureAwait(false);
        return await status.AskAsync().ConfigureAwait(false);
    }

    private static async Task<object> TraceAsync(CommandInvocation invocation)
    {
        var status = await NetworkStatus.StartAsync(invocation.Peer).ConfigureAwait(false);
        var trace = invocation.ExactValueOf(ChannelSwitch) is { } channel
            ? status.Tracer.TraceAsync(channel, CancellationToken.None)
            : status.Tracer.TraceAsync(CancellationToken.None);
        return TraceText.Of(await trace.ConfigureAwait(false));
    }

    private static async Task<object> BroadcastAsync(CommandInvocation invocation)
    {
        var text = invocation.ValueOf(TextSwitch);
        if (text.Length == 0)
            throw new InspectionException($"There is no text. Write it after {TextSwitch}.");

        var peer = invocation.Peer;
        var payload = Encoding.UTF8.GetBytes(text);
        var timeout = peer.Sender.CapReachTimeout(ReachTimeout);
        if (invocation.ExactValueOf(ChannelSwitch) is { } channel)
            return await BroadcastInChannelAsync(peer, channel, new(LineType, payload, timeout)).ConfigureAwait(false);

        var reach = await peer.BroadcastAcknowledgedAsync(LineType, payload, timeout).ConfigureAwait(false);
        return new Reach(reach.Reached, reach.IsComplete);
    }

    private static async Task<ChannelReach> BroadcastInChannelAsync(HyperTokenPeer peer, string channel, AcknowledgedPublication line)
    {
        var seat = await OperatorSeat.JoinAsync(peer, channel, CancellationToken.None).ConfigureAwait(false);
        await using (seat.ConfigureAwait(false))
        {
            var reach = await seat.PublishAsync(line).ConfigureAwait(false);
            return new ChannelReach(reach.Reached, reach.IsComplete);
        }
    }

    private static async Task<object> SwitchStrategyAsync(CommandInvocation invocation)
    {
        var name = invocation.ValueOf(NameSwitch);
        if (!Strategies.TryGetValue(name.ToLowerInvariant(), out var strategy))
            throw new InspectionException($"The strategy is '{name}'; allowed: {StrategyNames}.");

        var peer = invocation.Peer;
        await peer.SwitchStrategyAsync(strategy).ConfigureAwait(false);
        return await new PeerInspector(peer).PeerAsync().ConfigureAwait(false);
    }

    private static async Task<object> DrainAsync(CommandInvocation invocation)
    {
        await invocation.Peer.DrainAsync().ConfigureAwait(false);
        return await AskAsync(invocation, "lifecycle").ConfigureAwait(false);
    }

    private static async Task<object> UndoDrainAsync(CommandInvocation invocation)
    {
        await invocation.Peer.UndoDrainAsync().ConfigureAwait(false);
        return await AskAsync(invocation, "lifecycle").ConfigureAwait(false);
    }

    private static async Task<object> LeaveAsync(CommandInvocation invocation)
    {
        var peer = invocation.Peer;
        await peer.LeaveAsync().ConfigureAwait(false);
        return new Departed(peer.Id.ToString());
    }

    private sealed record Reach(long Reached, bool Everybody);

    private sealed record ChannelReach(long MembersAndCarriers, bool Everybody);

    /// <param name="Left">The id of the peer that has left.</param>
    private sealed record Departed(string Left);
}
