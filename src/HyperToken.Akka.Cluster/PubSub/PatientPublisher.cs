using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering;

/// <summary>
/// Implements <see cref="PublishWithAck"/>: buffers a message until its topic has a subscriber, and replies with the outcome.
/// </summary>
/// <param name="maxWaiting">The maximum number of buffered messages for one topic.</param>
/// <param name="routes">Sends the objects.</param>
internal sealed class PatientPublisher(int maxWaiting, MediatorRoutes routes)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, bool IsForGroups), List<Waiting>> _waiting = [];

    /// <summary>The task completes when the message has been sent or buffered.</summary>
    public async Task PublishAsync(MediatorCommand command)
    {
        var waiting = new Waiting(command, Environment.TickCount64);
        if (TryJoinQueue(waiting) || await TrySendAsync(waiting).ConfigureAwait(false))
            return;

        lock (_lock)
        {
            if (!TryJoinQueue(waiting))
                _ = WorkOffAsync(waiting.Key, _waiting[waiting.Key] = [waiting]);
        }
    }

    private bool TryJoinQueue(Waiting waiting)
    {
        lock (_lock)
        {
            _waiting.GetValueOrDefault(waiting.Key)?.Add(waiting);
            return _waiting.ContainsKey(waiting.Key);
        }
    }

    /// <summary>Returns false if the object has to wait.</summary>
    private async Task<bool> TrySendAsync(Waiting waiting)
    {
        var outcome = await routes.TrySendAsync(waiting.Command).ConfigureAwait(false);
        if (outcome is SendOutcome.NobodyListens or SendOutcome.Busy)
            return false;

        Finish(waiting, outcome);
        return true;
    }

    private void Finish(Waiting waiting, SendOutcome outcome)
    {
        var reason = outcome == SendOutcome.Stopped ? PublishFailReason.MediatorShuttingDown : PublishFailReason.Timeout;
        object answer = outcome == SendOutcome.Sent ? new PublishSucceeded(waiting.Publish) : new PublishFailed(waiting.Publish, reason);
        waiting.Command.Sender.Tell(answer, ActorRefs.NoSender);
        routes.Report(waiting.Command, outcome);
    }

    private async Task WorkOffAsync((string, bool) key, List<Waiting> queue)
    {
        for (var isSent = false; ;)
        {
            if (!isSent)
                await Task.Delay(RetryInterval).ConfigureAwait(false);

            Waiting oldest;
            lock (_lock)
            {
                if (isSent)
                    queue.RemoveAt(0);
                else
                    FailOverdue(queue);
                if (queue.Count == 0 && _waiting.Remove(key))
                    return;

                oldest = queue[0];
            }

            isSent = await TrySendAsync(oldest).ConfigureAwait(false);
        }
    }

    private void FailOverdue(List<Waiting> queue)
    {
        var failed = queue.Where((each, index) => each.IsOverdue || index < queue.Count - maxWaiting).ToHashSet();
        queue.RemoveAll(failed.Contains);
        foreach (var each in failed)
            Finish(each, SendOutcome.NobodyListens);
    }

    private sealed class Waiting(MediatorCommand command, long since)
    {
        public MediatorCommand Command => command;

        public PublishWithAck Publish => (PublishWithAck)command.Original;

        public (string, bool) Key => (Publish.Topic, Publish.SendOneMessageToEachGroup);

        public bool IsOverdue => Environment.TickCount64 - since > Publish.Timeout.TotalMilliseconds;
    }
}
