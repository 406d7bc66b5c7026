using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering.PubSub;

/// <summary>
/// Implements <see cref="PublishWithAck"/>: buffers a message until its topic has a subscriber, and replies with the outcome.
/// </summary>
/// <param name="maxPending">The capacity of one topic's buffer. It is enforced at each retry, not when a message is added.</param>
/// <param name="routes">Sends the messages.</param>
internal sealed class AckPublisher(int maxPending, MediatorRoutes routes)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, bool IsForGroups), List<PendingPublish>> _pending = [];

    /// <summary>Sends a message, or buffers it for a retry. The task does not wait for a buffered message.</summary>
    public async Task PublishAsync(MediatorCommand command)
    {
        var pending = new PendingPublish(command, Environment.TickCount64);
        if (TryJoinQueue(pending) || await TrySendAsync(pending).ConfigureAwait(false))
            return;

        lock (_lock)
        {
            if (!TryJoinQueue(pending))
            {
                _pending[pending.Key] = [pending];
                _ = DrainAsync(pending.Key, _pending[pending.Key]);
            }
        }
    }

    /// <summary>Appends a message to its topic's buffer, if there is one, so that it does not overtake earlier messages.</summary>
    private bool TryJoinQueue(PendingPublish pending)
    {
        lock (_lock)
        {
            _pending.GetValueOrDefault(pending.Key)?.Add(pending);
            return _pending.ContainsKey(pending.Key);
        }
    }

    /// <summary>Tries to send a message, and replies to its sender. Returns false, without a reply, if a retry is needed.</summary>
    private async Task<bool> TrySendAsync(PendingPublish pending)
    {
        var outcome = await routes.TrySendAsync(pending.Command).ConfigureAwait(false);
        if (outcome is SendOutcome.NoSubscribers or SendOutcome.Busy)
            return false;

        Finish(pending, outcome);
        return true;
    }

    private void Finish(PendingPublish pending, SendOutcome outcome)
    {
        // A message evicted from a full buffer is reported as timed out too.
        var reason = outcome == SendOutcome.Stopped ? PublishFailReason.MediatorShuttingDown : PublishFailReason.Timeout;
        object answer = outcome == SendOutcome.Sent ? new PublishSucceeded(pending.Publish) : new PublishFailed(pending.Publish, reason);
        pending.Command.Sender.Tell(answer, ActorRefs.NoSender);
        routes.ReportIfUndelivered(pending.Command, outcome);
    }

    private async Task DrainAsync((string, bool) key, List<PendingPublish> queue)
    {
        for (var isOldestFinished = false; ;)
        {
            if (!isOldestFinished)
                await Task.Delay(RetryInterval).ConfigureAwait(false);

            PendingPublish oldest;
            lock (_lock)
            {
                if (isOldestFinished)
                    queue.RemoveAt(0);
                else
                    FailOverdueAndExcess(queue);

                // The loop ends by removing the empty buffer, so that later messages are sent directly again.
                if (queue.Count == 0 && _pending.Remove(key))
                    return;

                oldest = queue[0];
            }

            isOldestFinished = await TrySendAsync(oldest).ConfigureAwait(false);
        }
    }

    /// <summary>Fails the messages that have timed out, and the oldest ones if the buffer is over its capacity.</summary>
    private void FailOverdueAndExcess(List<PendingPublish> queue)
    {
        var failed = queue.Where((each, index) => each.IsOverdue || index < queue.Count - maxPending).ToHashSet();
        queue.RemoveAll(failed.Contains);
        foreach (var each in failed)
            Finish(each, SendOutcome.NoSubscribers);
    }

    private sealed class PendingPublish(MediatorCommand command, long since)
    {
        public MediatorCommand Command => command;

        public PublishWithAck Publish => (PublishWithAck)command.Original;

        public (string, bool) Key => (Publish.Topic, Publish.SendOneMessageToEachGroup);

        public bool IsOverdue => Environment.TickCount64 - since > Publish.Timeout.TotalMilliseconds;
    }
}
