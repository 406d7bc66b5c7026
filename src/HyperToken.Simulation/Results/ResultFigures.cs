using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options.Settings.Forms;

namespace HyperToken.Simulation.Results;

/// <summary>The figures of a result, in the order of the JSON output.</summary>
internal static class ResultFigures
{
    private static readonly string[] TimeLimitNames = [.. DeliveryStatistics.TimeLimitNames];

    /// <summary>All figures.</summary>
    public static IReadOnlyList<ResultFigure> All { get; } =
    [
        new("broadcasts", result => result.Broadcasts),
        new("deliveryRate", result => result.DeliveryRate),
        .. TimeLimitNames.Select(time => new ResultFigure($"deliveredWithin{time}", result => ValueOf(result.DeliveredWithin, time))),
        new("unexplainedMisses", result => result.UnexplainedMisses),
        new("deliveredTwice", result => result.DeliveredTwice),
        new("copiesPerPeer", result => result.CopiesPerPeer),
        new("payloadsSentPerPeer", result => result.PayloadsSentPerPeer),
        new("repairPayloadsPerPeer", result => result.RepairPayloadsPerPeer),
        new("controlFramesPerPeer", result => result.ControlFramesPerPeer),
        .. FramePurposes.ControlKinds.Select(kind =>
            new ResultFigure($"controlByKind{kind}", result => ValueOf(result.ControlByKind, EnumText.Write(kind)))),
        new("digestFramesPerPeer", result => result.DigestFramesPerPeer),
        new("messagesPerPeer", result => result.MessagesPerPeer),
        new("bytesPerPeer", result => result.BytesPerPeer),
        new("payloadBytesPerPeer", result => result.PayloadBytesPerPeer),
        new("controlBytesPerPeer", result => result.ControlBytesPerPeer),
        new("digestBytesPerPeer", result => result.DigestBytesPerPeer),
        new("forwardLoadGini", result => result.ForwardLoad?.Gini),
        new("forwardLoadMaxOverMean", result => result.ForwardLoad?.MaxOverMean),
        new("connectionsMin", result => result.Connections.Min),
        new("connectionsAvg", result => result.Connections.Avg),
        new("connectionsMax", result => result.Connections.Max),
        new("contactsMin", result => result.Contacts.Min),
        new("contactsAvg", result => result.Contacts.Avg),
        new("contactsMax", result => result.Contacts.Max),
        new("hopsAvg", result => result.Hops?.Avg),
        new("hopsMax", result => result.Hops?.Max),
        new("latencyMsP50", result => result.LatencyMs?.P50),
        new("latencyMsP90", result => result.LatencyMs?.P90),
        new("latencyMsP99", result => result.LatencyMs?.P99),
        new("latencyMsMax", result => result.LatencyMs?.Max),
        new("lookupsCount", result => result.Lookups?.Count),
        new("lookupsQueriesAvg", result => result.Lookups?.QueriesAvg),
        new("lookupsRoundsAvg", result => result.Lookups?.RoundsAvg),
        new("lookupsClosestFoundRate", result => result.Lookups?.ClosestFoundRate),
        new("lookupsRecall", result => result.Lookups?.Recall),
        new("rolesSupernodes", result => result.Roles?.Supernodes),
        new("rolesAttachedRate", result => result.Roles?.AttachedRate),
        new("rolesMaxLeavesOverMean", result => result.Roles?.MaxLeavesOverMean),
        new("events", result => result.Events),
        new("loopSeconds", result => result.LoopSeconds),
        new("wallSeconds", result => result.WallSeconds),
        new("eventsPerSecond", result => result.EventsPerSecond),
        new("peakMemoryBytes", result => result.PeakMemoryBytes),
        new("largeLatencyMsP50", result => result.LargeLatencyMs?.P50),
        new("largeLatencyMsP90", result => result.LargeLatencyMs?.P90),
        new("largeLatencyMsP99", result => result.LargeLatencyMs?.P99),
        new("largeLatencyMsMax", result => result.LargeLatencyMs?.Max),
        new("claimsMade", result => result.Claims?.Made),
        new("claimsLost", result => result.Claims?.Lost),
        new("claimsFoundRate", result => result.Claims?.FoundRate),
        new("claimsKeepersAvg", result => result.Claims?.KeepersAvg),
        new("claimsContactsMax", result => result.Claims?.ContactsMax),
        new("claimsFindMsP50", result => result.Claims?.FindMs?.P50),
        new("claimsFindMsP90", result => result.Claims?.FindMs?.P90),
        new("claimsFindMsP99", result => result.Claims?.FindMs?.P99),
        new("claimsFindMsMax", result => result.Claims?.FindMs?.Max),
        new("claimsToldRate", result => result.Claims?.ToldRate),
        new("claimsToldMsP50", result => result.Claims?.ToldMs?.P50),
        new("claimsToldMsP90", result => result.Claims?.ToldMs?.P90),
        new("claimsToldMsP99", result => result.Claims?.ToldMs?.P99),
        new("claimsToldMsMax", result => result.Claims?.ToldMs?.Max),
        new("hostileContactsRate", result => result.HostileContactsRate),
        new("lookupLatencyMsP50", result => result.LookupLatencyMs?.P50),
        new("lookupLatencyMsP90", result => result.LookupLatencyMs?.P90),
        new("lookupLatencyMsP99", result => result.LookupLatencyMs?.P99),
        new("lookupLatencyMsMax", result => result.LookupLatencyMs?.Max),
        new("crossRegionPayloadBytes", result => result.CrossRegion?.PayloadBytes) { IsOptional = true },
        new("crossRegionControlBytes", result => result.CrossRegion?.ControlBytes) { IsOptional = true },
        new("crossRegionDigestBytes", result => result.CrossRegion?.DigestBytes) { IsOptional = true },
        new("slowSupernodesRate", result => result.SlowSupernodesRate) { IsOptional = true },
        Trailing("wireBytesPerPeer", result => result.WireBytesPerPeer),
        Trailing("loadRefused", result => result.Load?.Refused),
        Trailing("loadFairness", result => result.Load?.Fairness),
        Trailing("loadGoodput", result => result.Load?.Goodput),
        .. OfLatencies("loadFromCallMs", result => result.Load?.FromCallMs),
        Trailing("loadDroppedFrames", result => result.Load?.DroppedFrames),
        Trailing("sendsCount", result => result.Sends?.Count),
        Trailing("sendsFailed", result => result.Sends?.Failed),
        .. OfLatencies("sendsConfirmedMs", result => result.Sends?.ConfirmedMs),
        Trailing("lightCalls", result => result.Light?.Calls),
        Trailing("lightUnpublished", result => result.Light?.Unpublished),
        .. OfLatencies("lightFromCallMs", result => result.Light?.FromCallMs),
        Trailing("junkPublished", result => result.Junk?.Published),
        Trailing("junkDelivered", result => result.Junk?.Delivered),
        Trailing("junkForwarded", result => result.Junk?.Forwarded),
        Trailing("junkMutes", result => result.Junk?.Mutes),
        .. OfChannels("channels", result => result.Channels),
        .. OfChannels("largeChannel", result => result.LargeChannel),
    ];

