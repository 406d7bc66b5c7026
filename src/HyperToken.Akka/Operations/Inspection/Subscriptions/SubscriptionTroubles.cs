using System.Text.RegularExpressions;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;

namespace HyperToken.Operations;

/// <summary>Says which subscriptions need an operator, and what to type.</summary>
internal static partial class SubscriptionTroubles
{
    /// <summary>
    /// The failed attempts after which a message is reported. One or two failures are routine: a database restarts, or a member leaves.
    /// </summary>
    private const int AttemptsThreshold = 3;

    /// <summary>
    /// Keeps the text within a node's status, which holds at most 8 problems of 400 characters, including those of the host.
    /// </summary>
    private const int MaxSentences = 5, MaxNameLength = 40;

    /// <summary>Returns the subscriptions with a backlog and no subscriber, whether they are open on this node or run nowhere.</summary>
    public static IEnumerable<SubscriptionReport> Unattended(LogReport log) =>
        log.Subscriptions.Concat(log.Unattended).Where(IsUnattended);

    /// <summary>Returns a sentence for each problem, the worst first.</summary>
    /// <param name="log">The log's report.</param>
    /// <param name="stallReason">The cause and the remedy for a stuck subscription, if the program knows them.</param>
    public static IReadOnlyList<string> Of(LogReport log, string? stallReason = null)
    {
        var all = log.Subscriptions.Concat(log.Unattended)
            .OrderByDescending(each => (each.IsStalled || each.IsStuck, IsUnattended(each), each.Failing > 0));
        string[] sentences = [.. all.SelectMany(each => Of(each, stallReason))];
        return sentences.Length <= MaxSentences ? sentences :
        [
            .. sentences[..(MaxSentences - 1)],
            $"Its subscriptions have {sentences.Length - MaxSentences + 1} more troubles. 'hypertoken subscriptions' lists them all.",
        ];
    }

    /// <summary>Returns a subscription's name for use in a shell command, or a placeholder if pasting it would not be safe.</summary>
    public static string ShellSafeName(string name) =>
        ShellSafePattern().Match(name) is { Success: true } match ? match.Groups[1].Value : "NAME";

    private static bool IsUnattended(SubscriptionReport report) => report is { State: SubscriptionState.NoSubscriber, Behind: > 0 };

    private static IEnumerable<string> Of(SubscriptionReport report, string? stallReason)
    {
        var subject = $"Subscription '{Truncate(report.Name)}'{(report.Topic.Length == 0 ? "" : $" of '{Truncate(report.Topic)}'")}";
        var name = ShellSafeName(report.Name);
        if (IsUnattended(report) && report.Doubt is { } doubt)
        {
            yield return $"{subject} may be {Count(report.Behind, "broadcast")} behind. Whether it has a subscriber is unknown: {doubt}.";
        }
        else if (IsUnattended(report))
        {
            yield return $"{subject} has no subscriber, and is {Count(report.Behind, "broadcast")} behind. " +
                $"Start one, or forget it with 'hypertoken subscriptions delete {name}'.";
        }
        else if (report.StuckAt is { } stuck)
        {
            var id = ObjectStamp.FormatId(stuck.Id);
            yield return $"{subject} has been stuck at message {id} for {FormatDuration(stuck.For)}. " + (stallReason ??
                "Its handler has not returned, or its actor or stream has not confirmed. Unless it is still working, fix it and restart.");
        }
        else if (report.OldestFailure is { IsParked: false } failure && (report.IsStalled || failure.Attempts >= AttemptsThreshold))
        {
            var id = ObjectStamp.FormatId(failure.Id);
            yield return $"{subject} {(report.IsStalled ? "is stalled behind" : "keeps failing at")} message {id}, " +
                $"after {Count(failure.Attempts, "attempt")}. See why with 'hypertoken subscriptions failed {name}'. " +
                $"Fix the handler, or drop the message with 'hypertoken subscriptions skip {name} {id}'.";
        }

        if (report.Parked > 0)
        {
            var state = report is { IsStalled: true, Failing: 0 } ? "is stalled, because it is full with" : "has";
            yield return $"{subject} {state} {Count(report.Parked, "parked message")}. See why with " +
                $"'hypertoken subscriptions failed {name}'. " +
                $"Then run 'hypertoken subscriptions retry {name} all', or 'skip' to drop them.";
        }

        foreach (var (type, count) in report.Unhandled)
        {
            yield return $"{subject} keeps {Count(count, "message")} of type {type}, which no subscription handles. " +
                "Add a handler, or list the type in the topic's ignored-types (IgnoredTypes).";
        }
    }

    private static string Count(long number, string thing) => $"{number} {thing}{(number == 1 ? "" : "s")}";

    private static string FormatDuration(TimeSpan span) =>
        span.TotalMinutes < 2 ? $"{(long)span.TotalSeconds} s" : $"{(long)span.TotalMinutes} min";

    private static string Truncate(string name) => name.Length <= MaxNameLength
        ? name
        : $"{name[..(MaxNameLength - (char.IsLowSurrogate(name[MaxNameLength]) ? 1 : 0))]}…";

    /// <summary>Captures a name that needs no shell quoting, without the suffix "(group)" or "(of NODE)" that a report may add.</summary>
    [GeneratedRegex(@"^([A-Za-z0-9_][A-Za-z0-9_.:/-]{0,39})(?: \((?:group|of .*)\))?\z")]
    private static partial Regex ShellSafePattern();
}
