using System.Threading.Channels;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Counting;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Node.Messages;

/// <summary>One run of <c>subscribe</c>. A queue keeps a slow reader of the output from blocking the peer.</summary>
/// <param name="topic">The topic or pattern, or null for plain broadcasts.</param>
/// <param name="count">The number of messages after which the run ends, or null.</param>
/// <param name="output">Standard output.</param>
/// <param name="error">Standard error.</param>
internal sealed class SubscribeRun(Registration? topic, int? count, EventWriter output, TextWriter error) : IReceiver, IRecipient
{
    private const long MaxQueuedBytes = 64 << 20;

    /// <summary>The memory of a queued message beside its content.</summary>
    private const int OverheadBytes = 256;

    private static readonly TimeSpan TimeForCount = 1.5 * CountRequest.MaxPause;

    private readonly Channel<(ProgramEvent Event, int Bytes)> _queue = Channel.CreateUnbounded<(ProgramEvent, int)>();
    private long _queuedBytes;
    private long _dropped;
    private volatile bool _hasLostMessages;
    private volatile bool _hasEnded;

    /// <summary>The name of the channel to read, or null for the whole network.</summary>
    public string? ChannelName { get; init; }

    long IRecipient.BacklogBytes => Interlocked.Read(ref _queuedBytes);

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(HyperTokenPeer peer, CancellationToken stop)
    {
        await using var broadcasts = ChannelName is null
            ? await peer.SubscribeAsync(OnPeerEvent)
            : await TransientPeer.JoinChannelAsync(peer, ChannelName, this, stop);
        if (topic is { } registration)
            await SubscribeAsync(peer, registration);

        var subject = ChannelName is null ? topic?.Name ?? "lines" : $"the channel '{ChannelName}'";
        await error.WriteLineAsync(Printable.Of($"subscribed to {subject}"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, peer.Stopped);
        await PrintAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _hasEnded = true;
        if (peer.Stopped.IsCancellationRequested)
            throw new NetworkUnavailableException("the peer has crashed too often and has stopped; the log says why.");

        // A publisher fails unless a member is counted, and the carrier's question may come after the message.
        if (ChannelName is not null)
            await Task.Delay(TimeForCount, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var dropped = Interlocked.Read(ref _dropped);
        if (dropped > 0)
            await error.WriteLineAsync($"hypertoken: {dropped} messages were dropped, because the output was read too slowly.");

        return _hasLostMessages ? ExitCode.Failure : ExitCode.Success;
    }

    public void Receive(TopicMessage message, ReadObject read) => Enqueue(TopicMessageEvent.Of(message), message.Content.Length);

    public void Receive(OwnObject own) => throw new InvalidOperationException("This peer publishes nothing.");

    public void OnPeerEvent(IPeerEvent peerEvent)
    {
        switch (peerEvent)
        {
            case MessageReceived { Body: { Type: not TopicMessage.MessageType } body, Hops: var hops } when topic is null:
                Enqueue(PeerMessageEvent.Of(body, hops), body.Payload.Length);
                break;
            case MessagesMissed missed:
                var scope = ChannelName is null ? "network" : "channel";
                ReportLoss($"{missed.Count} of the {scope}'s broadcasts were missed, because this process was too slow or cut off.");
                break;
            case MessagesPossiblyMissed gap:
                ReportLoss($"messages from {gap.From:u} to {gap.To:u} may be missing, because this process was asleep or cut off.");
                break;
        }
    }

    void IRecipient.Deliver(EnvelopeBody body, int hops) => Enqueue(PeerMessageEvent.Of(body, hops), body.Payload.Length);

    void IRecipient.Tell(IPeerEvent peerEvent) => OnPeerEvent(peerEvent);

    void IRecipient.Flush()
    {
    }

    void IRecipient.End()
    {
    }

    private async Task SubscribeAsync(HyperTokenPeer peer, Registration registration)
    {
        var topics = await peer.Messaging.StartTopicsAsync();

        // This program lacks the application's types, and strangers may be in the network.
        topics.Reader.KeepsObjectsSerialized = true;
        await peer.Requester.CallAsync(onAdded =>
            topics.Node.TellTopics(component => component.Subscribe(new ReceiverRequest(registration, this), onAdded)));
    }

    private void Enqueue(ProgramEvent message, int length)
    {
        if (_hasEnded)
            return;

        if (Interlocked.Read(ref _queuedBytes) > MaxQueuedBytes)
        {
            if (Interlocked.Increment(ref _dropped) == 1)
                ReportLoss("messages are being dropped, because the output is read too slowly.");

            return;
        }

        Interlocked.Add(ref _queuedBytes, length + OverheadBytes);
        _queue.Writer.TryWrite((message, length + OverheadBytes));
    }

    private void ReportLoss(string loss)
    {
        if (_hasEnded)
            return;

        _hasLostMessages = true;
        error.WriteLine($"hypertoken: {loss}");
    }

    private async Task PrintAsync(CancellationToken stop)
    {
        for (var printed = 0L; printed != count; printed++)
        {
            var (message, bytes) = await _queue.Reader.ReadAsync(stop);
            output.Report(message);
            Interlocked.Add(ref _queuedBytes, -bytes);
        }
    }
}
