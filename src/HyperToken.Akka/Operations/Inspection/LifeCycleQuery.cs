using System.Text.Json.Serialization;
using HyperToken.Inspection;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Operations;

/// <summary>Shows a peer's life cycle.</summary>
internal sealed class LifeCycleQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public const string QueryName = "lifecycle";

    public HyperTokenPeer Peer => peer;

    public string Name => QueryName;

    public string Does => "whether it is catching up, ready or draining, and which copies are missing";

    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? LifeCycleView.Of((await peer.InspectAsync().ConfigureAwait(false)).LifeCycle)
        : throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");
}

/// <summary>Shows a <see cref="LifeCycleReport"/>.</summary>
/// <param name="Stage">One of <c>joining</c>, <c>catchingUp</c>, <c>ready</c>, <c>failing</c>, <c>draining</c> and <c>drained</c>.</param>
/// <param name="Kept">The figures of each kind of state.</param>
internal sealed record LifeCycleView(string Stage, IReadOnlyList<KeptView> Kept)
{
    /// <summary>A clause that says which copies are under way, or null if none is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Copying { get; init; }

    /// <inheritdoc cref="LifeCycleReport.Failure"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Failure { get; init; }

    /// <summary>A sentence that says why the node should not be stopped even when it is drained, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }

    public static LifeCycleView Of(LifeCycleReport report) => new(
        ViewFormat.Of(report.Stage),
        [.. report.Holdings.Select(each => new KeptView(ViewFormat.Of(each.Kind), each.Missing, each.LastCopies))])
    {
        Copying = report.Holdings.All(each => each.IsSettled) ? null : LifeCycleText.OfCopying(report.Holdings),
        Failure = report.Failure,
        Warning = report.StopWarning,
    };
}

/// <summary>Shows a <see cref="Holding"/>.</summary>
internal sealed record KeptView(string Kind, long Missing, long LastCopies);
