using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging;

/// <summary>Carries the topics' calls to the threads of the peer and the log, and the log's answers back.</summary>
/// <param name="node">The node.</param>
/// <param name="fromLog">The log's calls to the topics. Only code that runs on the log's thread may add to it.</param>
internal sealed class TopicOutput(MessagingNode node, CallBuffer<TopicComponent> fromLog) : ITopicOutput
{
    private readonly CallBuffer<PeerSide> _toPeer = new(() => node.Peer.Host.Mailbox);
    private readonly CallBuffer<LogComponent> _toLog = new(() => node.Peer.LogMailbox);

    public void Connect(Contact to) => _toPeer.Add(peer => peer.Host.Connect(to));

    public void ListRetained(Action<IReadOnlyList<Envelope>> onListed) => _toPeer.Add(peer => peer.ListRetained(onListed));

    public void StartSubscription(ConsumerRequest request) =>
        TellLogThroughPeer(log => log.Subscriptions.Start(request with { Consumer = new QueuedConsumer(request.Consumer, fromLog) }));

    public void StopSubscription(SubscriptionKey group) => TellLogThroughPeer(log => log.Subscriptions.Stop(group, onStopped: null));

    public void AbandonSubscription(SubscriptionKey group) => TellLogThroughPeer(log => log.Subscriptions.Remove(group));

    public void Settle(SubscriptionKey group, long number, Outcome outcome) =>
        _toLog.Add(log => log.Subscriptions.Settle(group, number, outcome));

    public void ReadPayload(StreamId stream, ulong sequence, Action<ReadOnlyMemory<byte>> onRead)
    {
        if (node.HasLog)
            _toLog.Add(Read);
        else
            TellLogThroughPeer(ReadLastTime);

        void Read(LogComponent log)
        {
            // This read may have overtaken the message, which the peer passes to the log only at the end of its turn.
            if (log.PayloadOf(stream, sequence) is { IsEmpty: false } payload)
                Answer(payload);
            else
                node.TellLogThroughPeer(ReadLastTime);
        }

        void ReadLastTime(LogComponent log) => Answer(log.PayloadOf(stream, sequence));

        void Answer(ReadOnlyMemory<byte> payload) => fromLog.Add(_ => onRead(payload));
    }

    public void Flush()
    {
        _toLog.Flush();
        _toPeer.Flush();
    }

    private void TellLogThroughPeer(Action<LogComponent> call) => _toPeer.Add(peer => peer.PassToLog(call));

    /// <summary>Stands for a group's dispatcher on the log's thread.</summary>
    private sealed class QueuedConsumer(IConsumer dispatcher, CallBuffer<TopicComponent> calls) : IConsumer
    {
        public void OnBegun(bool hadCursor) => calls.Add(_ => dispatcher.OnBegun(hadCursor));

        public void Offer(Job job) => calls.Add(_ => dispatcher.Offer(job));

        public void OnLoaded(long number, EnvelopeBody message) => calls.Add(_ => dispatcher.OnLoaded(number, message));

        public void Withdraw(long number) => calls.Add(_ => dispatcher.Withdraw(number));

        public void Recall(long number) => calls.Add(_ => dispatcher.Recall(number));

        public void OnSingleRunRecorded(long number) => calls.Add(_ => dispatcher.OnSingleRunRecorded(number));

        public void RetryNow(long number) => calls.Add(_ => dispatcher.RetryNow(number));

        public void OnRetriesOffered() => calls.Add(_ => dispatcher.OnRetriesOffered());

        public void OnGap(LogGap gap) => calls.Add(_ => dispatcher.OnGap(gap));

        public void Stop() => calls.Add(_ => dispatcher.Stop());

        public void OnEnded(string? refusal) => calls.Add(_ => dispatcher.OnEnded(refusal));
    }
}