    /// <summary>Returns the figure with this name, or null.</summary>
    public static ResultFigure? Find(string name) => All.FirstOrDefault(figure => figure.Name == name);

    private static IEnumerable<ResultFigure> OfChannels(string prefix, Func<SimulationResult, ChannelFigures?> of) =>
    [
        Trailing($"{prefix}Expected", result => of(result)?.Expected),
        Trailing($"{prefix}UnexplainedMisses", result => of(result)?.UnexplainedMisses),
        Trailing($"{prefix}DeliveredTwice", result => of(result)?.DeliveredTwice),
        Trailing($"{prefix}CopiesAtMember", result => of(result)?.CopiesAtMember),
        Trailing($"{prefix}AllCopies", result => of(result)?.AllCopies),
        Trailing($"{prefix}CopiesAtOtherLeaves", result => of(result)?.CopiesAtOtherLeaves),
        Trailing($"{prefix}OtherServersRate", result => of(result)?.OtherServersRate),
        .. OfLatencies($"{prefix}LatencyMs", result => of(result)?.LatencyMs),
        .. OfLatencies($"{prefix}FirstMessageMs", result => of(result)?.FirstMessageMs),
        Trailing($"{prefix}UpkeepBytes", result => of(result)?.UpkeepBytes),
    ];

    private static IEnumerable<ResultFigure> OfLatencies(string prefix, Func<SimulationResult, Latencies?> of) =>
    [
        Trailing($"{prefix}P50", result => of(result)?.P50),
        Trailing($"{prefix}P90", result => of(result)?.P90),
        Trailing($"{prefix}P99", result => of(result)?.P99),
        Trailing($"{prefix}Max", result => of(result)?.Max),
    ];

    private static ResultFigure Trailing(string name, Func<SimulationResult, double?> of) =>
        new(name, of) { IsOptional = true, IsTrailing = true };

    private static double? ValueOf(IReadOnlyDictionary<string, double>? values, string key) =>
        values is not null && values.TryGetValue(key, out var value) ? value : null;
}

/// <summary>A named figure of a result, for tables and limits.</summary>
/// <param name="Name">The name in the JSON output. For nested fields, both names are joined, as in <c>latencyMsP99</c>.</param>
/// <param name="Of">Returns the figure's value, or null if the result does not have it.</param>
internal sealed record ResultFigure(string Name, Func<SimulationResult, double?> Of)
{
    /// <summary>
    /// Whether the CSV output has the column only if a run has the figure.
    /// </summary>
    internal bool IsOptional { get; init; }

    /// <summary>Whether the CSV column follows all others, so that scripts find those at fixed positions.</summary>
    internal bool IsTrailing { get; init; }
}
