using System.Security.Cryptography;
using System.Text.Json;
using HyperToken.Inspection;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Topics;

namespace HyperToken.Operations;

/// <summary>Finds the subscription and the message that an operator means.</summary>
internal static class SubscriptionSelector
{
    private const int MaxCandidates = 10;
    private const int ShortHashBytes = 4;

    /// <summary>Returns a short hash that distinguishes subscriptions of the same name. It is stable, and needs no shell quoting.</summary>
    public static string ShortHashOf(SubscriptionId id)
    {
        var parts = JsonSerializer.SerializeToUtf8Bytes<object?[]>([id.Name, id.Topic, id.IsPattern, id.IsGroup, id.Node]);
        return Convert.ToHexStringLower(SHA256.HashData(parts), 0, ShortHashBytes);
    }

    public static string Describe(SubscriptionId id) =>
        $"{(id.IsGroup ? "group" : "subscription")} '{id.Name}'" +
        (id.Topic.Length == 0 ? "" : $" of {(id.IsPattern ? "pattern" : "topic")} '{id.Topic}'") +
        (string.IsNullOrEmpty(id.Node) ? "" : $" on {id.Node}");

    /// <summary>Returns the node that a named subscription belongs to, or that runs a group.</summary>
    public static string? NodeOf(SubscriptionStatus status) => string.IsNullOrEmpty(status.Id.Node) ? status.RunsOn : status.Id.Node;

    /// <summary>Filters by topic and node, if the command names them.</summary>
    public static SubscriptionStatus[] Filter(IEnumerable<SubscriptionStatus> all, SubscriptionCommand command) =>
    [
        .. all.Where(each => command.Topic.Length == 0 || each.Id.Topic == command.Topic)
            .Where(each => command.Node.Length == 0 || NodeOf(each) == command.Node),
    ];

    /// <exception cref="InspectionException">No subscription matches, or several do.</exception>
    public static SubscriptionStatus Choose(
        IReadOnlyList<SubscriptionStatus> all, IReadOnlyList<string> silentNodes, SubscriptionCommand command)
    {
        SubscriptionStatus[] named = [.. all.Where(each => each.Id.Name == command.Name || ShortHashOf(each.Id) == command.Name)];
        var silence = silentNodes.Count == 0 ? "" : $" These nodes have not answered: {FormatList(silentNodes)}.";
        return Filter(named, command) switch
        {
            [var only] => only,
            [] when named.Length == 0 => throw new InspectionException(
                $"No subscription or group is named '{command.Name}'. 'hypertoken subscriptions' lists them.{silence}"),
            [] => throw new InspectionException($"No '{command.Name}' has that topic and node. There is: {FormatList(named)}.{silence}"),
            var several => throw new InspectionException(
                $"{several.Length} subscriptions are named '{command.Name}'. Type one of these keys in place of the name, " +
                $"or name the topic or the node too: {FormatList(several)}."),
        };
    }

    /// <summary>Says what silent nodes leave unknown about the chosen subscription. Returns null if they do not matter.</summary>
    public static string? WarningAbout(SubscriptionStatus chosen, IReadOnlyList<string> silentNodes, SubscriptionCommand command)
    {
        if (chosen.Doubt is { } doubt)
            return $"The state of the {Describe(chosen.Id)} is unknown: {doubt}. This answer relies on an older copy of its cursor.";

        var isChosenByKey = command.Name != chosen.Id.Name;
        return !isChosenByKey && LifeCycleText.OfSilence(silentNodes) is { } silence
            ? $"There may be another subscription named '{command.Name}', because {silence}."
            : null;
    }

    /// <summary>Finds a message by a prefix or a suffix of its id. One publisher's ids are consecutive, so they share a prefix.</summary>
    /// <exception cref="InspectionException">No message matches, or several do.</exception>
    public static FailedDelivery Choose(IEnumerable<FailedDelivery> failed, SubscriptionId subscription, string digits)
    {
        return failed.Where(each => Matches(each.Id)).DistinctBy(each => each.Id).ToArray() switch
        {
            [var only] => only,
            [] => throw new InspectionException(
                $"The {Describe(subscription)} has no failed message whose id begins or ends with {digits}."),
            var several => throw new InspectionException(
                $"{several.Length} ids begin or end with {digits}; add more digits: {FormatList([.. several.Select(each => each.Id)])}."),
        };

        bool Matches(string id) =>
            id.StartsWith(digits, StringComparison.OrdinalIgnoreCase) || id.EndsWith(digits, StringComparison.OrdinalIgnoreCase);
    }

    private static string FormatList(SubscriptionStatus[] candidates) =>
        FormatList([.. candidates.Select(each => $"{ShortHashOf(each.Id)} ({Describe(each.Id)})")]);

    private static string FormatList(IReadOnlyList<string> items) =>
        string.Join(", ", items.Take(MaxCandidates)) + (items.Count > MaxCandidates ? $" and {items.Count - MaxCandidates} more" : "");
}
