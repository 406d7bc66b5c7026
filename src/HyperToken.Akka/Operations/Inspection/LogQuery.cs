using System.Text.Json.Serialization;
using HyperToken.Inspection;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Peers;
using HyperToken.TopicHosts;

namespace HyperToken.Operations;

/// <summary>Shows a peer's named subscriptions and its log file.</summary>
internal sealed class LogQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public string Name => "log";

    public string Does => "how far its named subscriptions are behind, and the state of its log file";

    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? ViewOf(await peer.InspectAsync().ConfigureAwait(false))
        : throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

    private LogView ViewOf(PeerReport report) =>
        LogView.Of(report, peer.Log.Settings, report.LifeCycle.TextOf(ConditionSource.Subscriber));
}

/// <summary>The answer to <c>log</c>. <see cref="LogReport"/> explains the fields.</summary>
/// <remarks><c>IsNameTaken</c> is <see cref="LogReport.HasDuplicateName"/>.</remarks>
internal sealed record LogView(
    string Id,
    string? NodeName,
    bool IsNameTaken,
    long? FileBytes,
    string? FileFailure,
    IReadOnlyList<SubscriptionView> Subscriptions,
    LogCounters Counters)
{
    public IReadOnlyList<UnattendedView> Unattended { get; init; } = [];

    /// <summary>The problems that need an operator, as sentences from <see cref="SubscriptionTroubles"/>.</summary>
    public IReadOnlyList<string> Troubles { get; init; } = [];

    /// <summary>The log file's retention time; null without a file. <see cref="KeepBytes"/> is its size limit.</summary>
    public double? KeepForMs { get; init; }

    public long? KeepBytes { get; init; }

    public static LogView Of(PeerReport report, LogSettings settings, string? stallReason)
    {
        var log = report.Log;
        var nodeName = settings.NodeName;
        return new LogView(
            report.Self.Id.ToString(), nodeName.Length > 0 ? nodeName : null, log.HasDuplicateName, log.FileBytes, log.FileFailure,
            [.. log.Subscriptions.Select(SubscriptionView.Of)], log.Counters)
        {
            Unattended = [.. log.Unattended.Select(UnattendedView.Of)],
            Troubles = SubscriptionTroubles.Of(log, stallReason),
            KeepForMs = settings.Path is null ? null : ViewFormat.Milliseconds(settings.KeepFor),
            KeepBytes = settings.Path is null ? null : settings.KeepBytes,
        };
    }
}

/// <summary>Shows a named subscription. <see cref="SubscriptionReport"/> explains the fields.</summary>
internal sealed record SubscriptionView(string Name, string? Topic, string State, long Behind, double DelayMs, int Unconfirmed, long Gaps)
{
    public bool MayHaveLostCursor { get; init; }

    public int Failing { get; init; }

    public int Parked { get; init; }

    public bool IsStalled { get; init; }

    public bool IsStuck { get; init; }

    /// <summary>
    /// The id of the <see cref="SubscriptionReport.OldestFailure"/>, or null. <see cref="Attempts"/> and <see cref="Cause"/> describe the
    /// same message.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OldestFailed { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Attempts { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cause { get; init; }

    public static SubscriptionView Of(SubscriptionReport report) => new(
        report.Name, report.Topic.Length > 0 ? report.Topic : null, ViewFormat.Of(report.State), report.Behind,
        Math.Round(report.Delay.TotalMilliseconds),
        report.Unconfirmed, report.Gaps)
    {
        MayHaveLostCursor = report.MayHaveLostCursor,
        Failing = report.Failing,
        Parked = report.Parked,
        IsStalled = report.IsStalled,
        IsStuck = report.IsStuck,
        OldestFailed = report.OldestFailure is { } failure ? ObjectStamp.FormatId(failure.Id) : null,
        Attempts = report.OldestFailure?.Attempts,
        Cause = report.OldestFailure?.Cause,
    };
}

/// <summary>Shows a subscription or a group that has a backlog and runs nowhere.</summary>
internal sealed record UnattendedView(string Name, string? Topic, long Behind, double DelayMs, int Failing, int Parked)
{
    public static UnattendedView Of(SubscriptionReport report) => new(
        report.Name, report.Topic.Length > 0 ? report.Topic : null, report.Behind, Math.Round(report.Delay.TotalMilliseconds),
        report.Failing, report.Parked);
}
