using HyperToken.Actors;
using HyperToken.FanOut;
using HyperToken.Inspection;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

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

    /// <summary>Traces a broadcast in a channel. The peer is a member meanwhile.</summary>
    /// <exception cref="InspectionException">No channel can have the name, or no supernode carries it for this leaf.</exception>
    public async Task<TraceView> TraceAsync(string channel, CancellationToken stop)
    {
        var seat = await OperatorSeat.JoinAsync(_peer, channel, stop).ConfigureAwait(false);
        await using (seat.ConfigureAwait(false))
        {
            // No peer estimates the size of a channel.
            var count = await CountAsync(new StatusQuestion(Number: 0, Share: 0), seat).ConfigureAwait(false);
            var trace = await RunAsync(int.CreateSaturating(count.Reached + 1), seat).ConfigureAwait(false);
            return trace with { Channel = channel };
        }
    }

    private async Task<TraceView> RunAsync()
    {
        var report = await _peer.InspectAsync().ConfigureAwait(false);
        return await RunAsync(report.EstimatedPeers, channel: null).ConfigureAwait(false);
    }

    private async Task<TraceView> RunAsync(int size, ChannelSeat? channel)
    {
        var question = new TraceQuestion(StatusQuestion.To((ulong)Random.Shared.NextInt64(long.MinValue, long.MaxValue), size));
        var payload = question.ToPayload();
        using var responses = _status.CollectResponses(question.Status, HopReport.TryRead);
        var calledAt = HopRecorder.WallClockMicros;
        HopRecorder.Of(_peer).ExpectOwn();
        var receipt = await BroadcastAsync(payload, channel).ConfigureAwait(false);

        // Another broadcast counts the peers, because a count would itself hand the traced one to those that the tree misses.
        await Task.Delay(HeadStart).ConfigureAwait(false);
        var reach = await CountAsync(question.Status with { Share = 0 }, channel).ConfigureAwait(false);
        var reports = await responses.WaitForAsync(reach, ResponseTimeout).ConfigureAwait(false);

        var tree = new TraceTree(
            HopRecorder.Of(_peer).ReportOnOwn(receipt.Id, _status.Name, calledAt),
            reports.Select(report => report.Content with { AnswerMs = report.AfterMs }),
            question.LeadsToSample);
        return TraceView.Of(tree, peers: reach.IsComplete ? Math.Max(reach.Reached, reports.Length) + 1 : null, question.IsSample);
    }

    private Task<BroadcastReceipt> BroadcastAsync(byte[] payload, ChannelSeat? channel) =>
        channel?.PublishInternalAsync(new ReceiptedPublication(StatusQuestion.MessageType, payload))
        ?? _peer.BroadcastAsync(StatusQuestion.MessageType, payload);

    private Task<ReachKnown> CountAsync(StatusQuestion question, ChannelSeat? channel)
    {
        if (channel is null)
            return _status.BroadcastAndCountAsync(question.ToPayload());

        var timeout = _peer.Sender.CapReachTimeout(_status.CountTimeout);
        return channel.PublishInternalAsync(new AcknowledgedPublication(StatusQuestion.MessageType, question.ToPayload(), timeout));
    }
}
