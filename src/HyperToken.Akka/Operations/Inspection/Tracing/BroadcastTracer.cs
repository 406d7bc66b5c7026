using HyperToken.Inspection;
using HyperToken.Messaging.Status;

namespace HyperToken.Operations;

/// <summary>Sends a traced broadcast, and builds its tree from the reports of its receivers.</summary>
internal sealed class BroadcastTracer
{
    /// <summary>Keeps the count from competing with the traced broadcast for lines and cores.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(300);

    private readonly HyperTokenPeer _peer;
    private readonly NetworkStatus _status;
    private readonly SharedResult<TraceView> _latest;

    public BroadcastTracer(HyperTokenPeer peer, NetworkStatus status)
    {
        _peer = peer;
        _status = status;
        _latest = new SharedResult<TraceView>(RunAsync);
    }

    /// <summary>The time after the count in which repair may still bring the broadcast to further peers.</summary>
    public TimeSpan ResponseTimeout { get; set; } = TimeSpan.FromSeconds(5);

    public Task<TraceView> TraceAsync(CancellationToken stop) => _latest.GetAsync(stop);

    private async Task<TraceView> RunAsync()
    {
        var size = (await _peer.InspectAsync().ConfigureAwait(false)).EstimatedPeers;
        var question = new TraceQuestion(StatusQuestion.To((ulong)Random.Shared.NextInt64(long.MinValue, long.MaxValue), size));
        var payload = question.ToPayload();
        using var responses = _status.CollectResponses(question.Status, HopReport.TryRead);
        var calledAt = HopRecorder.WallClockMicros;
        HopRecorder.Of(_peer).ExpectOwn();
        var receipt = await _peer.BroadcastAsync(StatusQuestion.MessageType, payload).ConfigureAwait(false);

        // Another broadcast counts the peers, because a count would itself hand the traced one to those that the tree misses.
        await Task.Delay(HeadStart).ConfigureAwait(false);
        var reach = await _status.BroadcastAndCountAsync(question.Status with { Share = 0 }).ConfigureAwait(false);
        var reports = await responses.WaitForAsync(reach, ResponseTimeout).ConfigureAwait(false);

        var tree = new TraceTree(
            HopRecorder.Of(_peer).ReportOnOwn(receipt.Id, _status.Name, calledAt),
            reports.Select(report => report.Content with { AnswerMs = report.AfterMs }),
            question.LeadsToSample);
        return TraceView.Of(tree, peers: reach.IsComplete ? Math.Max(reach.Reached, reports.Length) + 1 : null, question.IsSample);
    }
}
